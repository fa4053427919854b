import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import { sidecar, type MeshMode, type PortRange } from '../../../mesh/sidecar/sidecar.ts';
import { findExternal } from '../../cluster/manifest-objects.ts';
import { ownerOf } from '../../registrar/templates/template-data.ts';
import { redirectContainerName } from '../../../mesh/webhook/containers.ts';
import {
  findConflict,
  findExemption,
  findLabelError,
  findMode,
  findRecord,
  findRestrictiveLevel,
  poolAnnotation,
  scopeAnnotation,
  scopePattern,
  tcpPortsOf,
  type Conflict,
  type PodObject,
  type SidecarRecord,
} from '../../../mesh/webhook/pod-spec.ts';
import { withoutRelease } from './lasting-labels.ts';

export interface MeshNamespace {
  readonly mode: MeshMode | undefined;
  readonly labelError: string | undefined;
  /** True if Pod Security lets only the CNI plugin set the rules of its pods. */
  readonly needsCniPlugin: boolean;
  /** The default for `openPorts` of its pods. */
  readonly openPorts: readonly PortRange[] | undefined;
  /** The namespaces whose Services its sidecars call with mTLS; undefined for all. */
  readonly scope: readonly string[] | undefined;
}

/** A pod that has not terminated. */
export interface Pod {
  readonly kind: 'pod';
  readonly key: string;
  readonly uid: string;
  readonly namespace: string;
  readonly workload: string;
  readonly account: string;
  readonly node: string;
  readonly createdMs: number;
  readonly labels: Labels;
  /** Empty for a pod with `hostNetwork`. */
  readonly addresses: readonly string[];
  readonly ports: readonly { readonly name: string; readonly port: number }[];
  /** Declared ports that are not TCP, such as `UDP 8125`. */
  readonly otherPorts: readonly string[];
  /** The ports that its annotations would keep open to plaintext in strict mode; undefined without such annotations. */
  readonly openPorts: readonly PortRange[] | undefined;
  /** True if it stands for a MeshWorkload. */
  readonly isExternal: boolean;
  /** Set for a virtual machine: only its calls to these networks pass its sidecar. */
  readonly networks: readonly string[] | undefined;
  readonly isReady: boolean;
  readonly isTerminating: boolean;
  readonly sidecar: (SidecarRecord & { readonly hasStarted: boolean }) | undefined;
  /** Why the kubelet does not run the sidecar, if the pod's status says so. */
  readonly sidecarFailure: string | undefined;
  readonly exemption: string | undefined;
  readonly conflict: Conflict | undefined;
  readonly blocked: BlockedStart | undefined;
}

/** Describes a pod whose sidecar runs but has not passed its startup probe, and in which no other container runs. */
interface BlockedStart {
  /** When the kubelet took the pod, by the node's clock. That is before its network was set up. */
  readonly acceptedMs: number;
  readonly sidecarRunsSinceMs: number;
  readonly resourceVersion: string | undefined;
  /** The UID of its controller, which differs for a workload that was deleted and created again. */
  readonly ownerUid: string | undefined;
}

export interface Service {
  readonly kind: 'service';
  readonly key: string;
  readonly namespace: string;
  readonly createdMs: number;
  readonly selector: Labels;
  /** Its ClusterIPs; empty if it is headless. */
  readonly addresses: readonly string[];
  readonly ports: readonly { readonly port: number; readonly target: number | string }[];
  /** Target ports that are not TCP, such as `UDP 8125`. Named ones are among the pod's `otherPorts`. */
  readonly otherPorts: readonly string[];
  /** Those of `ports` whose name or `appProtocol` says that they speak HTTP. */
  readonly httpPorts: readonly number[];
  /** Those of `ports` that its annotation `sigil/pooled-http-ports` names, and the items of that annotation that name none. */
  readonly pooledPorts: readonly number[];
  readonly unknownPooledPorts: readonly string[];
  readonly nodePorts: readonly number[];
  /** True if it also leads to pods that are not ready. */
  readonly publishesUnready: boolean;
  /** External IPs, and the addresses or host names of its load balancer. Anybody can claim these, so only reports use them. */
  readonly externalAddresses: readonly string[];
  /** The pods' ports that its annotation `prometheus.io/scrape` asks to scrape. */
  readonly scrapedPorts: readonly (number | string)[];
}

/**
 * Parses a namespace. A scope annotation that is malformed or too long is ignored, because calls outside a scope are sent in plaintext.
 */
export function readNamespace({
  metadata: { name, labels, annotations },
}: KubeObject): MeshNamespace {
  const limit = annotations?.[scopeAnnotation];
  const others = limit?.match(/[^\s,]+/g) ?? [];
  const isLimited = limit !== undefined && others.length <= maxListed && scopePattern.test(limit);
  return {
    mode: findMode(labels),
    labelError: findLabelError(name, labels),
    needsCniPlugin: findRestrictiveLevel(labels) !== undefined,
    openPorts: findOpenPorts(annotations),
    scope: isLimited ? [name, ...others] : undefined,
  };
}

function findOpenPorts(annotations: Labels = {}): PortRange[] | undefined {
  const texts = ['sigil/permissive-ports', 'sigil/exclude-inbound-ports'].flatMap(
    (key) => annotations[key] ?? [],
  );
  if (texts.length === 0) return undefined;
  const ranges = texts
    .join()
    .matchAll(/(\d+)(?:-(\d+))?/g)
    .take(maxListed);
  return [...ranges].map(([, first, last = first]) => [Number(first), Number(last)]);
}

interface PodStatus {
  readonly phase?: string;
  readonly podIPs?: readonly { readonly ip: string }[];
  readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  readonly startTime?: string;
  readonly initContainerStatuses?: readonly ContainerStatus[];
  readonly containerStatuses?: readonly ContainerStatus[];
}

interface ContainerStatus {
  readonly name: string;
  readonly started?: boolean;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

interface ContainerState {
  readonly running?: { readonly startedAt?: string };
  readonly waiting?: { readonly reason?: string };
  readonly terminated?: { readonly reason?: string; readonly exitCode?: number };
}

export function readPod(key: string, object: KubeObject): Pod | undefined {
  const {
    phase,
    podIPs = [],
    conditions = [],
    initContainerStatuses = [],
  }: PodStatus = object.status ?? {};
  if (phase === 'Succeeded' || phase === 'Failed') return undefined;
  const { spec = {} }: PodObject = object;
  const {
    namespace = '',
    uid,
    labels = {},
    creationTimestamp = '',
    deletionTimestamp,
  } = object.metadata;
  const record = findRecord(object);
  const owner = ownerOf(object);
  const hasStarted = initContainerStatuses.some(
    ({ name, started }) => name === sidecar.container && started === true,
  );
  const workload = [namespace, ...[owner.Kind, owner.Name].map(nameSegment)].join('/');
  return {
    kind: 'pod',
    key,
    uid,
    namespace,
    labels,
    workload: withoutRelease(workload, labels),
    account: `${namespace}/${spec.serviceAccountName ?? 'default'}`,
    node: spec.nodeName ?? '',
    createdMs: Date.parse(creationTimestamp) || 0,
    addresses: spec.hostNetwork === true ? [] : podIPs.map(({ ip }) => ip),
    ports: [...(spec.containers ?? []), ...(spec.initContainers ?? [])]
      .filter(({ name }) => name !== sidecar.container)
      .flatMap(tcpPortsOf)
      .map(({ name = '', containerPort }) => ({ name, port: containerPort })),
    otherPorts: [...(spec.containers ?? []), ...(spec.initContainers ?? [])]
      .flatMap(({ ports = [] }) => ports)
      .filter(({ protocol = 'TCP' }) => protocol !== 'TCP')
      .slice(0, maxListed)
      .map(({ protocol, containerPort }) => `${protocol} ${containerPort}`),
    openPorts: findOpenPorts(object.metadata.annotations),
    isExternal: findExternal(object) !== undefined,
    networks: findExternal(object)?.networks,
    isReady: conditions.some(({ type, status }) => type === 'Ready' && status === 'True'),
    isTerminating: deletionTimestamp !== undefined,
    sidecar: record && { ...record, originals: {}, hasStarted },
    sidecarFailure: hasStarted ? undefined : initContainerStatuses.map(findFailure).find(Boolean),
    exemption: findExemption(object),
    conflict: findConflict(object),
    blocked: hasStarted ? undefined : findBlockedStart(object),
  };
}

/** Returns why the sidecar, or the container that sets its rules, does not run. */
function findFailure({ name, state, lastState }: ContainerStatus): string | undefined {
  if (name !== sidecar.container && name !== redirectContainerName) return undefined;
  const waiting = nameSegment(state?.waiting?.reason ?? '');
  if (waiting.includes('Image'))
    return `container ${name} cannot get its image (${waiting}); see the pod's events`;
  if (waiting.endsWith('Error'))
    return `container ${name} cannot start (${waiting}); see the pod's events`;
  const { reason = 'Error', exitCode = 0 } = state?.terminated ?? lastState?.terminated ?? {};
  if (exitCode === 0) return undefined;
  if (reason === 'OOMKilled')
    return `container ${name} was killed for lack of memory (OOMKilled); raise its memory limit`;
  // The kubelet also stops a sidecar that fails its startup probe, which has other causes.
  if (waiting !== 'CrashLoopBackOff' || exitCode > 128) return undefined;
  return `container ${name} exited with code ${exitCode} (CrashLoopBackOff); see its log`;
}

function findBlockedStart({ metadata, status = {} }: KubeObject): BlockedStart | undefined {
  const { startTime = '', initContainerStatuses = [], containerStatuses = [] }: PodStatus = status;
  const [only, another] = [...initContainerStatuses, ...containerStatuses].filter(
    ({ state }) => state?.running !== undefined,
  );
  if (only?.name !== sidecar.container || another !== undefined) return undefined;
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  return {
    acceptedMs: Date.parse(startTime),
    sidecarRunsSinceMs: Date.parse(only.state?.running?.startedAt ?? ''),
    resourceVersion: metadata.resourceVersion,
    ownerUid: (owner as { uid?: string } | undefined)?.uid,
  };
}

/**
 * Cuts text to the length of a name, and replaces slashes and all but visible ASCII. Kubernetes accepts any text in an owner
 * reference.
 */
function nameSegment(text: string): string {
  return text.slice(0, 253).replaceAll(/[^!-~]|\//gu, '_');
}

interface ServiceSpec {
  readonly type?: string;
  readonly selector?: Labels;
  readonly clusterIPs?: readonly string[];
  readonly externalIPs?: readonly string[];
  readonly publishNotReadyAddresses?: boolean;
  readonly ports?: readonly {
    readonly name?: string;
    readonly appProtocol?: string;
    readonly port: number;
    readonly nodePort?: number;
    readonly targetPort?: number | string;
    readonly protocol?: string;
  }[];
}

interface ServiceStatus {
  readonly loadBalancer?: {
    readonly ingress?: readonly { readonly ip?: string; readonly hostname?: string }[];
  };
}

/** Parses a Service. `addresses` leaves out `externalIPs` and the load balancer: whoever writes a Service can put any address there. */
export function readService(key: string, { metadata, spec, status }: KubeObject): Service {
  const {
    type,
    selector = {},
    clusterIPs = [],
    externalIPs = [],
    publishNotReadyAddresses = false,
    ports = [],
  }: ServiceSpec = spec ?? {};
  const { loadBalancer: { ingress = [] } = {} }: ServiceStatus = status ?? {};
  const declared = ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const tcpPorts = declared.map(({ port, targetPort = port }) => ({ port, target: targetPort }));
  const pooled = new Set(metadata.annotations?.[poolAnnotation]?.match(/[^\s,]+/g));
  const namesOf = ({ port, name = '' }: (typeof ports)[number]) => [String(port), name];
  const { 'prometheus.io/scrape': scrape, 'prometheus.io/port': scrapePort = '' } =
    metadata.annotations ?? {};
  const scraped = /^\d+$/.test(scrapePort)
    ? [Number(scrapePort)]
    : tcpPorts.map(({ target }) => target);
  return {
    kind: 'service',
    key,
    namespace: metadata.namespace ?? '',
    createdMs: Date.parse(metadata.creationTimestamp ?? '') || 0,
    selector: type === 'ExternalName' ? {} : selector,
    addresses: clusterIPs.filter((address) => address !== 'None'),
    ports: tcpPorts,
    otherPorts: ports
      .flatMap(({ protocol = 'TCP', port, targetPort = port }) =>
        protocol === 'TCP' || typeof targetPort === 'string' ? [] : `${protocol} ${targetPort}`,
      )
      .slice(0, maxListed),
    httpPorts: declared
      .filter(({ name = '', appProtocol = name }) =>
        /^(http2?|grpc|kubernetes.io\/h2c)(-|$)/i.test(appProtocol),
      )
      .map(({ port }) => port),
    pooledPorts: declared
      .filter((one) => namesOf(one).some((name) => pooled.has(name)))
      .map(({ port }) => port),
    unknownPooledPorts: [...pooled.difference(new Set(declared.flatMap(namesOf)))]
      .slice(0, 8)
      .map(nameSegment),
    nodePorts: ports.flatMap(({ protocol = 'TCP', nodePort }) =>
      protocol === 'TCP' ? (nodePort ?? []) : [],
    ),
    publishesUnready: publishNotReadyAddresses,
    externalAddresses: [
      ...externalIPs,
      ...ingress.flatMap(({ ip, hostname }) => ip ?? hostname ?? []),
    ],
    scrapedPorts: scrape === 'true' ? scraped : [],
  };
}

/** The limit for the items of an annotation, and for the ports that only reports name. */
const maxListed = 1_024;
