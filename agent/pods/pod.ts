import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger, type Logger } from '../../common/log/logger.ts';
import { k8s } from '../../proto/gen/kubernetes-pods.js';

/** One container's status. The values come from the kubelet, never from the pod's author. */
export interface PodContainer {
  readonly name: string;
  readonly image: string;
  readonly imageId: string;
  /** Without the scheme; empty while the container is waiting. */
  readonly containerId: string;
}

interface PodOwner {
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
}

/** The part of a Kubernetes pod that attestation needs. */
export interface Pod {
  /** The UID that the local kubelet uses. For a static pod, it is the hash of the manifest. */
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  /** Empty for a static pod. */
  readonly serviceAccount: string;
  readonly nodeName: string;
  readonly labels: readonly (readonly [key: string, value: string])[];
  readonly owners: readonly PodOwner[];
  readonly containers: readonly PodContainer[];
  /** Includes native sidecars. */
  readonly initContainers: readonly PodContainer[];
  readonly ephemeralContainers: readonly PodContainer[];
}

/**
 * Parses one item of a pod list. Converts a mirror pod, which represents a static pod in the API
 * server, to the form that the kubelet lists. Throws INVALID_ARGUMENT if it has no UID or an
 * ambiguous label, and logs a malformed container ID.
 */
export function parsePod(item: unknown, log: Logger = silentLogger): Pod {
  const { metadata, spec, status } = record(item);
  const meta = record(metadata);
  const specification = record(spec);
  const state = record(status);
  return finish(
    {
      uid: text(meta['uid']),
      name: text(meta['name']),
      namespace: text(meta['namespace']),
      serviceAccount: text(specification['serviceAccountName']),
      nodeName: text(specification['nodeName']),
      labels: Object.entries(record(meta['labels'])).map(([key, value]) => [key, text(value)]),
      annotations: record(meta['annotations']),
      owners: list(meta['ownerReferences']).map((owner) => ({
        kind: text(owner['kind']),
        name: text(owner['name']),
        uid: text(owner['uid']),
      })),
      containers: list(state['containerStatuses']).map(container),
      initContainers: list(state['initContainerStatuses']).map(container),
      ephemeralContainers: list(state['ephemeralContainerStatuses']).map(container),
    },
    log,
  );
}

/** Decodes a core/v1 protobuf pod, as the kubelet's Pods API sends it. */
export function decodePod(bytes: Uint8Array, log: Logger = silentLogger): Pod {
  const { metadata, spec, status } = k8s.io.api.core.v1.Pod.decode(bytes);
  return finish(
    {
      uid: metadata?.uid ?? '',
      name: metadata?.name ?? '',
      namespace: metadata?.namespace ?? '',
      serviceAccount: spec?.serviceAccountName ?? '',
      nodeName: spec?.nodeName ?? '',
      labels: Object.entries(metadata?.labels ?? {}),
      annotations: metadata?.annotations ?? {},
      owners: (metadata?.ownerReferences ?? []).map(({ kind, name, uid }) => ({ kind, name, uid })),
      containers: (status?.containerStatuses ?? []).map(decodedContainer),
      initContainers: (status?.initContainerStatuses ?? []).map(decodedContainer),
      ephemeralContainers: (status?.ephemeralContainerStatuses ?? []).map(decodedContainer),
    },
    log,
  );
}

/** Returns the regular, init and ephemeral containers of the pod. */
export function containersOf(pod: Pod): readonly PodContainer[] {
  return [...pod.containers, ...pod.initContainers, ...pod.ephemeralContainers];
}

/** A pod whose container IDs still have their scheme. */
type Draft = Pod & { readonly annotations: Readonly<Record<string, unknown>> };

function finish({ annotations, ...draft }: Draft, log: Logger): Pod {
  const mirrorOf = text(annotations['kubernetes.io/config.mirror']);
  // Only the API server lists the node as a mirror pod's owner. The kubelet lists no owner.
  const pod = mirrorOf === '' ? draft : { ...draft, uid: mirrorOf, owners: [] };
  if (pod.uid === '') {
    throw new SpiffeError('INVALID_ARGUMENT', `pod ${quoted(pod)} has no metadata.uid`);
  }
  const ambiguous = pod.labels.find(([key]) => key.includes(':'));
  if (ambiguous !== undefined) {
    // Its selector could collide with another label's. Kubernetes allows no such key.
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      `pod ${quoted(pod)} has a label key with a colon: ${JSON.stringify(ambiguous[0])}`,
    );
  }
  const withBareId = (status: PodContainer): PodContainer => {
    const containerId = bareId(status.containerId);
    if (containerId === '' && status.containerId !== '') {
      log.warn('Ignoring a container whose containerID is not of the form RUNTIME://ID', {
        pod: `${pod.namespace}/${pod.name}`,
        container_name: status.name,
        container_id: status.containerId,
      });
    }
    return { ...status, containerId };
  };
  return {
    ...pod,
    containers: pod.containers.map(withBareId),
    initContainers: pod.initContainers.map(withBareId),
    ephemeralContainers: pod.ephemeralContainers.map(withBareId),
  };
}

function quoted(pod: Pick<Pod, 'namespace' | 'name'>): string {
  return JSON.stringify(`${pod.namespace}/${pod.name}`);
}

function container(status: Readonly<Record<string, unknown>>): PodContainer {
  return {
    name: text(status['name']),
    image: text(status['image']),
    imageId: text(status['imageID']),
    containerId: text(status['containerID']),
  };
}

function decodedContainer(status: k8s.io.api.core.v1.ContainerStatus): PodContainer {
  const { name, image, imageID: imageId, containerID } = status;
  return { name, image, imageId, containerId: containerID };
}

/** Strips the scheme from `containerd://ID`. Returns '' if the ID is missing or malformed. */
function bareId(url: string): string {
  return /^[A-Za-z][A-Za-z0-9+.-]*:\/\/([^/?#]+)/.exec(url)?.[1] ?? '';
}

function record(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

function list(value: unknown): readonly Readonly<Record<string, unknown>>[] {
  return Array.isArray(value) ? value.map(record) : [];
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
