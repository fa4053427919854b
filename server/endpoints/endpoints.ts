// server/endpoints opens the API's two listeners, the admin socket and the TLS port, and provides
// their client verification, metrics and health checks. Both listeners run the same interceptors,
// and admin methods are never served on the port.

import type { Clock } from '../../common/clock/clock.ts';
import type { Lifecycle } from '../../common/lifecycle/lifecycle.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { PeerTracker } from '../../common/peertracker/peer-tracker.ts';
import type { Interceptor, ServedMethod } from '../../common/rpc/contract.ts';
import { connectionsFor, type RpcLimits } from '../../common/rpc/limits.ts';
import { createRpcServer } from '../../common/rpc/server/rpc-server.ts';
import type { TlsCredentials, VerifyClient } from '../../common/rpc/server/tls-listener.ts';
import type { Metrics } from '../../common/telemetry/metrics.ts';
import { hostAndPort } from '../../common/text/host-port.ts';
import type { ServerConfig } from '../config.ts';

interface EndpointsOptions {
  readonly tcp: { readonly host: string; readonly port: number };
  readonly socketPath: string;
  /** Served on the port and the admin socket. */
  readonly methods: readonly ServedMethod[];
  /** Served on the admin socket only. */
  readonly adminMethods: readonly ServedMethod[];
  readonly interceptors: readonly Interceptor[];
  readonly credentials: () => TlsCredentials;
  readonly verifyClient: VerifyClient;
  readonly requirePqKem?: boolean;
  readonly trackPeers: PeerTracker;
  /** Per-peer limits on the TCP port. */
  readonly tcpLimits: ServerConfig['portLimits'];
  /** The process's file descriptor limit, which bounds the number of connections. */
  readonly openFiles: number;
  readonly log: Logger;
  readonly clock: Clock;
  readonly metrics: Metrics;
}

/**
 * Opens the admin socket, then the TCP port, and closes both when the lifecycle ends. Resolves with
 * the port's address. Throws SOCKET_IN_USE and UNAVAILABLE.
 */
export async function openEndpoints(
  options: EndpointsOptions,
  lifecycle: Lifecycle,
): Promise<{ readonly host: string; readonly port: number }> {
  const { interceptors, log, clock, metrics, methods, socketPath } = options;
  const maxConnections = connectionsFor(options.openFiles);
  const shared = { interceptors, log, clock, metrics, limits: { maxConnections } };
  const socketMethods = [...methods, ...options.adminMethods];
  const admin = createRpcServer({ ...shared, methods: socketMethods });
  lifecycle.defer('admin socket', () => admin.close({ graceMs }));
  await admin.listenUnix({
    path: socketPath,
    mode: 0o770,
    folderMode: 0o750,
    trackPeers: options.trackPeers,
  });
  log.info('Starting Server APIs', { address: socketPath, network: 'unix' });
  const server = createRpcServer({
    ...shared,
    methods,
    limits: { maxConnections, ...limitsOf(options.tcpLimits) },
  });
  lifecycle.defer('server port', () => server.close({ graceMs }));
  const { credentials, verifyClient, requirePqKem } = options;
  const bound = await server.listenTls({ ...options.tcp, credentials, verifyClient, requirePqKem });
  log.info('Starting Server APIs', {
    address: hostAndPort(bound.host, bound.port),
    network: 'tcp',
  });
  return bound;
}

function limitsOf(limits: ServerConfig['portLimits']): Partial<RpcLimits> {
  return {
    maxConnectionsPerSpiffeId: limits.connections_per_spiffe_id,
    maxCallsPerSpiffeId: limits.calls_per_spiffe_id,
    maxUnreadBytesPerSpiffeId: limits.unread_bytes_per_spiffe_id,
    handshakesPerSecond: limits.handshakes_per_second,
    handshakesBurst: limits.handshakes_burst,
  };
}

/** How long in-flight calls may take to finish at shutdown. */
const graceMs = 5_000;
