import { randomBytes } from 'node:crypto';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { KubeObject, Labels } from '../../common/kube/kube-object.ts';
import { intersectRanges, mergeRanges } from '../sidecar/port-ranges.ts';
import { hasPort, portsText, sidecar, type MeshMode, type PortRange } from '../sidecar/sidecar.ts';
import {
  findConflict,
  findExemption,
  findLabelError,
  findMode,
  findRecord,
  findRestrictiveLevel,
  isSidecarPort,
  meshLabel,
  recordVariable,
  type Container,
  type PodObject,
  type SidecarRecord,
} from './pod-spec.ts';
import {
  proxyContainer,
  redirectContainer,
  redirectContainerName,
  sidecarVolumes,
  socketFolder,
  socketVolumeName,
} from './containers.ts';
import { checkArgumentSizes } from './argument-sizes.ts';
import { chooseApis, type Apis } from './outside-apis.ts';
import { ProbeRewriter } from './probe-rewriter.ts';
import { sidecarResources, type ResourceRules } from './sidecar-resources.ts';
import { sidecarArguments } from '../sidecar/sidecar-bootstrap.ts';
import { mayRunOn, type OldNode } from './old-nodes.ts';
import { cniAnnotationOf, cniAnnotations, readPodOptions, type PodOptions } from './pod-options.ts';

export interface InjectionSettings {
  readonly version: string;
  readonly trustDomain: string;
  /** The SDS name that the sidecars of a service account ask for. */
  readonly identityOf: (namespace: string, account: string) => string;
  readonly proxyImage: string;
  readonly redirectImage: string;
  /** Names of secrets in the pod's namespace, for both images. */
  readonly pullSecrets: readonly string[];
  readonly csiDriver: string;
  readonly socketName: string;
  /** What sets the redirect rules; `auto` uses the CNI plugin where Pod Security forbids the init container. */
  readonly rules: 'auto' | 'init' | 'cni';
  readonly hasIpv6: boolean;
  readonly apis?: Apis | undefined;
  /** True in Compose and on a virtual machine, which have no hooks and no socket load balancer, and may have no route to an alias. */
  readonly isOutsideKubernetes?: boolean;
}

interface AdmissionContext extends ResourceRules {
  /** True when an enforcing policy selects the pod; undefined if policies were not read. */
  readonly isSelectedByPolicy?: boolean;
  readonly namespace: KubeObject['metadata'];
  /** The nodes without native sidecars, by name. */
  readonly oldNodes: ReadonlyMap<string, OldNode>;
}

interface Injection {
  /** A JSON Patch (RFC 6902). */
  readonly patch: readonly { readonly op: 'add'; readonly path: string; readonly value: unknown }[];
  readonly warnings: readonly string[];
}

const plaintextNetworks = 'sigil/plaintext-networks';

/** Ports whose server speaks first: FTP, SSH, SMTP, POP3, IMAP, submission, MySQL, NATS, Galera's state transfer. */
const serverFirst = [21, 22, 25, 110, 143, 587, 3306, 4222, 4444].map((port): PortRange => [
  port,
  port,
]);

/** Returns the admission patch for a pod. It is idempotent. Throws INVALID_ARGUMENT to refuse the pod. */
export function inject(
  pod: PodObject,
  context: AdmissionContext,
  settings: InjectionSettings,
): Injection {
  const { labels, name } = context.namespace;
  const [mode, labelError] = [findMode(labels), findLabelError(name, labels)];
  if (labelError !== undefined) refuse(labelError);
  if (mode === undefined) return { patch: [], warnings: [] };
  const exemption = findExemption(pod);
  if (exemption !== undefined) {
    if (findRecord(pod) !== undefined) refuse(`the pod is a copy with a sidecar, but ${exemption}`);
    return leaveOut(exemption, pod.metadata.annotations);
  }
  const ownMode = findMode(pod.metadata.labels);
  if (ownMode === undefined && pod.metadata.labels?.[meshLabel] !== undefined)
    refuse(`label ${meshLabel} of a pod must be permissive, strict or disabled`);
  checkNames(pod, settings);
  const conflict = findConflict(pod);
  if (conflict !== undefined) {
    const reason = `${conflict.cause}; ${conflict.fix}`;
    // Only a pod that would accept every plaintext client anyway may run without its sidecar.
    const isOpen = (ownMode ?? mode) === 'permissive' && context.isSelectedByPolicy === false;
    if (!isOpen || findRecord(pod) !== undefined) refuse(reason);
    return leaveOut(reason, { ...context.namespace.annotations, ...pod.metadata.annotations });
  }
  checkNodes(pod, context);
  return injectSidecar(pod, ownMode ?? mode, context, settings);
}

function leaveOut(reason: string, annotations: Labels = {}): Injection {
  if (annotations[plaintextNetworks])
    refuse(`annotation ${plaintextNetworks} needs a sidecar, but ${reason}`);
  return { patch: [], warnings: [`sigil: the pod is left out of the mesh, because ${reason}`] };
}

function injectSidecar(
  pod: PodObject,
  mode: MeshMode,
  context: AdmissionContext,
  settings: InjectionSettings,
): Injection {
  const { containers = [], initContainers = [], volumes = [] } = pod.spec ?? {};
  const options = readPodOptions(context.namespace.annotations, pod.metadata.annotations);
  const earlier = findRecord(pod);
  const probes = new ProbeRewriter(
    [...options['sigil/exclude-inbound-ports'], ...options['sigil/permissive-ports']],
    earlier?.originals,
  );
  const ownInit = initContainers.filter(isOwn).map((container) => probes.forContainer(container));
  const own = containers.map((container) => probes.forContainer(container));
  const annotations = probes.forScraper(pod.metadata.annotations ?? {});
  const record = {
    ...recordOf(pod, mode, options, context, settings),
    originals: probes.originals,
  };
  const plaintextPorts: readonly PortRange[] =
    mode === 'strict' ? record.permissivePorts : [[1, 65_535]];
  const keepsClientAddress = options['sigil/client-address'] === 'true';
  const usesClientAlias = keepsClientAddress && settings.isOutsideKubernetes !== true;
  const redirect = {
    args: redirectArguments(options, probes.portsToExclude),
    variables: {
      // No connection has port 0, and Kubernetes drops an empty value.
      SIGIL_PLAINTEXT_PORTS: portsText(plaintextPorts) || '0',
      SIGIL_PROBE_PORTS: portsText(probes.grpcPorts) || '0',
      SIGIL_CONNECT_CHECK: options['sigil/connect-check'],
      SIGIL_STRICT_MARK: options['sigil/strict-mark'],
      SIGIL_PEER_TIMEOUT: String(options['sigil/peer-timeout']),
      SIGIL_CLIENT_ALIAS: String(usesClientAlias),
    },
    keepsClientAddress,
  };
  const apis = chooseApis(options['sigil/apis'], settings.apis ?? {}, pod, record.identity);
  const envoy = {
    ...settings,
    ...record,
    plaintextPorts,
    usesClientAlias,
    apis,
    serverFirstPorts: serverFirstPorts(options),
    probes: probes.routes,
    socketPath: `${socketFolder}/${settings.socketName}`,
  };
  const envoyArguments = sidecarArguments(
    options['sigil/proxy-workers'],
    context.isSelectedByPolicy === true,
    options['sigil/proxy-log-level'],
  );
  const resources = sidecarResources(pod, options, context);
  const proxy = proxyContainer(settings.proxyImage, envoy, record, envoyArguments, resources);
  // A machine reads the bootstrap from a file, and Compose checks it where it writes the command.
  if (settings.isOutsideKubernetes !== true)
    checkArgumentSizes([
      ...(proxy['args'] as string[]),
      `${recordVariable}=${JSON.stringify(record)}`,
    ]);
  const added = [
    ...(record.rules === 'init'
      ? [redirectContainer(settings.redirectImage, redirect, resources)]
      : []),
    proxy,
  ].map((container) => {
    // A LimitRange, AlwaysPullImages or a webhook for image mirrors may have changed these since our first pass.
    const isSecondPass =
      earlier?.version === record.version && earlier.protocol === record.protocol;
    const kept =
      (isSecondPass && initContainers.find(({ name }) => name === container.name)) || container;
    return {
      ...container,
      image: kept.image,
      imagePullPolicy: kept['imagePullPolicy'],
      resources: kept['resources'],
    };
  });
  const ownVolumes = sidecarVolumes(settings.csiDriver, apis);
  const secrets = new Set([
    ...(pod.spec?.imagePullSecrets ?? []).map(({ name }) => name),
    ...settings.pullSecrets,
  ]);
  const forCni = (value: string | undefined) => (record.rules === 'cni' ? value : undefined);
  const variablesForCni = Object.entries(redirect.variables).map(
    ([name, value]) => [cniAnnotationOf(name), forCni(value)] as const,
  );
  const patch = Object.entries({
    ...(settings.pullSecrets.length > 0 && {
      '/spec/imagePullSecrets': [...secrets].map((name) => ({ name })),
    }),
    '/metadata/annotations': {
      'kubectl.kubernetes.io/default-container': containers[0]?.name,
      ...annotations,
      [cniAnnotations.redirect]: forCni(redirect.args.join(' ')),
      ...Object.fromEntries(variablesForCni),
      // A plugin that knows no aliases would show them to the application, so it must pass on no client's address.
      [cniAnnotations.clientAddress]: forCni('false'),
    },
    '/spec/volumes': [
      ...volumes.filter(({ name }) => !ownVolumes.some((own) => own.name === name)),
      ...ownVolumes,
    ],
    '/spec/initContainers': [...added, ...ownInit],
    '/spec/containers': own,
  }).map(([path, value]) => ({ op: 'add' as const, path, value }));
  return { patch, warnings: probes.warnings };
}

function recordOf(
  pod: PodObject,
  mode: MeshMode,
  options: PodOptions,
  context: AdmissionContext,
  settings: InjectionSettings,
): Omit<SidecarRecord, 'originals'> {
  const { name, labels } = context.namespace;
  const excludedPorts = options['sigil/exclude-inbound-ports'];
  const permissivePorts = options['sigil/permissive-ports'];
  const uninspected =
    mode === 'strict'
      ? intersectRanges(serverFirstPorts(options), permissivePorts)
      : serverFirstPorts(options);
  const httpPorts = options['sigil/http-ports'].filter(
    (port) => !hasPort(excludedPorts, port) && !isSidecarPort(port),
  );
  const listed = options[plaintextNetworks];
  const isDrained = httpPorts.length > 0 && settings.isOutsideKubernetes !== true;
  return {
    version: settings.version,
    protocol: 2,
    mode,
    identity:
      options['sigil/identity'] ??
      settings.identityOf(name, pod.spec?.serviceAccountName ?? 'default'),
    rules: rulesFor(labels, settings),
    plainPorts: mergeRanges([...excludedPorts, ...uninspected]),
    excludedPorts,
    permissivePorts,
    httpPorts,
    ...(isDrained && {
      drainSecret: findRecord(pod)?.drainSecret ?? randomBytes(16).toString('hex'),
    }),
    waitsForPolicy: mode === 'strict' || context.isSelectedByPolicy === true,
    ...(options['sigil/federated-callers'] === 'true' && { isFederated: true }),
    ...(listed.length > 0 && { plaintextNetworks: listed === 'none' ? [] : listed }),
    bypassPorts: options['sigil/exclude-outbound-ports'],
    bypassNetworks: options['sigil/exclude-outbound-networks'],
  };
}

/** These ports matter only while sidecars of version 0.2 run, whose mTLS is recognised by waiting for it. */
function serverFirstPorts({ 'sigil/server-first-ports': more }: PodOptions): PortRange[] {
  return more === 'none' ? [] : mergeRanges([...serverFirst, ...more]);
}

function rulesFor(
  labels: Labels | undefined,
  { rules }: InjectionSettings,
): SidecarRecord['rules'] {
  const level = findRestrictiveLevel(labels);
  if (level === undefined) return rules === 'cni' ? 'cni' : 'init';
  return rules === 'init'
    ? refuse(
        `Pod Security level ${level} forbids NET_ADMIN, and the mesh was installed without its CNI plugin`,
      )
    : 'cni';
}

/** Returns the arguments of `mesh/cni/sigil-redirect`. */
function redirectArguments(options: PodOptions, probePorts: readonly PortRange[]): string[] {
  return [
    `in=${portsText(mergeRanges([...options['sigil/exclude-inbound-ports'], ...probePorts]))}`,
    `out=${portsText(options['sigil/exclude-outbound-ports'])}`,
    ...options['sigil/exclude-outbound-networks'].map(
      (network) => `${network.includes(':') ? 'ip6' : 'ip'}=${network}`,
    ),
    // An argument, because an earlier CNI plugin would ignore a variable, and start the pod without this rule.
    `plaintext=${String(options[plaintextNetworks])}`,
  ].filter((word) => !word.endsWith('='));
}

function checkNames(pod: PodObject, { csiDriver }: InjectionSettings): void {
  const { containers = [], initContainers = [], volumes = [] } = pod.spec ?? {};
  const isInjected = findRecord(pod) !== undefined;
  // `kubectl debug` can copy a pod with our volume and without our containers.
  if (
    !isInjected &&
    volumes.some(({ name, csi }) => name === socketVolumeName && csi?.driver !== csiDriver)
  )
    refuse(`the volume name ${socketVolumeName} is reserved`);
  const taken = [...containers, ...(isInjected ? [] : initContainers)].find((one) => !isOwn(one));
  if (taken !== undefined) refuse(`the container name ${taken.name} is reserved`);
}

function checkNodes(pod: PodObject, { oldNodes }: AdmissionContext): void {
  for (const [name, node] of oldNodes) {
    if (mayRunOn(pod, name, node)) {
      refuse(
        `the pod may run on node ${name}, whose kubelet is older than 1.29 and has no native sidecars; taint it, or exclude it by nodeSelector`,
      );
    }
  }
}

function isOwn({ name }: Container): boolean {
  return name !== sidecar.container && name !== redirectContainerName;
}

function refuse(reason: string): never {
  throw new SpiffeError('INVALID_ARGUMENT', reason);
}
