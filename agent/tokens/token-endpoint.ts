/** Trades a JWT-SVID for an access token at an OAuth 2.0 token endpoint. */
import type { TLSSocket } from 'node:tls';
import { z } from 'zod';
import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { findRetryAfterMs } from '../../common/http/follow.ts';
import { sendHttps, type HttpsResponse } from '../../common/http/https-request.ts';
import type { TokenSource } from '../../common/spiffe/token-source.ts';
import { systemRoots } from '../../common/x509/system-roots.ts';

export interface Token {
  readonly token: string;
  readonly expiresAtMs: number;
}

/** An answer of the endpoint that holds no usable token. */
export class TokenRefusal extends SpiffeError {
  /** An error code of the RFCs, or else `http_error` or `bad_answer`. It is the label of a metric. */
  readonly result: string;
  readonly retryAfterMs: number;

  constructor(result: string, message: string, retryAfterMs = 0) {
    super('UNAVAILABLE', `the token endpoint ${message}`);
    this.result = result;
    this.retryAfterMs = retryAfterMs;
  }
}

/** Throws TokenRefusal, or the error of the connection. It follows no redirect. */
export async function exchangeToken(
  source: TokenSource & { readonly url: string },
  jwtSvid: string,
  clock: Clock,
  signal: AbortSignal,
): Promise<Token> {
  const startedMs = clock.now();
  const parameters = parametersOf(source, jwtSvid);
  const [type, body] =
    source.token_request_format === 'json'
      ? ['application/json', JSON.stringify(parameters)]
      : ['application/x-www-form-urlencoded', new URLSearchParams(parameters).toString()];
  const response = await sendHttps({
    url: new URL(source.url),
    method: 'POST',
    headers: { ...source.token_request_headers, 'content-type': type },
    body,
    ca: source.ca === undefined ? systemRoots() : [source.ca],
    verify,
    timeoutMs: 10_000,
    maxBytes: 256 * 1024,
    clock,
    signal,
  });
  return readAnswer(response, startedMs);
}

/** Returns the request of RFC 8693 §2.1, RFC 7523 §2.1, or RFC 7523 §2.2 with the type of OAuth's draft for SPIFFE. */
function parametersOf({ grant = 'token_exchange', parameters }: TokenSource, jwtSvid: string) {
  const urn = 'urn:ietf:params:oauth';
  const { field, ...defaults } = {
    token_exchange: {
      field: 'subject_token',
      grant_type: `${urn}:grant-type:token-exchange`,
      subject_token_type: `${urn}:token-type:jwt`,
    },
    jwt_bearer: { field: 'assertion', grant_type: `${urn}:grant-type:jwt-bearer` },
    client_assertion: {
      field: 'client_assertion',
      grant_type: 'client_credentials',
      client_assertion_type: `${urn}:client-assertion-type:jwt-spiffe`,
    },
  }[grant];
  return { ...defaults, ...parameters, [field]: jwtSvid };
}

/** Reads a response of RFC 6749 §5.1 or §5.2. The lifetime counts from `startedMs`, when the request left. */
export function readAnswer({ status, header, body }: HttpsResponse, startedMs: number): Token {
  const json = parseJson(body);
  if (status !== 200) {
    const { error = '', error_description: description } = errorSchema.safeParse(json).data ?? {};
    const said = withoutSecrets([status, error, description].filter(Boolean).join(', '));
    const waitMs = findRetryAfterMs(header('retry-after'), startedMs);
    throw new TokenRefusal(
      knownErrors.has(error) ? error : 'http_error',
      `answered ${said}`,
      waitMs,
    );
  }
  const { data, error } = answerSchema.safeParse(json);
  if (data !== undefined)
    return { token: data.access_token, expiresAtMs: startedMs + data.expires_in * 1000 };
  const [field] = error.issues[0]?.path ?? [];
  const problem =
    field === undefined ? 'that is not a JSON object' : `without a usable ${String(field)}`;
  throw new TokenRefusal('bad_answer', `gave an answer ${problem}`);
}

const answerSchema = z.object({
  // It goes into a header.
  access_token: z.string().regex(/^[!-~]{1,32768}$/),
  // Any other type needs more than a header, or is no access token.
  token_type: z
    .string()
    .regex(/^bearer$/i)
    .optional(),
  // Some endpoints send a string, and the RFC lets them send nothing. A token is renewed at least twice a year.
  expires_in: z.coerce
    .number()
    .positive()
    .transform((seconds) => Math.min(seconds, 365 * 86_400))
    .default(300),
});

const errorSchema = z.union([
  z.object({ error: z.string(), error_description: z.string().optional() }),
  // The form of OpenAI's and Anthropic's errors.
  z
    .object({ error: z.object({ type: z.string().optional(), message: z.string() }) })
    .transform(({ error }) => ({ error: error.type, error_description: error.message })),
]);

const knownErrors: ReadonlySet<string> = new Set([
  ...['invalid_request', 'invalid_client', 'invalid_grant', 'invalid_scope', 'invalid_target'],
  ...['unauthorized_client', 'unsupported_grant_type'],
]);

/** An endpoint may quote the request. Each part of a JWT is longer than any word or error code. */
function withoutSecrets(text: string): string {
  return text
    .replaceAll(/[^ -~]/g, '?')
    .replaceAll(/[-\w+=%]{24,}/g, '…')
    .slice(0, 300);
}

function parseJson(body: Buffer): unknown {
  try {
    // Some endpoints send null for a field that they leave out.
    return JSON.parse(body.toString(), (_, value: unknown) => value ?? undefined);
  } catch {
    // The parser's message would quote the body.
    return undefined;
  }
}

function verify({ authorized, authorizationError }: TLSSocket): void {
  if (authorized) return;
  const reason = String(authorizationError);
  throw new SpiffeError(
    'UNAVAILABLE',
    `the certificate of the token endpoint is not trusted: ${reason}`,
  );
}
