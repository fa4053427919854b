import { trustDomainApi } from '../api/trust-domain/trust-domain-api.ts';
import type { ServerContext } from '../context.ts';
import type { BundleRefresher } from '../federation/bundle-refresher.ts';
import { createRefresher, openFederationListeners } from '../federation/federation.ts';
import type { ServerCache } from './cache.ts';
import type { AuthorityFeature } from './authority.ts';
import type { Feature } from './feature.ts';

export interface FederationFeature extends Feature {
  readonly findFetch: BundleRefresher['findFetch'];
}

/** Refreshes the bundles of other trust domains; opens the bundle endpoint and OIDC discovery. */
export function startFederation(
  context: ServerContext,
  cache: ServerCache,
  { credentials }: AuthorityFeature,
): FederationFeature {
  const { audit, clock, lifecycle, log } = context;
  const { dataDir, federation: config, requirePqKem, trustDomain } = context.config;
  const { bundles, follower, reads, store } = cache;
  const refresher = createRefresher({
    ...cache,
    config,
    client: context.bundleClient,
    clock,
    log,
  });
  return {
    findFetch: (federatedDomain) => refresher.findFetch(federatedDomain),
    methods: trustDomainApi({
      trustDomain,
      store: store.federation,
      reads: reads.relationships,
      bundles,
      follower,
      refresher,
      clock,
      log: log.child({ subsystem_name: 'api' }),
      audit,
    }),
    async onServing() {
      refresher.run(lifecycle.signal);
      const options = {
        config,
        trustDomain,
        dataDir,
        bundles,
        credentials,
        requirePqKem,
        clock,
        log,
      };
      await openFederationListeners(options, lifecycle);
    },
  };
}
