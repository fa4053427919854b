/**
 * Serves the APIs that a sidecar uses apart from SDS: incremental discovery of listeners, clusters and filters, and its
 * access log. Nothing is served before the agent has the whole mesh destination table.
 */
import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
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
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { decodeNode, versionText } from '../../sds/node-metadata.ts';
import type { ConnectionTotal } from '../connections/connection-total.ts';
import type { Table } from '../destinations/table.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import type { TlsIdentity } from '../sidecar/tls.ts';
import { readAccessLog } from './access-log.ts';
import {
  serveDelta,
  type DeltaRequest,
  type DeltaSource,
  type DeltaStream,
} from './delta-stream.ts';
import type { PolicyTarget } from './inbound-session.ts';
import { legacyDirectChain } from './legacy/direct-chain.ts';
import { serveLegacyListeners } from './legacy/listener-delta.ts';
import { namespaceOf, Sessions, type Session } from './session.ts';

/** The pod of a calling sidecar, as the agent attested it. */
export interface SidecarPod {
  /** `NAMESPACE/NAME`. */
  readonly key: string;
  labels(): Labels;
  /** Calls `onChange` when the labels may have changed, and `onEnd` when they are no longer followed. Returns the function that stops this. */
  watch(onChange: () => void, onEnd: (error?: unknown) => void): () => void;
}

interface SidecarDeps {
  /** Throws for a caller that is neither an injected sidecar nor a MeshWorkload. */
  readonly podOf: (call: Call) => Promise<SidecarPod>;
  readonly trustDomain: string;
  readonly table: Table;
  /** False while the table may be behind the server's. */
  readonly isTableCurrent: () => boolean;
  readonly connections: { add(total: ConnectionTotal): void };
  readonly clock: Clock;
  readonly log: Logger;
}

/** Chooses what a stream serves, by its first request. `kind` distinguishes it from the sidecar's other streams. */
type Route = (
  first: DeltaRequest,
  pod: SidecarPod,
  deps: SidecarDeps,
) => { readonly kind: string; readonly source: ((session: Session) => DeltaSource) | 'legacy' };

export function createSidecarServices(deps: SidecarDeps): readonly ServedMethod[] {
  const sessions = new Sessions(deps.table, deps.clock);
  const serve = (route: Route) => (stream: DeltaStream) =>
    serveDiscovery(stream, route, sessions, deps);
  return [
    serveStream(deltaListeners, serve(routeListeners)),
    serveStream(deltaClusters, serve(routeClusters)),
    serveStream(deltaAggregated, serve(routeChain)),
    serveStream(deltaExtensionConfigs, serve(routeFilter)),
    serveStream(streamAccessLogs, async (stream) => {
      const { key: pod } = await deps.podOf(stream);
      let name: string | undefined;
      for await (const { identifier, tcp_logs: logs } of stream.messages) {
        name ??= identifier?.log_name ?? '';
        for (const { common_properties: entry } of logs?.log_entry ?? []) {
          if (!entry) continue;
          const total = readAccessLog(name, entry, pod, deps.clock.now());
          if (total) deps.connections.add(total);
          const { grant = '', call = '', request = '' } = entry.custom_tags;
          if (!/^\S{1,2048} \d{1,5};$/.test(call)) continue;
          const inbound = sessions.find(pod)?.inbound;
          if (name === sidecar.logs.inbound) inbound?.addOpenCall(grant, call);
          if (name === sidecar.logs.openRequest)
            inbound?.addOpenRequest(call, request.slice(0, maxRequestLength));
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
  const { cluster } = decodeNode(first.node);
  const isLegacy = cluster !== sidecar.kinds.current && cluster !== sidecar.kinds.selectedByPolicy;
  return {
    kind: 'listeners',
    source: isLegacy ? 'legacy' : ({ inbound }) => inbound.grants(policyTargetOf(first, pod, deps)),
  };
}

function routeClusters({ node, resource_names_subscribe: names }: DeltaRequest): ReturnType<Route> {
  const own = tlsIdentityOf(node);
  return names.every((name) => name === '*')
    ? { kind: 'prefetched', source: ({ outbound }) => outbound.prefetchedClusters(own) }
    : { kind: 'fetched', source: ({ outbound }) => outbound.fetchedClusters(own) };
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
    case podNetworks:
    case expiringPodNetworks:
      return { kind, source: ({ outbound }) => outbound.podNetworksFilter(kind) };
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
  route: Route,
  sessions: Sessions,
  deps: SidecarDeps,
): Promise<void> {
  const { table, log } = deps;
  const pod = await deps.podOf(stream);
  const ending = new AbortController();
  const signal = AbortSignal.any([stream.signal, ending.signal]);
  const requests = stream.messages[Symbol.asyncIterator]();
  const next = await requests.next();
  if (next.done === true) return;
  const first = next.value;
  requireEnvoy140(first);
  const { kind, source: createSource } = route(first, pod, deps);

  const readRequests = async (source?: DeltaSource) => {
    let refusals = 0;
    for await (const request of { [Symbol.asyncIterator]: () => requests }) {
      source?.onRequest?.(request);
      const reason = request.error_detail?.message.slice(0, 1024);
      if (reason !== undefined && refusals++ < maxLoggedRefusals)
        log.warn('A sidecar refused its configuration', {
          event: 'listeners_refused',
          pod: pod.key,
          name: kind,
          reason,
        });
    }
    throw new SpiffeError('CANCELLED', 'the caller left');
  };
  await sessions.withStream(pod.key, kind, ending, async (session, alarm) => {
    const source = createSource === 'legacy' ? undefined : createSource(session);
    source?.onRequest?.(first);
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

function requireEnvoy140({ node }: DeltaRequest): void {
  const { version } = decodeNode(node);
  if (version !== undefined && version.major * 1000 + version.minor >= 1040) return;
  throw new SpiffeError(
    'FAILED_PRECONDITION',
    `Envoy ${versionText(version) || 'of an unknown version'} gets no listeners: before 1.40 it would accept every peer of the trust domain`,
  );
}

function policyTargetOf(
  { node }: DeltaRequest,
  pod: SidecarPod,
  { isTableCurrent, trustDomain }: SidecarDeps,
): PolicyTarget {
  const wasSelected = decodeNode(node).cluster === sidecar.kinds.selectedByPolicy;
  return {
    httpPorts:
      readMetadata(node, 'httpPorts', /^[\d,]{0,64}$/)
        .match(/\d+/g)
        ?.map(Number) ?? [],
    ownDomain: findMetadata(node, 'callers') === undefined ? undefined : trustDomain,
    labels: () => pod.labels(),
    mayLackPolicy: () => wasSelected && !isTableCurrent(),
  };
}

/** Reads the names by which the sidecar asks SDS for its secrets. They grant nothing: SDS checks them itself. */
function tlsIdentityOf(node: Uint8Array): TlsIdentity {
  return {
    identity: readMetadata(node, 'identity', /^\S{1,2048}$/),
    trustDomain: readMetadata(node, 'trustDomain', /^[-a-z\d._]{1,255}$/),
    fetchTimeout: readMetadata(node, 'fetchTimeout', /^\d{1,3}s$/),
  };
}

function findMetadata(node: Uint8Array, name: string) {
  return envoy.extract.Node.decode(node).metadata?.fields.find(({ key }) => key === name)?.value
    ?.string_value;
}

function readMetadata(node: Uint8Array, name: string, pattern: RegExp): string {
  const text = findMetadata(node, name);
  if (typeof text === 'string' && pattern.test(text)) return text;
  throw new SpiffeError('INVALID_ARGUMENT', `node.metadata.${name} must match ${String(pattern)}`);
}

/** Longer than a method and the longest path prefix of a rule. */
const maxRequestLength = 1_100;
const maxLoggedRefusals = 5;
