// This folder gets the tokens with which workloads call outside APIs, and adds them to the views that SDS serves. The agent loads
// it only if `sds.tokens` is set. A token is fetched when an Envoy first asks for it, and is shared by all with its identity.
import type { Clock } from '../../common/clock/clock.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { IdentityView, TokenState } from '../../common/spiffe/identity-view.ts';
import type { Counter, Gauge, Metrics } from '../../common/telemetry/metrics.ts';
import type { IdentitySource } from '../../sds/identity-source.ts';
import { findTokenGrant, type TokenGrant, type TokenSources } from '../../sds/token-names.ts';
import { exchangeToken, TokenRefusal, type Token } from './token-endpoint.ts';
import { TokenKeeper } from './token-keeper.ts';

interface TokensOptions {
  readonly sources: TokenSources;
  readonly fetchJwtSvid: (
    spiffeId: string,
    audience: string,
  ) => Promise<Token & { readonly keyId: string }>;
  readonly exchange?: typeof exchangeToken;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Stops all renewals. */
  readonly signal: AbortSignal;
}

export class Tokens {
  readonly #options: TokensOptions;
  /** By the key of a grant. */
  readonly #keepers = new Map<string, { readonly api: string; readonly keeper: TokenKeeper }>();
  /** The ID of the JWT key behind each keeper's token. */
  readonly #keyIds = new Map<string, string>();
  readonly #attempts: Counter<'api' | 'result'>;
  readonly #counts: Gauge<'api' | 'state'>;

  constructor(options: TokensOptions) {
    const { metrics, signal, sources } = options;
    this.#options = options;
    this.#attempts = metrics.counter(
      'sds_token_attempts_total',
      'Attempts to get a token for an outside API: ok, no_jwt_svid, unreachable, http_error, bad_answer, or the OAuth error code',
      ['api', 'result'],
    );
    this.#counts = metrics.gauge(
      'sds_tokens',
      'Identities whose token for an outside API is valid, is valid but renewal_failed, or is missing',
      ['api', 'state'],
    );
    for (const api of Object.keys(sources)) this.#count(api);
    signal.addEventListener('abort', () => {
      for (const { keeper } of this.#keepers.values()) keeper.end();
    });
  }

  /** Returns the view with the present state of these tokens, by default of all. */
  addTo(view: IdentityView, keys: Iterable<string> = this.#keepers.keys()): IdentityView {
    const tokens = new Map<string, TokenState>();
    for (const key of keys) {
      const state = this.#keepers.get(key)?.keeper.state;
      if (state !== undefined) tokens.set(key, state);
    }
    return tokens.size === 0 ? view : { ...view, tokens };
  }

  /** Returns the source for one connection of a caller. It adds the tokens that the connection has asked for. */
  serveTo(caller: IdentitySource): IdentitySource {
    const names = new Set<string>();
    let held = new Map<string, TokenKeeper>();
    let deliver: ((view: IdentityView) => void) | undefined;
    const hold = (grants: readonly TokenGrant[]) => {
      for (const keeper of held.values()) keeper.listeners.delete(update);
      held = new Map(grants.map((grant) => [grant.key, this.#keeperOf(grant)]));
      for (const keeper of held.values()) keeper.listeners.add(update);
    };
    const update = () => {
      const view = caller.current();
      if (view === undefined || deliver === undefined) return;
      hold([...names].flatMap((name) => this.#grantOf(name, view) ?? []));
      deliver(this.addTo(view, held.keys()));
    };
    return {
      ...(caller.selectorsKey !== undefined && { selectorsKey: caller.selectorsKey }),
      current: () => {
        const view = caller.current();
        return view && this.addTo(view, held.keys());
      },
      follow: (reader) => {
        // A later reader is a FetchSecrets call that waits for the first view.
        if (deliver !== undefined) return caller.follow(reader);
        deliver = (view) => reader.view(view);
        const stop = caller.follow({ view: update, ended: (error) => reader.ended(error) });
        return () => {
          stop();
          hold([]);
          deliver = undefined;
        };
      },
      want: (name) => {
        const view = caller.current();
        if (view === undefined || this.#grantOf(name, view) === undefined) {
          caller.want(name);
          return;
        }
        names.add(name);
        // The stream that asks is in the middle of a step.
        queueMicrotask(update);
      },
    };
  }

  /** Renews each token that rests on a JWT key which is tainted, or no longer in the bundle. */
  bundleChanged({ jwtAuthorities }: Pick<Bundle, 'jwtAuthorities'>): void {
    for (const [key, keyId] of this.#keyIds)
      if (!jwtAuthorities.some((one) => one.keyId === keyId && !one.tainted))
        this.#keepers.get(key)?.keeper.renew();
  }

  /** Notes that the API answered 401 to the token of this name. It counts only from a workload that may have the token. */
  rejected(name: string, view: IdentityView): void {
    const grant = this.#grantOf(name, view);
    if (grant !== undefined) this.#keepers.get(grant.key)?.keeper.rejected();
  }

  #grantOf(name: string, view: IdentityView): TokenGrant | undefined {
    const grant = findTokenGrant(name, view, this.#options.sources);
    return typeof grant === 'string' ? undefined : grant;
  }

  #keeperOf(grant: TokenGrant): TokenKeeper {
    const { api, key } = grant;
    const known = this.#keepers.get(key);
    if (known !== undefined) return known.keeper;
    const keeper = new TokenKeeper({
      fetch: () => this.#fetch(grant),
      clock: this.#options.clock,
      onChange: () => this.#count(api),
      onUnused: () => {
        this.#keepers.delete(key);
        this.#keyIds.delete(key);
        this.#count(api);
      },
    });
    this.#keepers.set(key, { api, keeper });
    return keeper;
  }

  async #fetch({ api, key, spiffeId, source }: TokenGrant): Promise<Token> {
    const { clock, exchange = exchangeToken, fetchJwtSvid, log, signal } = this.#options;
    const { audience = '', url } = source;
    let failure = 'no_jwt_svid';
    try {
      const svid = await fetchJwtSvid(spiffeId, audience);
      this.#keyIds.set(key, svid.keyId);
      failure = 'unreachable';
      const token =
        url === undefined ? svid : await exchange({ ...source, url }, svid.token, clock, signal);
      this.#attempts.inc({ api, result: 'ok' });
      return token;
    } catch (error) {
      this.#attempts.inc({ api, result: error instanceof TokenRefusal ? error.result : failure });
      log.warn('Failed to get a token for an outside API', {
        name: api,
        spiffe_id: spiffeId,
        error,
      });
      throw error;
    }
  }

  #count(api: string): void {
    const counts = { valid: 0, renewal_failed: 0, missing: 0 };
    for (const one of this.#keepers.values()) {
      const { state } = one.keeper;
      if (one.api !== api || state === undefined) continue;
      if (state.token === undefined) counts.missing++;
      else counts[state.error === '' ? 'valid' : 'renewal_failed']++;
    }
    for (const [state, count] of Object.entries(counts)) this.#counts.set(count, { api, state });
  }
}
