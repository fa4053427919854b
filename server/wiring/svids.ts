import { svidApi } from '../api/svid/svid-api.ts';
import { signJwtSvid } from '../ca/jwt-svid.ts';
import type { ServerContext } from '../context.ts';
import type { ServerCache } from './cache.ts';
import type { AuthorityFeature } from './authority.ts';
import type { RegistrationFeature } from './registration.ts';
import type { Feature } from './feature.ts';

/** Signs SVIDs for workloads, and CAs for downstream servers. */
export function startSvids(
  { audit, clock, config }: ServerContext,
  { bundles, entries }: ServerCache,
  { ca, signer }: AuthorityFeature,
  { authorizedFor }: RegistrationFeature,
): Feature {
  const { jwtIssuer, trustDomain } = config;
  const issuer = jwtIssuer === undefined ? {} : { issuer: jwtIssuer };
  return {
    methods: svidApi({
      trustDomain,
      signer,
      signJwtSvid: config.jwtSvidsEnabled
        ? (request) => signJwtSvid(ca, { ...request, ...issuer }, clock)
        : undefined,
      authorizedFor,
      isBlocked: (id) => entries.isBlocked(id),
      defaultTtlMs: config.x509SvidTtlMs,
      defaultJwtTtlMs: config.jwtSvidTtlMs,
      caTtlMs: config.ca.ttlMs,
      ownRoots: () => bundles.get(trustDomain)?.x509Authorities.map(({ der }) => der) ?? [],
      clock,
      audit,
    }),
  };
}
