// common/rpc/http2 is Sigil's own HTTP/2 and gRPC server transport. `ConnectionState` is a pure
// state machine, and `Http2Connection` connects it to a socket. All input is untrusted: every
// buffer, rate and wait has a limit, and nothing that a peer sends may crash the process or affect
// other connections.

import type { Socket } from 'node:net';
import type { Metrics } from '../../telemetry/metrics.ts';
import { noMetrics } from '../../telemetry/metrics.ts';
import type { Peer, ServedMethod } from '../contract.ts';
import type { RpcLimits } from '../limits.ts';
import type { CallHost } from './call.ts';
import { Http2Connection, type ConnectionHost } from './connection.ts';
import { HeldBytes } from './held-bytes.ts';
import { defaultHttp2Limits, type Http2Limits } from './http2-limits.ts';

interface Http2ServerOptions {
  readonly methods: readonly ServedMethod[];
  readonly host: CallHost;
  readonly limits: RpcLimits;
  readonly http2Limits?: Partial<Http2Limits>;
  readonly metrics?: Metrics | undefined;
}

/** Serves gRPC on sockets that the caller has accepted. */
interface Http2Server {
  /**
   * Takes over a socket whose peer is identified and whose client preface is verified. `received`
   * is what was already read from it, including the preface.
   */
  serve(socket: Socket, peer: Peer, received?: Buffer): void;
  /** Stops accepting calls. Each connection closes when its calls have finished. */
  drain(): void;
}

/** Creates the HTTP/2 server. It supports prior knowledge only, without push or priorities. */
export function createHttp2Server(options: Http2ServerOptions): Http2Server {
  const { host: handlers, metrics = noMetrics } = options;
  const limits = { ...options.limits, ...defaultHttp2Limits, ...options.http2Limits };
  const connections = new Set<Http2Connection>();
  const host: ConnectionHost = {
    handlers,
    methods: new Map(options.methods.map((served) => [served.method.path, served])),
    limits,
    held: new HeldBytes(limits),
    onError: errorReporter(handlers, metrics),
    gone: (connection) => connections.delete(connection),
  };
  let sweeping = false;
  const sweep = () => {
    sweeping = connections.size > 0;
    if (!sweeping) return;
    handlers.clock.after(sweepMs(limits), () => {
      const now = handlers.clock.monotonic();
      for (const connection of connections) connection.sweep(now);
      sweep();
    });
  };
  return {
    serve(socket, peer, received) {
      if (peer.closed.aborted) {
        socket.destroy();
        return;
      }
      const connection = new Http2Connection(socket, peer, host);
      connections.add(connection);
      connection.start(received);
      if (!sweeping) sweep();
    },
    drain() {
      for (const connection of connections) connection.drain();
    },
  };
}

/** Returns a function that logs a connection error and counts it by HTTP/2 error code and limit. */
function errorReporter(handlers: CallHost, metrics: Metrics): ConnectionHost['onError'] {
  const errors = metrics.counter('rpc_http2_faults', 'Connections closed after a peer error', [
    'code',
    'limit',
  ]);
  return (error, peer) => {
    errors.inc({ code: error.code, limit: error.limit ?? '' });
    handlers.log.warn('Connection closed after a peer error', {
      code: error.code,
      reason: error.message,
      ...(error.limit !== undefined && { limit: error.limit }),
      ...(peer.kind === 'local' ? { pid: peer.pid } : { address: peer.address }),
    });
  };
}

/** A sweep visits every connection, so it runs rarely. Timeouts may be late by a twelfth. */
function sweepMs({ ageMs, idleMs, keepaliveMs }: RpcLimits & Http2Limits): number {
  return Math.max(1, Math.min(keepaliveMs, idleMs, ageMs || Infinity) / 24);
}
