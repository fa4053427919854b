import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { policyApiVersion } from '../policy/resource.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { meshLabel } from '../webhook/pod-spec.ts';
import {
  labelsSchema,
  nameSchema,
  parseWorkload,
  type MeshWorkload,
} from '../workload/workload.ts';
import type { ComposeService } from './project.ts';

/** One container of a service. `copy` is the name of the Compose service that runs it. */
export interface Replica {
  readonly name: string;
  readonly copy: string;
  readonly service: ComposeService;
  /** True if other containers do not find it by the service's names. */
  readonly isUnnamed?: boolean;
}

/** Compose fills this in at each command, so the file works under any project name. */
export const projectVariable = '${COMPOSE_PROJECT_NAME}';

/** Returns why a service gets no sidecar of its own. */
export function findExclusion(service: ComposeService): string | undefined {
  const { labels, network_mode: mode, user = '' } = service;
  if (labels[meshLabel] === 'disabled') return `it has the label ${meshLabel}=disabled`;
  if (mode?.startsWith('service:'))
    return `it shares the network of ${mode.slice('service:'.length)}, and with it any sidecar and identity`;
  if (mode !== undefined) return `it has network_mode ${mode}, outside the project's networks`;
  if ('provider' in service) return 'it is run by a provider, not in a container';
  return user.split(':')[0] === String(sidecar.uid)
    ? `it runs as user ${sidecar.uid}, whose connections bypass the sidecar`
    : undefined;
}

/** Converts a Compose name, which may have capitals, dots and underscores, to a Kubernetes name. */
export function kubernetesName(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-|-$/g, '');
}

export function sidecarServiceOf(copy: string): string {
  return `${copy}-sigil-proxy`;
}

/** Returns the workload of a replica, without addresses. Throws INVALID_ARGUMENT for an invalid label. */
export function workloadOf(
  { name, copy, service }: Replica,
  defaults: { readonly namespace: string; readonly agent: string },
): MeshWorkload {
  const own = Object.entries(service.labels).filter(([key]) => key.startsWith('sigil/'));
  const {
    'sigil/namespace': namespace = defaults.namespace,
    'sigil/service-account': serviceAccount = kubernetesName(name),
    'sigil/pod-labels': podLabels = `app=${kubernetesName(name)}`,
    [meshLabel]: mode,
    ...annotations
  } = Object.fromEntries(own);
  for (const [label, value] of Object.entries({ namespace, 'service-account': serviceAccount })) {
    const [issue] = nameSchema.safeParse(value).error?.issues ?? [];
    if (issue !== undefined) refuse(`label sigil/${label} ${issue.message}`);
  }
  if ('sigil/identity' in annotations)
    refuse('label sigil/identity is for pods; use sigil/namespace and sigil/service-account');
  const published = service.ports.flatMap(({ protocol, target }) =>
    protocol === 'tcp' ? target : [],
  );
  const exposed = service.expose.flatMap((port) => /^(\d+)(\/tcp)?$/.exec(port)?.[1] ?? []);
  // Published ports accept plaintext, because the host has no sidecar.
  const permissive = [...rangesOf(published), annotations['sigil/permissive-ports'] ?? ''];
  return parseWorkload({
    apiVersion: policyApiVersion,
    kind: 'MeshWorkload',
    metadata: {
      name: kubernetesName(copy),
      namespace,
      labels: { ...parsePodLabels(podLabels), ...(mode !== undefined && { [meshLabel]: mode }) },
      annotations: { ...annotations, 'sigil/permissive-ports': permissive.filter(Boolean).join() },
    },
    spec: {
      serviceAccount,
      group: kubernetesName(name),
      agent: defaults.agent,
      selectors: [`project:${projectVariable}`, `service:${sidecarServiceOf(copy)}`].map(
        (label) => `docker:label:com.docker.compose.${label}`,
      ),
      ports: [...new Set([...published, ...exposed.map(Number)])],
    },
  });
}

/** Joins consecutive ports into ranges. Compose lists each port of a published range, and the annotation takes at most 256 items. */
function rangesOf(ports: readonly number[]): string[] {
  const all = new Set(ports);
  return [...all]
    .filter((port) => !all.has(port - 1))
    .map((first) => {
      let last = first;
      while (all.has(last + 1)) last++;
      return first === last ? String(first) : `${first}-${last}`;
    });
}

function parsePodLabels(text: string): Record<string, string> {
  const pairs = text.split(',').map((pair) => pair.trim().split('='));
  const { data } = labelsSchema.safeParse(Object.fromEntries(pairs));
  return data === undefined || pairs.some((pair) => pair.length !== 2)
    ? refuse('label sigil/pod-labels must be Kubernetes labels, such as "app=web,tier=front"')
    : data;
}

function refuse(reason: string): never {
  throw new SpiffeError('INVALID_ARGUMENT', reason);
}
