import { findingsAbout, type ClusterReader, type Finding } from '../../common/catalog/finding.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { certificatesFromPem } from '../../common/x509/pem.ts';
import {
  configurationPath,
  webhookName,
  type WebhookConfiguration,
} from '../../mesh/webhook/trust.ts';
import { readDataPlanes, type DataPlane } from './nodes/data-plane.ts';

/** Checks what would stop pods in labelled namespaces from starting or from using mTLS, for `k8s check`. */
export async function checkMesh(
  cluster: string,
  api: ClusterReader,
  nowMs: number,
  signal: AbortSignal,
): Promise<Finding[]> {
  const { ok, missing } = findingsAbout(`The mesh of cluster ${JSON.stringify(cluster)}`);
  const findings: Finding[] = [];
  const runCheck = async (
    what: string,
    fix: string,
    findProblem: () => Promise<string | undefined>,
  ) => {
    const problem = await findProblem().catch(messageOf);
    findings.push(problem === undefined ? ok(what) : missing(what, problem, fix));
    return problem === undefined;
  };

  let namespace = '';
  const isTrusted = await runCheck(
    'a webhook that the API server trusts',
    `install the mesh (docs/mesh.md), and read the log of ${webhookName}`,
    async () => {
      const { webhooks } = (await api.get(configurationPath, signal)) as WebhookConfiguration;
      const { caBundle = '', service } = webhooks?.[0]?.clientConfig ?? {};
      namespace = service?.namespace ?? '';
      const isValid =
        caBundle !== '' &&
        certificatesFromPem(atob(caBundle)).some((der) => parseCertificate(der).notAfterMs > nowMs);
      return isValid ? undefined : 'its caBundle has no valid certificate';
    },
  );
  if (isTrusted) {
    const fix = `see that a pod of ${webhookName} is ready, and let the control plane reach its port`;
    await runCheck('an answer of the webhook to the API server', fix, async () => {
      await api.get(
        `/api/v1/namespaces/${namespace}/services/https:${webhookName}:443/proxy/ready`,
        signal,
      );
      return undefined;
    });
  }

  const dataPlanes = await readDataPlanes(api, signal).catch(() => []);
  return [
    ...findings,
    ...dataPlanes.flatMap(dataPlaneFindings),
    ...(await checkKubeProxy(api, signal)),
  ];
}

/** Warns if kube-proxy picks pods in turn. kubeadm keeps its configuration in the first ConfigMap, and EKS in the second. */
async function checkKubeProxy(api: ClusterReader, signal: AbortSignal): Promise<Finding[]> {
  const { warning } = findingsAbout('kube-proxy');
  const what = 'a balancer that the connect check does not skew';
  let config = '';
  for (const name of ['kube-proxy', 'kube-proxy-config']) {
    try {
      const path = `/api/v1/namespaces/kube-system/configmaps/${name}`;
      const { data } = (await api.get(path, signal)) as KubeObject;
      config += `${Object.values(data ?? {}).join('\n')}\n`;
    } catch (error) {
      if (error instanceof KubeApiError && error.status === 404) continue;
      const fix = `let the server get the ConfigMap kube-system/${name}`;
      return [warning(what, `its mode could not be read: ${messageOf(error)}`, fix)];
    }
  }
  const scheduler = /^ +scheduler: *["']?(\w+)/m.exec(config)?.[1] ?? 'rr';
  if (!/^mode: *["']?ipvs\b/m.test(config) || !['rr', 'wrr'].includes(scheduler)) return [];
  return [
    warning(
      what,
      'IPVS picks pods in turn, and the check before a call takes a turn, so rare calls may reach only half of the pods',
      'choose another mode or IPVS scheduler, or annotate the calling namespaces with sigil/connect-check=false',
    ),
  ];
}

function dataPlaneFindings({ name, showClusterIps, allowChaining }: DataPlane): Finding[] {
  const { warning } = findingsAbout(name);
  const findings: Finding[] = [];
  if (showClusterIps !== undefined) {
    const detail =
      "sidecars see a pod's address in their place. This is a security problem: even a strict pod calls an endpoint without a sidecar " +
      'in plaintext. In a pod injected before version 0.4, a call from a node can reach a port that a policy denies. ' +
      'Also, the first call to each pod needs the agent, ' +
      'mesh.services does not apply to ClusterIPs, and sidecars of 0.2 call in plaintext';
    findings.push(warning('ClusterIPs that reach the sidecar', detail, showClusterIps));
  }
  if (allowChaining !== undefined) {
    const detail = 'it takes sigil-cni out of its configuration';
    findings.push(warning('a CNI configuration that allows chaining', detail, allowChaining));
  }
  return findings;
}
