import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { env } from 'node:process';
import type { Clock } from '../clock/clock.ts';
import { withFallback } from '../clock/with-fallback.ts';
import { bareHost } from '../text/host-port.ts';
import { findProxy } from './proxy-rule.ts';
import { tunnel } from './proxy-tunnel.ts';

export const directHeadStartMs = 2_000;

/**
 * Connects to the host of an HTTPS URL where `HTTPS_PROXY` applies to it; returns undefined where it does not. The direct
 * route has a head start, because earlier releases used only that and the proxy may not reach an internal host. Throws an
 * AggregateError when both routes fail.
 */
export async function connectWithProxyFallback(
  url: URL,
  clock: Pick<Clock, 'after'>,
  signal: AbortSignal,
): Promise<Socket | undefined> {
  const [host, port] = [bareHost(url.hostname), Number(url.port || 443)];
  const proxy = findValidProxy(url);
  if (proxy === undefined) return undefined;
  const sockets: Socket[] = [];
  let winner: Socket | undefined;
  const track = (socket: Socket) => {
    // The TLS socket that wraps the winner reports its errors.
    socket.on('error', () => undefined);
    if (winner !== undefined || signal.aborted) socket.destroy();
    sockets.push(socket);
    return socket;
  };
  const direct = track(connect({ host, port }));
  const connected = once(direct, 'connect', { signal }).then(() => direct);
  try {
    winner = await withFallback(clock, connected, directHeadStartMs, async () => {
      signal.throwIfAborted();
      return track(await tunnel(proxy, host, port));
    });
    signal.throwIfAborted();
    return winner;
  } finally {
    for (const socket of sockets) if (socket !== winner || signal.aborted) socket.destroy();
  }
}

/**
 * Returns the proxy for a URL; for plain HTTP, `HTTP_PROXY` comes first. Ignores an unusable proxy, such as a SOCKS one, so
 * that the direct route still works.
 */
export function findValidProxy({ protocol, hostname, port }: URL): URL | undefined {
  const forHttp = protocol === 'http:' && (env['HTTP_PROXY'] || env['http_proxy']);
  const variables = forHttp ? { ...env, HTTPS_PROXY: forHttp } : env;
  try {
    return findProxy(variables, hostname, Number(port || (protocol === 'http:' ? 80 : 443)));
  } catch {
    return undefined;
  }
}
