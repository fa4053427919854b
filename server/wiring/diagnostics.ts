import { debugApi } from '../api/debug/debug-api.ts';
import { healthApi } from '../api/health/health-api.ts';
import { loggerApi } from '../api/logger/logger-api.ts';
import type { ServerContext } from '../context.ts';
import { serverChecks } from '../endpoints/health-checks.ts';
import type { ServerCache } from './cache.ts';
import type { AuthorityFeature } from './authority.ts';
import type { Feature } from './feature.ts';

/** Serves the log level, debug information and gRPC health on the admin socket. */
export function startDiagnostics(
  { clock, config, logControl }: ServerContext,
  { agents, bundles, entries }: ServerCache,
  { ca, svid }: AuthorityFeature,
): Feature {
  const hasBundle = () => bundles.has(config.trustDomain);
  const canSign = () =>
    ca.checkKeys().then(
      () => true,
      () => false,
    );
  const counts = () => ({
    agents: agents.size,
    entries: entries.size,
    federatedBundles: bundles.size - (hasBundle() ? 1 : 0),
  });
  return {
    adminMethods: [
      ...loggerApi(logControl),
      ...debugApi({ clock, serverSvid: () => svid.current(), counts }),
      ...healthApi(async () => hasBundle() && (await canSign())),
    ],
  };
}

/** The checks of the HTTP health listener. */
export function healthChecks(
  { clock, config }: ServerContext,
  { bundles, contact, store }: ServerCache,
  { ca }: AuthorityFeature,
): ReturnType<typeof serverChecks> {
  return serverChecks({
    hasBundle: () => bundles.has(config.trustDomain),
    checkSigner: () => void ca.x509.signer(),
    // These checks run every 5 s, and a key service bills each signature.
    checkKeys: () => ca.checkKeys(30_000),
    rotationFailure: () => ca.failure,
    datastoreFailure: () => contact.failure,
    writeFailure: () => contact.writeFailure,
    pingDatastore: () => store.changes.revision(),
    clock,
  });
}
