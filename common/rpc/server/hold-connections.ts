import type { Socket } from 'node:net';
import type { Clock } from '../../clock/clock.ts';
import type { Peer } from '../contract.ts';
import type { Serve } from './connections.ts';

interface HoldOptions {
  readonly clock: Clock;
  /** Aborted when the server closes. */
  readonly signal: AbortSignal;
  readonly refuse: (socket: Socket, peer: Peer, reason: string) => void;
}

/**
 * Holds each connection for up to 30 seconds, until `ready` provides the function that serves it.
 */
export function holdConnections(
  ready: Promise<Serve>,
  { clock, refuse, signal }: HoldOptions,
): Serve {
  const held = new Map<Socket, { readonly peer: Peer; readonly cancelTimer: () => void }>();
  const release = (socket: Socket, next: Serve) => {
    const found = held.get(socket);
    if (found === undefined) return;
    held.delete(socket);
    found.cancelTimer();
    if (!socket.destroyed) next(socket, found.peer);
  };
  let serve: Serve = (socket, peer) => {
    const giveUp = () =>
      release(socket, () => refuse(socket, peer, 'the program is still starting'));
    held.set(socket, { peer, cancelTimer: clock.after(holdMs, giveUp) });
    socket.once('close', giveUp);
  };
  const releaseAll = (next: Serve) => {
    serve = next;
    for (const socket of held.keys()) release(socket, next);
  };
  const refuseAll = () =>
    releaseAll((socket, peer) => refuse(socket, peer, 'the server is shutting down'));
  signal.addEventListener('abort', refuseAll, { once: true });
  ready.then(releaseAll, refuseAll);
  return (socket, peer) => serve(socket, peer);
}

/**
 * Also frees the connections of callers that gave up, because an unread socket does not report its
 * end.
 */
const holdMs = 30_000;
