/**
 * Resolves the SDS names of tokens for outside APIs: `token:API`, or `token:API:SPIFFE_ID` for a workload with several identities.
 *
 * Envoy keeps a secret that the agent stops serving. So a token that the workload may not have is served as an empty secret,
 * with which Envoy sends no request.
 */
import { matchesIdPattern } from '../common/spiffe/id-pattern.ts';
import type { IdentityView, TokenState } from '../common/spiffe/identity-view.ts';
import { authorityOf, type TokenSource } from '../common/spiffe/token-source.ts';

export const tokenPrefix = 'token:';

export type TokenSources = Readonly<Record<string, TokenSource>>;

/** A workload's right to one token. All workloads with an equal `key` share that token. */
export interface TokenGrant {
  readonly key: string;
  readonly api: string;
  readonly spiffeId: string;
  readonly source: TokenSource;
}

export interface TokenTarget {
  readonly kind: 'token';
  /** Absent for the empty secret. */
  readonly content?: NonNullable<TokenState['token']> | { readonly file: string };
  /** For operators. It never holds a token. */
  readonly reason: string;
}

/** Returns the grant for a name, or why the workload has none. An entry counts also while its X509-SVID is pending. */
export function findTokenGrant(
  name: string,
  view: IdentityView,
  sources: TokenSources,
): TokenGrant | string {
  const [, api = '', wanted] = /^token:([^:]*)(?::(.*))?$/s.exec(name) ?? [];
  const source = Object.hasOwn(sources, api) ? sources[api] : undefined;
  if (source === undefined) return "the agent's sds.tokens has no API of this name";
  const ids = [
    ...view.identities.map(({ svid }) => svid.id),
    ...view.pending.map((one) => one.spiffeId),
  ]
    .filter((id) => id === (wanted ?? id))
    .sort();
  if (ids.length === 0) return `the workload does not have ${wanted ? 'this' : 'an'} identity`;
  const spiffeId = ids.find((id) => matchesIdPattern(source.spiffe_ids, id));
  if (spiffeId === undefined) return `spiffe_ids of the API lists none of: ${ids.join(', ')}`;
  return { key: `${api} ${spiffeId}`, api, spiffeId, source };
}

/** `destination` is the authority to which the Envoy will send the token, if it has said so. */
export function resolveToken(
  name: string,
  view: IdentityView,
  sources: TokenSources,
  destination?: string,
): TokenTarget | { readonly kind: 'coming'; readonly reason: string } {
  const grant = findTokenGrant(name, view, sources);
  if (typeof grant === 'string') return { kind: 'token', reason: `no token: ${grant}` };
  const { host, key_file: file } = grant.source;
  const meant = host && authorityOf({ ...grant.source, host });
  if (meant !== undefined && destination !== undefined && destination !== meant)
    return {
      kind: 'token',
      reason: `no token: it is for ${meant}, and this Envoy would send it elsewhere; replace the pod, or correct its bootstrap`,
    };
  if (file !== undefined) return { kind: 'token', content: { file }, reason: `the key in ${file}` };
  const state = view.tokens?.get(grant.key);
  if (state === undefined) return { kind: 'coming', reason: 'no token has been fetched yet' };
  const { token, error, isStarting } = state;
  if (token === undefined)
    return { kind: isStarting ? 'coming' : 'token', reason: `no token: ${error}` };
  const until = `valid until ${new Date(token.expiresAtMs).toISOString()}`;
  return {
    kind: 'token',
    content: token,
    reason: error === '' ? until : `${until}; its renewal failed: ${error}`,
  };
}
