import { Agent, type AgentOptions, type RequestOptions } from 'node:https';
import type { Socket } from 'node:net';
import { env as ownEnvironment } from 'node:process';
import type { Duplex } from 'node:stream';
import { connect, type ConnectionOptions } from 'node:tls';
import { systemClock } from '../clock/clock.ts';
import { SpiffeError } from '../errors/spiffe-error.ts';
import { hostAndPort } from '../text/host-port.ts';
import { reasonOf } from './https-request.ts';
import { connectWithProxyFallback, findValidProxy } from './proxy-fallback.ts';
import { findProxy } from './proxy-rule.ts';
import { hostContext, tunnel } from './proxy-tunnel.ts';

/** Whether a connection to which `HTTPS_PROXY` applies always uses it. docs/configuration.md lists each client's choice. */
type Route = 'proxy' | 'direct first';

/**
 * The HTTPS agent of our outgoing clients. It chooses the route, and trusts the host's CAs unless `ca` is set. Node's own
 * `proxyEnv` is not used because it interprets `NO_PROXY` differently from SPIRE and proxies loopback.
 */
export class OutwardAgent extends Agent {
  readonly #route: Route;

  constructor(options: AgentOptions = {}, route: Route = 'proxy') {
    super({ keepAlive: true, timeout: idleMs, ...options });
    this.#route = route;
  }

  override createConnection(
    options: RequestOptions,
    done: (error: Error | null, stream: Duplex) => void,
  ): Duplex | undefined {
    const [host, port] = [options.host ?? '', Number(options.port)];
    const secure = (socket?: Socket) =>
      connect({
        ...(options as ConnectionOptions),
        ...(options.ca === undefined && { secureContext: hostContext() }),
        socket,
      });
    const url = new URL(`https://${hostAndPort(host, port)}`);
    const isAlways = this.#route === 'proxy';
    const proxy = isAlways ? findProxy(ownEnvironment, host, port) : findValidProxy(url);
    if (proxy === undefined) return secure();
    (isAlways
      ? tunnel(proxy, host, port)
      : connectWithProxyFallback(url, systemClock, AbortSignal.timeout(routeMs))
    )
      .then(secure)
      .then(
        (stream) => done(null, stream),
        (error: unknown) =>
          done(
            error instanceof AggregateError
              ? new SpiffeError('UNAVAILABLE', reasonOf(error))
              : (error as Error),
            undefined as never,
          ),
      );
    return undefined;
  }
}

const routeMs = 30_000;
const idleMs = 5_000;
