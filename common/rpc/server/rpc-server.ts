// common/rpc/server accepts Unix socket and TLS connections, identifies their peers and passes them
// to the HTTP/2 transport. Connections, handshakes, calls and unread responses are limited per
// peer. Unauthenticated peers get smaller limits and can never displace authenticated ones.

import type { Server as NetServer } from 'node:net';
import type { Clock } from '../../clock/clock.ts';
import { SpiffeError } from '../../errors/spiffe-error.ts';
import { boundedLog } from '../../log/bounded-log.ts';
import type { Logger } from '../../log/logger.ts';
import type { Metrics } from '../../telemetry/metrics.ts';
import type { Interceptor, ServedMethod } from '../contract.ts';
import type { CallHost } from '../http2/call.ts';
import type { Http2Limits } from '../http2/http2-limits.ts';
import { createHttp2Server } from '../http2/server.ts';
import { defaultLimits, type RpcLimits } from '../limits.ts';
import { affordableConnections } from './affordable-connections.ts';
import { limitCalls } from './call-limits.ts';
import { ConnectionRefused, Connections, isAuthenticated, type Serve } from './connections.ts';
import { HandshakeBudget } from './handshake-budget.ts';
import { holdConnections } from './hold-connections.ts';
import { PrefaceReader } from './preface.ts';
import type { CallObserver, ServedCall } from './served-call.ts';
import type { TlsIdentities, TlsListenOptions } from './tls-listener.ts';
import { listenOnUnixSocket, type SocketFile, type UnixListenOptions } from './unix-listener.ts';
import { UnreadResponses } from './unread-responses.ts';

export interface RpcServerOptions {
  /**
   * If this is a promise, the server can listen immediately, and connections wait until it
   * resolves.
   */
  readonly methods: readonly ServedMethod[] | Promise<readonly ServedMethod[]>;
  readonly interceptors?: readonly Interceptor[];
  readonly limits?: Partial<RpcLimits>;
  readonly log: Logger;
  readonly clock: Clock;
  readonly metrics?: Metrics;
  /** Limits of HTTP/2 itself, beyond `limits`. */
  readonly http2Limits?: Partial<Http2Limits>;
}

/** Serves RPCs on any number of sockets. Nothing that a peer sends can crash the process. */
export interface RpcServer {
  /**
   * Listens on a Unix socket, replacing a stale socket file. Throws SOCKET_IN_USE if a live process
   * serves the path.
   */
  listenUnix(options: UnixListenOptions): Promise<void>;
  /** Like `listenUnix`, but peers are identified by their certificates. */
  listenUnixTls(options: TlsIdentities & SocketFile): Promise<void>;
  /** Listens for TLS and resolves with the bound address. Throws UNAVAILABLE. */
  listenTls(options: TlsListenOptions): Promise<{ readonly host: string; readonly port: number }>;
  /**
   * Stops accepting connections, aborts streams and gives unary calls `graceMs` to finish. Then
   * closes every connection.
   */
  close(options: { readonly graceMs: number }): Promise<void>;
}

const threeMinutesMs = 180_000;
/** Unauthenticated peers only need to fetch the bundle and attest. */
const maxUnauthenticatedStreams = 4;
/** An attestation payload is a few kilobytes. One maximum-size message still fits. */
const unauthenticatedHeldBytes = {
  maxHeldBytes: 5 * 1024 * 1024,
  maxHeldBytesInTotal: 64 * 1024 * 1024,
  fairHeldBytes: 64 * 1024,
};

export function createRpcServer(options: RpcServerOptions): RpcServer {
  const wanted = { ...defaultLimits, ...options.limits };
  const limits = { ...wanted, maxConnections: affordableConnections(wanted.maxConnections) };
  // Peers can trigger log lines and must not be able to fill the disk with them.
  const log = boundedLog(options.log, options.clock);
  const connections = new Connections(limits, log, options.metrics);
  const calls = new RunningCalls();
  const listeners: NetServer[] = [];
  const host: CallHost = {
    interceptors: [limitCalls(limits, options.metrics), ...(options.interceptors ?? [])],
    clock: options.clock,
    log,
    sendMs: limits.sendMs,
    sendMinBytes: limits.sendMinBytes,
    unread: new UnreadResponses(limits, options.metrics),
    started: (call) => calls.started(call),
    over: (call) => calls.over(call),
  };
  const drains: (() => void)[] = [];
  const closing = new AbortController();
  const prefaces = new PrefaceReader(options.clock, limits.prefaceMs);

  /** Returns the function that serves a connection once its peer is known. */
  const serveWith = (
    methods: readonly ServedMethod[],
    kind: 'unix' | 'tls',
    maxConnectionAgeMs: number,
  ): Serve => {
    const create = (maxStreams: number, http2Limits: Partial<Http2Limits> = {}) => {
      const maxStreamsPerConnection = Math.min(limits.maxStreamsPerConnection, maxStreams);
      const serverLimits = { ...limits, maxStreamsPerConnection };
      return createHttp2Server({
        methods,
        host,
        limits: serverLimits,
        metrics: options.metrics,
        http2Limits: { ...options.http2Limits, ageMs: maxConnectionAgeMs, ...http2Limits },
      });
    };
    const server = create(Infinity);
    // The stream limit is set per HTTP/2 server, so unauthenticated peers get their own.
    const unauthenticatedServer =
      kind === 'tls' ? create(maxUnauthenticatedStreams, unauthenticatedHeldBytes) : server;
    drains.push(
      () => server.drain(),
      () => unauthenticatedServer.drain(),
    );
    return (socket, peer) => {
      prefaces.read(socket, (outcome) => {
        const chosen = isAuthenticated(peer) ? server : unauthenticatedServer;
        if ('received' in outcome) chosen.serve(socket, peer, outcome.received);
        else connections.refuse(socket, kind, new ConnectionRefused(outcome.reason), peer);
      });
    };
  };

  const transport = (kind: 'unix' | 'tls', maxConnectionAgeMs: number) => {
    const { clock, methods } = options;
    if (!(methods instanceof Promise)) return serveWith(methods, kind, maxConnectionAgeMs);
    const ready = methods.then((known) => serveWith(known, kind, maxConnectionAgeMs));
    return holdConnections(ready, {
      clock,
      signal: closing.signal,
      refuse: (socket, peer, reason) =>
        connections.refuse(socket, kind, new ConnectionRefused(reason), peer),
    });
  };

  const { tlsHandshakeMs: handshakeMs, unauthenticatedMs } = limits;
  const time = { clock: options.clock, handshakeMs, unauthenticatedMs };
  return {
    async listenUnix(unix) {
      listeners.push(await listenOnUnixSocket(unix, connections, transport('unix', 0)));
    },
    async listenUnixTls(tls) {
      const { listenOnUnixTls } = await import('./tls-listener.ts');
      listeners.push(
        await listenOnUnixTls(tls, connections, time, transport('tls', threeMinutesMs)),
      );
    },
    async listenTls(tls) {
      const { boundAddress, listenOnTls } = await import('./tls-listener.ts');
      const serve = transport('tls', tls.maxConnectionAgeMs ?? threeMinutesMs);
      const gate = new HandshakeBudget(limits, options.clock);
      const listener = await listenOnTls(tls, connections, time, gate, serve);
      listeners.push(listener);
      return boundAddress(listener);
    },
    async close({ graceMs }) {
      const closed = Promise.all(listeners.splice(0).map((listener) => closeListener(listener)));
      closing.abort();
      prefaces.close();
      for (const drain of drains) drain();
      calls.abort('streams');
      await Promise.race([closed, elapsed(options.clock, graceMs)]);
      calls.abort('all');
      connections.destroyAll();
      await closed;
    },
  };
}

/** Resolves when the listener and all its connections are closed. */
function closeListener(listener: NetServer): Promise<void> {
  return new Promise((resolve) => void listener.close(() => resolve()));
}

function elapsed(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve));
}

/** Tracks in-flight calls so that a shutdown can abort them. */
class RunningCalls implements CallObserver {
  readonly #running = new Set<ServedCall>();

  started(call: ServedCall): void {
    this.#running.add(call);
  }

  over(call: ServedCall): void {
    this.#running.delete(call);
  }

  abort(which: 'streams' | 'all'): void {
    const reason = new SpiffeError('UNAVAILABLE', 'the server is shutting down');
    for (const call of this.#running) {
      if (which === 'all' || call.kind !== 'unary') call.abort(reason);
    }
  }
}
