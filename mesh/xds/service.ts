/**
 * Serves the APIs that a sidecar uses apart from SDS: incremental discovery of listeners, clusters and filters, and its
 * access log. Nothing is served before the agent has the whole mesh destination table.
 */
import { asError, hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Labels } from '../../common/kube/kube-object.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Call, ServedMethod } from '../../common/rpc/contract.ts';
import { serveStream } from '../../common/rpc/serve.ts';
import {
  deltaAggregated,
  deltaClusters,
  deltaExtensionConfigs,
  deltaListeners,
  streamAccessLogs,
} from '../../common/rpc/services/envoy-mesh.ts';
import type { ConnectionTotal } from '../connections/connection-total.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { readAccessLog, clientAddressOf } from './access-log.ts';
import { printableRejection } from './delivery.ts';
import { deltaRequestCodec } from './delta-request.ts';
import {
  serveDelta,
  type DeltaRequest,
  type DeltaSource,
  type DeltaStream,
} from './delta-stream.ts';
import type { InboundDeps, PolicyTarget } from './inbound-session.ts';
import { legacyDirectChain } from './legacy/direct-chain.ts';
import { serveLegacyListeners } from './legacy/listener-delta.ts';
import { clusterKinds, namespaceOf, Sessions, streamReplaced, type Session } from './session.ts';
import {
  isLegacySidecar,
  readEnvoyVersion,
  readInboundTraits,
  readSignals,
  readTlsIdentity,
} from './sidecar-node.ts';
import { withSignals } from './signals.ts';

/** The pod of a calling sidecar, as the agent attested it. */
export interface SidecarPod {
  /** `NAMESPACE/NAME`. */
  readonly key: string;
  labels(): Labels;
  /** Calls `onChange` when the labels may have changed, and `onEnd` when they are no longer followed. Returns the function that stops this. */
  watch(onChange: () => void, onEnd: (error?: unknown) => void): () => void;
}

interface SidecarDeps extends InboundDeps {
  /** Throws for a caller that is neither an injected sidecar nor a MeshWorkload. */
  readonly podOf: (call: Call) => Promise<SidecarPod>;
  readonly trustDomain: string;
  readonly connections: { add(total: ConnectionTotal): void };
  readonly log: Logger;
}

/** Chooses what a stream serves, by its first request. `kind` distinguishes it from the sidecar's other streams. */
type Route = (
  first: DeltaRequest,
  pod: SidecarPod,
  deps: SidecarDeps,
) => { readonly kind: string; readonly source: ((session: Session) => DeltaSource) | 'legacy' };

/** `sessions` keeps the state of the connected sidecars. */
export function createSidecarServices(
  deps: SidecarDeps,
  sessions = new Sessions(deps),
): readonly ServedMethod[] {
  const serve = (method: typeof deltaClusters, route: Route) =>
    serveStream({ ...method, request: deltaRequestCodec }, async (stream) => {
      const pod = await deps.podOf(stream);
      await serveDiscovery(stream, pod, route, sessions, deps).catch((error: unknown) => {
        noteRefusal(pod, error, sessions, deps.log);
        throw error;
      });
    });
  const isInPodNetwork = (address: string) => sessions.directory.isInPodNetwork(address);
  return [
    serve(deltaListeners, routeListeners),
    serve(deltaClusters, routeClusters),
    serve(deltaAggregated, routeChain),
    serve(deltaExtensionConfigs, routeFilter),
    serveStream(streamAccessLogs, async (stream) => {
      const { key: pod } = await deps.podOf(stream);
      let name: string | undefined;
      for await (const { identifier, tcp_logs: logs } of stream.messages) {
        name ??= identifier?.log_name ?? '';
        for (const { common_properties: entry } of logs?.log_entry ?? []) {
          if (!entry) continue;
          const total = readAccessLog(name, entry, pod, deps.clock.now(), isInPodNetwork);
          if (total) deps.connections.add(total);
          const { grant = '', call = '', request = '' } = entry.custom_tags;
          if (!/^\S{1,2048} \d{1,5};$/.test(call)) continue;
          const inbound = sessions.find(pod)?.inbound;
          if (name === sidecar.logs.inbound) inbound?.addOpenCall(grant, call);
          if (name !== sidecar.logs.openRequest) continue;
          // The sidecar reports and counts an audited request when it ends, which a websocket may never do.
          const audited =
            inbound?.addOpenRequest(
              call,
              request.slice(0, maxRequestLength),
              clientAddressOf(entry),
            ) &&
            readAccessLog(
              sidecar.logs.auditedRequest,
              entry,
              pod,
              deps.clock.now(),
              isInPodNetwork,
            );
          if (audited) deps.connections.add({ ...audited, count: 0 });
        }
      }
    }),
  ];
}

function routeListeners(
  first: DeltaRequest,
  pod: SidecarPod,
  deps: SidecarDeps,
): ReturnType<Route> {
  return {
    kind: 'listeners',
    source: isLegacySidecar(first.node)
      ? 'legacy'
      : ({ inbound }) => inbound.grants(policyTargetOf(first, pod, deps)),
  };
}

function routeClusters({ node, resource_names_subscribe: names }: DeltaRequest): ReturnType<Route> {
  const own = readTlsIdentity(node);
  return names.every((name) => name === '*')
    ? {
        kind: clusterKinds.prefetched,
        source: (session) =>
          withSignals(session.outbound.prefetchedClusters(own), readSignals(node), session),
      }
    : { kind: clusterKinds.fetched, source: ({ outbound }) => outbound.fetchedClusters(own) };
}

function routeChain(): ReturnType<Route> {
  return { kind: 'chain', source: ({ inbound }) => legacyDirectChain(inbound) };
}

function routeFilter(first: DeltaRequest, pod: SidecarPod, deps: SidecarDeps): ReturnType<Route> {
  const [kind = ''] = first.resource_names_subscribe;
  const { destinations, podNetworks, expiringPodNetworks, enforcement, inspection } =
    sidecar.filters;
  switch (kind) {
    case destinations:
      return { kind, source: ({ outbound }) => outbound.destinationsFilter() };
    case sidecar.filters.pooled:
      return { kind, source: ({ outbound }) => outbound.pools.filter() };
    case podNetworks:
    case expiringPodNetworks:
      return { kind, source: ({ outbound }) => outbound.podNetworksFilter(kind) };
    case sidecar.filters.application:
      return { kind, source: ({ inbound }) => inbound.applicationFilter() };
    case enforcement:
      return { kind, source: ({ inbound }) => inbound.enforcementFilter() };
    case inspection:
      return { kind, source: ({ inbound }) => inbound.inspectionFilter() };
    case sidecar.filters.httpPolicy:
      return {
        kind,
        source: ({ inbound }) => inbound.httpPolicyFilter(policyTargetOf(first, pod, deps)),
      };
    default:
      throw new SpiffeError(
        'NOT_FOUND',
        `the filter must be one of: ${Object.values(sidecar.filters).join(', ')}`,
      );
  }
}

async function serveDiscovery(
  stream: DeltaStream,
  pod: SidecarPod,
  route: Route,
  sessions: Sessions,
  deps: SidecarDeps,
): Promise<void> {
  const { table, log } = deps;
  const ending = new AbortController();
  const signal = AbortSignal.any([stream.signal, ending.signal]);
  const requests = stream.messages[Symbol.asyncIterator]();
  const next = await requests.next();
  if (next.done === true) return;
  const first = next.value;
  const envoyVersion = readEnvoyVersion(first.node);
  const { kind, source: createSource } = route(first, pod, deps);

  const readRequests = async (source?: DeltaSource) => {
    let refusals = 0;
    for await (const request of { [Symbol.asyncIterator]: () => requests }) {
      deliver(request, source);
      if (request.error_detail && refusals++ < maxLoggedRefusals)
        log.warn('A sidecar refused its configuration', {
          event: 'listeners_refused',
          pod: pod.key,
          name: kind,
          reason: printableRejection(request.error_detail.message, 1024),
        });
    }
    throw new SpiffeError('CANCELLED', 'the caller left');
  };
  await sessions.withStream(pod.key, kind, ending, async (session, alarm) => {
    session.envoyVersion = envoyVersion;
    const source = createSource === 'legacy' ? undefined : createSource(session);
    deliver(first, source);
    readRequests(source).catch((error: unknown) => ending.abort(error));
    if (source === undefined)
      return serveLegacyListeners(stream, first, namespaceOf(pod.key), table, signal);
    const stopWatching =
      kind === 'listeners'
        ? pod.watch(
            () => session.wake(),
            (error) =>
              ending.abort(
                error ?? new SpiffeError('UNAVAILABLE', 'the caller must be attested again'),
              ),
          )
        : undefined;
    const whenComplete: DeltaSource = {
      ...source,
      desired: (held) => (table.version === '' ? undefined : source.desired(held)),
    };
    await serveDelta(stream, first, whenComplete, alarm, signal).finally(stopWatching);
  });
}

/** Passes a request on, and then frees its names: they can take megabytes, and a waiting stream keeps the request alive. */
function deliver(request: DeltaRequest, source: DeltaSource | undefined): void {
  source?.onRequest?.(request);
  request.resource_names_subscribe = [];
}

/** Logs and reports the error that ended a stream, if Envoy would get it again at each retry. */
function noteRefusal(pod: SidecarPod, error: unknown, { refusals }: Sessions, log: Logger): void {
  if (error === streamReplaced || !refusalCodes.some((code) => hasCode(error, code))) return;
  const reason = printableRejection(asError(error).message);
  if (refusals.find(pod.key) === undefined)
    log.warn("Refused a sidecar's request for configuration", { pod: pod.key, reason });
  refusals.add(pod.key, reason);
}

function policyTargetOf({ node }: DeltaRequest, pod: SidecarPod, deps: SidecarDeps): PolicyTarget {
  const traits = readInboundTraits(node);
  const ownDomain = traits.isFederated ? deps.trustDomain : undefined;
  return { ...traits, ownDomain, labels: () => pod.labels() };
}

/** Longer than a method and the longest path prefix of a rule. */
const maxRequestLength = 1_100;
const maxLoggedRefusals = 5;
/** Not NOT_FOUND: a newer sidecar may ask for an optional filter that this agent lacks. */
const refusalCodes = ['INVALID_ARGUMENT', 'FAILED_PRECONDITION', 'RESOURCE_EXHAUSTED'] as const;
