import type { ClusterReader } from '../../../common/catalog/finding.ts';
import { hasCode } from '../../../common/errors/spiffe-error.ts';
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import { isSystemNamespace, type PodObject } from '../../../mesh/webhook/pod-spec.ts';

/** An installation of Cilium or Calico. Each optional field is present if a setting affects the mesh, and says how to change it. */
export interface DataPlane {
  readonly name: string;
  /** Present if eBPF replaces a ClusterIP by an endpoint's address in `connect()`, before the redirect rules apply. */
  readonly showClusterIps?: string;
  /** Present if it removes other plugins from its CNI configuration. */
  readonly allowChaining?: string;
}

/** Reads the cluster-wide settings of Cilium and Calico. What is missing or forbidden is left out; a retryable error rejects. */
export async function readDataPlanes(
  api: ClusterReader,
  signal: AbortSignal,
): Promise<DataPlane[]> {
  const find = <T>(path: string) =>
    (api.get(path, signal) as Promise<T>).catch((error: unknown) => {
      if (hasCode(error, 'UNAVAILABLE')) throw error;
      return undefined;
    });
  const [listed, storedFelix] = await Promise.all([
    find<{ items?: KubeObject[] }>(
      '/api/v1/configmaps?fieldSelector=metadata.name%3Dcilium-config&resourceVersion=0',
    ),
    find<KubeObject>('/apis/crd.projectcalico.org/v1/felixconfigurations/default'),
  ]);
  // With useV3CRDs, Calico has only this group. Otherwise the group is served by an API server of Calico, which may be down.
  const felix =
    storedFelix ??
    (await find<KubeObject>('/apis/projectcalico.org/v3/felixconfigurations/default'));
  // A role of version 0.2 allows only `get`.
  const configMaps = listed?.items ?? [
    await find<KubeObject>('/api/v1/namespaces/kube-system/configmaps/cilium-config'),
  ];
  // The user of any namespace can create a ConfigMap of that name, but not a pod in the network of a node.
  const runsCilium = async ({ metadata: { namespace = '' } }: KubeObject) => {
    if (isSystemNamespace(namespace)) return true;
    const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=k8s-app%3Dcilium&limit=1`;
    return (await find<{ items?: PodObject[] }>(path))?.items?.[0]?.spec?.hostNetwork === true;
  };
  const found: DataPlane[] = [];
  for (const one of configMaps) if (one && (await runsCilium(one))) found.push(readCilium(one));
  return [...found, ...(felix?.spec === undefined ? [] : [readCalico(felix.spec)])];
}

function readCilium({ metadata, data = {} }: KubeObject): DataPlane {
  const isOn = (key: string) => ['true', 'strict'].includes((data as Labels)[key] ?? '');
  const balancesSockets =
    (isOn('kube-proxy-replacement') || isOn('bpf-lb-sock')) && !isOn('bpf-lb-sock-hostns-only');
  return {
    name: `Cilium in ${metadata.namespace}`,
    ...(balancesSockets && { showClusterIps: 'set socketLB.hostNamespaceOnly=true' }),
    ...(isOn('cni-exclusive') && { allowChaining: 'set cni.exclusive=false' }),
  };
}

function readCalico(spec: NonNullable<KubeObject['spec']>): DataPlane {
  const balancesSockets =
    spec['bpfEnabled'] === true &&
    spec['bpfConnectTimeLoadBalancing'] !== 'Disabled' &&
    spec['bpfConnectTimeLoadBalancingEnabled'] !== false;
  const fix = 'set bpfConnectTimeLoadBalancing=Disabled in the FelixConfiguration default';
  return { name: 'Calico', ...(balancesSockets && { showClusterIps: fix }) };
}
