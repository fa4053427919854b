import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import type { Clock } from '../../clock/clock.ts';

/**
 * Destroys each socket that starts to connect to `port` in this turn of the event loop, unless it is connected in time.
 *
 * grpc-js has no connect timeout and does not expose its socket. The kernel would repeat the SYN for two minutes, and a
 * NAT keeps sending those to the address that it chose for the first, even if the server has moved.
 */
export function limitConnectTime(port: number, clock: Clock): void {
  // A name with many addresses starts many attempts at once.
  if (watchedPorts.has(port)) return;
  const onSocket = (message: unknown) => {
    const { socket } = message as { readonly socket: Socket };
    socket.once('connectionAttempt', (address, called) => {
      if (called !== port) return;
      const cancel = clock.after(connectTimeoutMs, () =>
        socket.destroy(new Error(`connect ETIMEDOUT ${address}:${port}`)),
      );
      socket.once('connect', cancel).once('close', cancel);
    });
  };
  watchedPorts.add(port);
  subscribe(newSockets, onSocket);
  setImmediate(() => {
    unsubscribe(newSockets, onSocket);
    watchedPorts.delete(port);
  });
}

const watchedPorts = new Set<number>();
const newSockets = 'net.client.socket';
/** Long enough for the kernel's second SYN, which follows after 1 s, on a slow link. */
const connectTimeoutMs = 2_500;
