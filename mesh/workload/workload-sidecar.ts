import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { portsText, sidecar, type PortRange } from '../sidecar/sidecar.ts';
import { redirectContainerName } from '../webhook/containers.ts';
import { inject } from '../webhook/inject.ts';
import type { Apis } from '../webhook/outside-apis.ts';
import { meshLabel, type Container } from '../webhook/pod-spec.ts';
import type { MeshWorkload } from './workload.ts';

interface SidecarSettings {
  readonly version: string;
  readonly trustDomain: string;
  readonly hasIpv6: boolean;
  /** The outside APIs that the workload may name, and its SPIFFE ID, which each of them must list. */
  readonly apis?: Apis;
  readonly spiffeId?: string;
}

/**
 * Returns the pod spec that the webhook would inject for a workload, so that it gets exactly the sidecar and the rules of a pod. It is
 * strict unless its label says otherwise. A virtual machine excludes each port that it does not name.
 * Throws INVALID_ARGUMENT for an invalid label, annotation or port.
 */
export function injectedPodOf({ metadata, spec }: MeshWorkload, settings: SidecarSettings) {
  const ports = spec.ports.map((containerPort) => ({ containerPort }));
  const containers = [{ name: metadata.name, ports }];
  const excluded = [
    metadata.annotations[excludedInbound] ?? [],
    portsText(portsBesides(spec.ports)),
  ]
    .flat()
    .join();
  const annotations = {
    ...metadata.annotations,
    ...(spec.networks && { [excludedInbound]: excluded }),
  };
  const pod = {
    metadata: { ...metadata, annotations },
    spec: { serviceAccountName: spec.serviceAccount, containers },
  };
  const namespace = { name: metadata.namespace, uid: '', labels: { [meshLabel]: 'strict' } };
  const { patch } = inject(
    pod,
    { namespace, oldNodes: new Map() },
    { ...settings, ...placeholders, identityOf: () => settings.spiffeId ?? 'default' },
  );
  const added = patch.find(({ path }) => path === '/spec/initContainers')?.value as
    Container[] | undefined;
  if (added === undefined)
    throw new SpiffeError('INVALID_ARGUMENT', `label ${meshLabel} must be permissive or strict`);
  return { ...pod.spec, initContainers: added };
}

/**
 * Returns how to run a workload's sidecar. Envoy expects the agent's socket at `/run/sigil/api.sock`. `redirect` holds the
 * arguments and variables of `sigil-redirect`, apart from SIGIL_POD_IPS.
 */
export function sidecarOf(workload: MeshWorkload, settings: SidecarSettings) {
  const { initContainers } = injectedPodOf(workload, settings);
  const [redirect, proxy] = [redirectContainerName, sidecar.container].map((name) =>
    initContainers.find((container) => container.name === name),
  );
  const env = redirect?.env ?? [];
  const { name, namespace } = workload.metadata;
  const values: Record<string, string> = {
    $$: '$',
    '$(POD_NAMESPACE)': namespace,
    '$(POD_NAME)': name,
    '$(POD_IP)': '127.0.0.1',
  };
  return {
    envoyArguments: (proxy?.['args'] as string[]).map((argument) =>
      argument.replaceAll(/\$\$|\$\(POD_\w+\)/g, (reference) => values[reference] ?? reference),
    ),
    redirect: {
      arguments: redirect?.['args'] as string[],
      variables: Object.fromEntries(
        env.flatMap((one) => (one.value ? [[one.name, one.value]] : [])),
      ),
      keepsClientAddress: env.some((one) => one.name === 'SIGIL_POD_IPS'),
    },
  };
}

function portsBesides(ports: readonly number[]): PortRange[] {
  const sorted = ports.toSorted((a, b) => a - b);
  return [0, ...sorted]
    .map((port, at): PortRange => [port + 1, (sorted[at] ?? 65_536) - 1])
    .filter(([first, last]) => first <= last);
}

const excludedInbound = 'sigil/exclude-inbound-ports';

/** Settings of the webhook that mean nothing outside Kubernetes. */
const placeholders = {
  proxyImage: '',
  redirectImage: '',
  pullSecrets: [],
  csiDriver: '',
  socketName: 'api.sock',
  rules: 'init',
  isOutsideKubernetes: true,
} as const;
