import { createCallerReader } from '../../common/peertracker/peer-tracker.ts';
import { openFileLimit } from '../../common/process/open-files.ts';
import { Authorizer, authorizationInterceptor } from '../authorization/authorizer.ts';
import { rateLimitInterceptor } from '../authorization/rate-limits.ts';
import type { ServerContext } from '../context.ts';
import { clientVerifier } from '../endpoints/client-verifier.ts';
import { openEndpoints } from '../endpoints/endpoints.ts';
import { rpcMetrics } from '../endpoints/rpc-metrics.ts';
import type { ServerCache } from './cache.ts';
import type { AttestationFeature } from './attestation.ts';
import type { AuthorityFeature } from './authority.ts';
import type { Feature } from './feature.ts';

/**
 * Opens the TCP port and the admin socket, and serves the RPC methods of all features (see
 * `feature.ts`) behind metrics, audit, authorization and rate limits. Resolves with the bound TCP
 * address. Throws SOCKET_IN_USE and UNAVAILABLE.
 */
export function serveFeatures(
  context: ServerContext,
  features: readonly Feature[],
  { bundles, entries }: ServerCache,
  { credentials }: AuthorityFeature,
  { agents }: AttestationFeature,
): Promise<{ readonly host: string; readonly port: number }> {
  const { audit, clock, config, lifecycle, log, metrics } = context;
  const authorizer = new Authorizer({ adminIds: config.adminIds, entries, agents });
  return (context.openEndpoints ?? openEndpoints)(
    {
      tcp: config.bind,
      socketPath: config.socketPath,
      methods: features.flatMap((feature) => feature.methods ?? []),
      adminMethods: features.flatMap((feature) => feature.adminMethods ?? []),
      interceptors: [
        rpcMetrics(metrics, clock),
        ...(config.auditLog || audit.observer ? [audit.interceptor] : []),
        authorizationInterceptor(authorizer, (call, as) => audit.authorized(call, as)),
        rateLimitInterceptor(config.rateLimits, clock),
      ],
      credentials,
      verifyClient: clientVerifier({ ...config, bundles, clock }),
      requirePqKem: config.requirePqKem,
      trackPeers: createCallerReader(),
      tcpLimits: config.portLimits,
      openFiles: openFileLimit(),
      log: log.child({ subsystem_name: 'endpoints' }),
      clock,
      metrics,
    },
    lifecycle,
  );
}
