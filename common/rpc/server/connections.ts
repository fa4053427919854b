import type { Socket } from 'node:net';
import { messageOf } from '../../errors/spiffe-error.ts';
import type { Logger } from '../../log/logger.ts';
import { noMetrics, type Metrics } from '../../telemetry/metrics.ts';
import { addressKey } from '../../text/address-key.ts';
import { change, processOf, shareOf } from './call-limits.ts';
import { Closing } from './closing.ts';
import type { CloseSignal, LocalPeer, Peer } from '../contract.ts';
import type { RpcLimits } from '../limits.ts';
import { UnauthenticatedConnections } from './unauthenticated-connections.ts';

export interface Connection {
  readonly id: string;
  readonly closed: CloseSignal;
}

/** Takes over a connection whose peer is identified. */
export type Serve = (socket: Socket, peer: Peer) => void;

type Transport = 'unix' | 'tls';

/** The reason why a connection is rejected. */
export class ConnectionRefused extends Error {}

/** Tracks a server's connections from accept to close: counts them, limits them and closes them. */
export class Connections {
  readonly #limits: RpcLimits;
  readonly #log: Logger;
  readonly #open = new Map<string, OpenConnection>();
  /** Connections whose peer is not authenticated. */
  readonly #unauthenticated = new UnauthenticatedConnections();
  readonly #perShare = new Map<string, number>();
  readonly #perProcess = new Map<string, number>();
  readonly #perSpiffeId = new Map<string, number>();
  readonly #gauge;
  readonly #refusals;
  readonly #limited;
  #lastId = 0;

  constructor(limits: RpcLimits, log: Logger, metrics: Metrics = noMetrics) {
    this.#limits = limits;
    this.#log = log;
    this.#gauge = metrics.gauge('rpc_connections', 'Open RPC connections');
    this.#limited = metrics.counter(
      'rpc_limited_connections',
      'Connections over the limit of their caller',
      ['limit'],
    );
    this.#refusals = metrics.counter('rpc_refused_connections', 'RPC connections not served', [
      'transport',
    ]);
  }

  /**
   * Takes ownership of an accepted socket. At the limit, closes the oldest unauthenticated
   * connection of the address that has the most, so that a flood displaces only itself. Throws
   * ConnectionRefused if all connections are authenticated.
   */
  add(socket: Socket): Connection {
    if (this.#open.size >= this.#limits.maxConnections) this.#evictOne();
    const id = `connection-${++this.#lastId}`;
    const open: OpenConnection = { id, socket, ending: new Closing(), counts: [] };
    this.#open.set(id, open);
    this.#unauthenticated.add(id, socket.remoteAddress ?? '');
    this.#gauge.set(this.#open.size);
    // A reset is reported as an error and then as close; only the close matters.
    socket.on('error', ignore);
    socket.on('close', () => this.#closed(open));
    return { id, closed: open.ending };
  }

  /**
   * Counts a local connection against its process, and its container or else its user, and exempts
   * it from eviction. Throws ConnectionRefused if a limit is reached.
   */
  countCaller(peer: LocalPeer): void {
    const { connectionId: id, pid, share } = peer;
    const limits = this.#limits;
    const [limit, max] =
      share === undefined
        ? (['connections_per_uid', limits.maxConnectionsPerUid] as const)
        : (['connections_per_container', limits.maxConnectionsPerContainer] as const);
    const key = shareOf(peer);
    this.#countLimited(id, this.#perShare, { key, limit, max, who: key });
    this.#countLimited(id, this.#perProcess, {
      key: processOf(peer),
      limit: 'connections_per_process',
      max: limits.maxConnectionsPerProcess,
      who: `pid ${pid}`,
    });
    this.#unauthenticated.delete(id);
  }

  /**
   * Counts a connection against its SPIFFE ID, and exempts it from eviction. Throws
   * ConnectionRefused if the limit is reached.
   */
  countSpiffeId(connectionId: string, id: string): void {
    this.#countLimited(connectionId, this.#perSpiffeId, {
      key: id,
      limit: 'connections_per_spiffe_id',
      max: this.#limits.maxConnectionsPerSpiffeId,
      who: JSON.stringify(id),
    });
    this.#unauthenticated.delete(connectionId);
  }

  /** Rejects a connection before its TLS handshake. */
  refuseHandshake(socket: Socket): void {
    this.#limited.inc({ limit: 'handshakes_per_address' });
    const text = `too many TLS handshakes of ${addressKey(socket.remoteAddress ?? '')}`;
    this.refuse(socket, 'tls', new ConnectionRefused(text));
  }

  /** Closes a connection that will not be served, and logs the reason. */
  refuse(socket: Socket, transport: Transport, error: unknown, peer?: Peer): void {
    this.#refusals.inc({ transport });
    const who = peer && peerFields(peer);
    const fields = { transport, reason: messageOf(error), error: causeOf(error), ...who };
    // A peer that has already disconnected, such as a health probe, does not deserve a warning.
    const level = socket.destroyed || socket.readableEnded ? 'debug' : 'warn';
    this.#log[level]('Connection refused', fields);
    socket.destroy();
  }

  /** Closes a connection that is being served, with all its calls, and logs the reason. */
  cut(peer: Peer, reason: string): void {
    const socket = this.#open.get(peer.connectionId)?.socket;
    if (socket === undefined || socket.destroyed) return;
    this.#log.warn('Connection closed after a peer error', { reason, ...peerFields(peer) });
    socket.destroy();
  }

  destroyAll(): void {
    for (const { socket } of this.#open.values()) socket.destroy();
  }

  #closed({ counts, ending, id }: OpenConnection): void {
    this.#forget(id);
    this.#gauge.set(this.#open.size);
    for (const [counted, key] of counts) change(counted, key, -1);
    ending.abort();
  }

  #countLimited(
    id: string,
    counts: Map<string, number>,
    {
      key,
      limit,
      max,
      who,
    }: {
      readonly key: string;
      readonly limit: string;
      readonly max: number;
      readonly who: string;
    },
  ): void {
    try {
      this.#count(id, counts, key, max, `too many connections of ${who}: ${max}`);
    } catch (error) {
      this.#limited.inc({ limit });
      throw error;
    }
  }

  #count(id: string, counts: Map<string, number>, key: string, max: number, message: string): void {
    if ((counts.get(key) ?? 0) >= max) throw new ConnectionRefused(message);
    const open = this.#open.get(id);
    // The connection has already closed.
    if (open === undefined) return;
    open.counts = open.counts.concat([[counts, key]]);
    change(counts, key, 1);
  }

  #evictOne(): void {
    for (
      let id = this.#unauthenticated.next();
      id !== undefined;
      id = this.#unauthenticated.next()
    ) {
      const socket = this.#open.get(id)?.socket;
      // Forget it now, because the close event fires only after the next accept.
      this.#forget(id);
      if (socket === undefined || socket.destroyed) continue;
      this.refuse(
        socket,
        'tls',
        new ConnectionRefused('too many connections; evicted the oldest unauthenticated one'),
      );
      return;
    }
    throw new ConnectionRefused('too many connections');
  }

  #forget(id: string): void {
    this.#open.delete(id);
    this.#unauthenticated.delete(id);
  }
}

/** The state of an open connection; one close listener releases all of it. */
interface OpenConnection {
  readonly id: string;
  readonly socket: Socket;
  readonly ending: Closing;
  /** The counters and keys under which the connection is counted. */
  counts: readonly (readonly [Map<string, number>, string])[];
}

const ignore = () => undefined;

export function isAuthenticated(peer: Peer): boolean {
  return peer.kind === 'local' || peer.identity !== undefined;
}

/** Returns the log fields that identify a peer. */
function peerFields(peer: Peer): { readonly pid?: number; readonly address?: string } {
  return peer.kind === 'local' ? { pid: peer.pid } : { address: peer.address };
}

function causeOf(error: unknown): unknown {
  return error instanceof ConnectionRefused ? error.cause : error;
}
