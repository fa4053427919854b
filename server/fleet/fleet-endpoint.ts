// server/fleet collects heartbeats, evidence and events from agents over HTTPS, and issues the node
// tokens that authenticate these reports. A node token authorizes nothing else. It stops working
// when its agent is evicted or banned, or its binding changes.

import { createHash } from 'node:crypto';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import {
  createHttpServer,
  type HttpResponse,
  type HttpHandler,
  type HttpRequest,
  type HttpServerOptions,
} from '../../common/http/http-server.ts';
import type { Lifecycle } from '../../common/lifecycle/lifecycle.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { addressKey } from '../../common/text/address-key.ts';
import { TokenBuckets } from '../authorization/token-bucket.ts';
import type { AgentReport } from '../datastore/token-store.ts';
import type { FleetConfig } from './fleet-config.ts';
import { parseEvents, parseEvidence, parseHeartbeat } from './reports.ts';
import { hostAndPort } from '../../common/text/host-port.ts';

interface FleetEndpointOptions {
  readonly config: FleetConfig;
  readonly tokens: { report(token: string, report: AgentReport): Promise<SpiffeId> };
  readonly tls: NonNullable<HttpServerOptions['tls']>;
  readonly requirePqKem?: boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Opens the HTTPS endpoint for agent reports, and returns its port. It closes with the lifecycle.
 * Throws UNAVAILABLE when the address cannot be bound.
 */
export async function openFleetEndpoint(
  options: FleetEndpointOptions,
  lifecycle: Lifecycle,
): Promise<number> {
  const { config, log, tls } = options;
  const server = await createHttpServer({
    host: config.host,
    port: config.port,
    routes: fleetRoutes(options),
    acceptBodies: true,
    maxConnections: config.maxConnections,
    maxConnectionsPerAddress: config.maxConnectionsPerAddress,
    handshakeTimeoutMs: config.handshakeTimeoutMs,
    tls,
    requirePqKem: options.requirePqKem,
    log,
  });
  lifecycle.defer('fleet endpoint', () => server.close());
  log.info('Serving fleet endpoint', { address: hostAndPort(config.host, server.port) });
  return server.port;
}

/**
 * Returns the routes `/v1/heartbeat`, `/v1/evidence` and `/v1/events`. Each accepts only a POST of
 * JSON with a node token.
 */
export function fleetRoutes(
  options: Pick<FleetEndpointOptions, 'tokens' | 'clock'> & {
    readonly config: Pick<FleetConfig, 'heartbeatIntervalMs'>;
  },
): Readonly<Record<string, HttpHandler>> {
  const limits = new Limits(options.clock);
  const accepted: HttpResponse = {
    status: 200,
    contentType: 'application/json',
    body: JSON.stringify({ heartbeat_interval_ms: options.config.heartbeatIntervalMs }),
  };
  const route =
    (read: (body: Uint8Array) => AgentReport): HttpHandler =>
    async (request) => {
      try {
        if (request.method !== 'POST') return refusal(405, 'use POST');
        await limits.take(request.address);
        const token = bearerOf(request);
        if (token === undefined) return refusal(401, 'a bearer token is required');
        await limits.takeFor(token);
        await options.tokens.report(token, read(request.body));
        return accepted;
      } catch (error) {
        return answerTo(error);
      }
    };
  return {
    '/v1/heartbeat': route((body) => ({ heartbeat: parseHeartbeat(body) })),
    '/v1/evidence': route((body) => ({ evidence: parseEvidence(body) })),
    '/v1/events': route((body) => ({ events: parseEvents(body) })),
  };
}

/** Rate limits: generous per address, which many agents may share, and tight per token. */
class Limits {
  readonly #byAddress: TokenBuckets;
  readonly #byToken: TokenBuckets;

  constructor(clock: Clock) {
    this.#byAddress = new TokenBuckets({ perSecond: 500, burst: 1000 }, clock, 0);
    this.#byToken = new TokenBuckets({ perSecond: 1, burst: 20 }, clock, 0);
  }

  /** Throws RESOURCE_EXHAUSTED instead of waiting. */
  take(address: string): Promise<void> {
    return this.#byAddress.take(addressKey(address), 1, never);
  }

  takeFor(token: string): Promise<void> {
    // Key by a hash, so that the token does not stay in memory after the request.
    const key = createHash('sha256').update(token).digest('base64');
    return this.#byToken.take(key, 1, never);
  }
}

function bearerOf({ authorization }: HttpRequest): string | undefined {
  return /^Bearer ([A-Za-z0-9._-]{1,512})$/i.exec(authorization)?.[1];
}

/** Maps expected errors to responses. Others are rethrown, to be logged and answered with 500. */
function answerTo(error: unknown): HttpResponse {
  if (hasCode(error, 'INVALID_ARGUMENT')) return refusal(400, error.message);
  if (hasCode(error, 'UNAUTHENTICATED')) return refusal(401, error.message);
  if (hasCode(error, 'RESOURCE_EXHAUSTED')) return refusal(429, 'too many reports');
  // The outage is logged once elsewhere; logging each report would flood the log.
  if (hasCode(error, 'STORAGE_UNAVAILABLE')) return refusal(503, 'try again later');
  throw error;
}

function refusal(status: number, text: string): HttpResponse {
  return { status, contentType: 'text/plain; charset=utf-8', body: `${text}\n` };
}

const never = new AbortController().signal;
