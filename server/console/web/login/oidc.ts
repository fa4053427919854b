import * as client from 'openid-client';
import { systemClock } from '../../../../common/clock/clock.ts';
import { messageOf, SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import { sendHttps } from '../../../../common/http/https-request.ts';
import type { Secret } from '../../../../common/secret/secret.ts';
import { systemAndNodeRoots } from '../../../../common/x509/system-roots.ts';
import { html } from '../html.ts';
import { hourMs, seesAll, type Login } from './login.ts';

interface OidcSettings {
  readonly url: URL;
  readonly issuer: URL;
  readonly clientId: string;
  readonly clientSecret: Secret<string> | undefined;
  readonly scope: string;
  /** `CLAIM=VALUE`; the ID token must have one of them. */
  readonly allow: readonly string[];
}

/** OpenID Connect's code flow with PKCE. The provider's tokens are dropped once the ID token is read. */
export function oidcLogin({
  url,
  issuer,
  clientId,
  clientSecret,
  scope,
  allow,
}: OidcSettings): Login {
  const redirect = new URL('/login', url).href;
  const execute = [client.enableNonRepudiationChecks];
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- the flag takes http on loopback only
  if (issuer.protocol === 'http:') execute.push(client.allowInsecureRequests);
  const authentication = clientSecret
    ? client.ClientSecretBasic(clientSecret.reveal())
    : client.None();
  let known: client.Configuration | undefined;
  const provider = async () =>
    (known ??= await client
      .discovery(issuer, clientId, {}, authentication, {
        execute,
        timeout: 10,
        ...(issuer.protocol === 'https:' && { [client.customFetch]: fetchOutward }),
      })
      .catch(refuse));
  return {
    prompt: (next) =>
      html`<a class="button" href="/login/begin?${new URLSearchParams({ next }).toString()}"
        >Continue with ${issuer.host}</a
      >`,
    async begin() {
      const [verifier, state, nonce] = [
        client.randomPKCECodeVerifier(),
        client.randomState(),
        client.randomNonce(),
      ];
      const challenge = {
        code_challenge: await client.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
      };
      const { href } = client.buildAuthorizationUrl(await provider(), {
        redirect_uri: redirect,
        scope,
        state,
        nonce,
        ...challenge,
      });
      return { url: href, memo: [verifier, state, nonce].join('.') };
    },
    async finish({ query, memo }) {
      const [pkceCodeVerifier, expectedState, expectedNonce] = memo.split('.');
      if (!pkceCodeVerifier || !expectedState || !expectedNonce)
        throw new SpiffeError(
          'UNAUTHENTICATED',
          'this login took too long, or began in another browser',
        );
      const back = new URL(`?${query.toString()}`, redirect);
      const tokens = await client
        .authorizationCodeGrant(await provider(), back, {
          pkceCodeVerifier,
          expectedState,
          expectedNonce,
        })
        .catch(refuse);
      const claims: Record<string, unknown> = { ...tokens.claims() };
      // Many providers let users enter any email address, so only a verified one counts.
      if (claims['email_verified'] !== true) delete claims['email'];
      const name = String(claims['email'] ?? claims['sub']);
      const held = Object.entries(claims).flatMap(([claim, value]) =>
        [value].flat().map((one) => `${claim}=${String(one)}`),
      );
      if (!allow.some((rule) => held.includes(rule)))
        throw new SpiffeError(
          'PERMISSION_DENIED',
          `the account ${name} has none of the claims that this console allows`,
        );
      return { viewer: seesAll(name), lifetimeMs: hourMs };
    },
  };
}

/** Replaces `fetch`, which knows neither the proxy nor the host's CAs. */
const fetchOutward: client.CustomFetch = async (url, { method, headers, body, signal }) => {
  const response = await sendHttps({
    url: new URL(url),
    method: method as 'GET' | 'POST',
    headers,
    ...(body instanceof URLSearchParams && { body: body.toString() }),
    ca: systemAndNodeRoots(),
    verify({ authorized, authorizationError }) {
      if (!authorized)
        throw new SpiffeError(
          'UNAVAILABLE',
          `its certificate is not trusted: ${String(authorizationError)}`,
        );
    },
    timeoutMs: 10_000,
    maxBytes: 2 ** 20,
    clock: systemClock,
    signal: signal ?? new AbortController().signal,
  });
  return new Response(String(response.body) || null, {
    status: response.status,
    headers: { 'content-type': response.header('content-type') ?? '' },
  });
};

/** Throws UNAUTHENTICATED without attaching the cause, which may contain tokens. */
function refuse(thrown: unknown): never {
  // The library wraps the errors of `fetchOutward`.
  const error =
    thrown instanceof Error && thrown.cause instanceof SpiffeError ? thrown.cause : thrown;
  const code =
    error instanceof client.ResponseBodyError || error instanceof client.AuthorizationResponseError
      ? ` (${error.error})`
      : '';
  throw new SpiffeError(
    'UNAUTHENTICATED',
    `the login at the provider failed: ${messageOf(error)}${code}`,
  );
}
