import { z } from 'zod';
import { idPatternSchema } from './id-pattern.ts';

/** Where an outside API is. */
export const destinationFields = () => ({
  host: z
    .string()
    .regex(
      /^(?=.{1,253}$)([-a-z\d]+\.)*[a-z][-a-z\d]*$/,
      'must be a DNS name in lower case, without scheme or port',
    ),
  remote_port: z.int().min(1).max(65_535).default(443),
});

export function authorityOf({
  host,
  remote_port: port = 443,
}: {
  host: string;
  remote_port?: number | undefined;
}): string {
  return port === 443 ? host : `${host}:${port}`;
}

/** The gRPC metadata that an Envoy sends to the agent. An agent before 0.5 ignores it. */
export const tokenMetadata = {
  /** On an SDS stream: the authority to which Envoy will send the token. */
  destination: 'sigil-destination',
  /** On a report of a 401: the token's SDS name. */
  name: 'sigil-token-name',
} as const;

/** They frame the request, or would put a secret into the configuration. */
export const reservedHeaders = [
  ...['authorization', 'connection', 'content-length', 'content-type'],
  ...['host', 'transfer-encoding', 'upgrade'],
];

export const headersSchema = () =>
  z
    .record(z.string(), z.string().regex(/^[ -~]{1,256}$/, 'must be 1 to 256 ASCII characters'))
    .refine(
      (headers) =>
        Object.keys(headers).every(
          (name) => /^[-a-z\d]{1,64}$/.test(name) && !reservedHeaders.includes(name),
        ),
      `must have header names in lower case, other than ${reservedHeaders.join(', ')}`,
    );

/** Says who may have the token for an outside API, and how the agent gets it. The agent's `sds.tokens` and `mesh.apis` share these keys. */
export const tokenSourceFields = () => ({
  spiffe_ids: z.array(idPatternSchema()).min(1),
  audience: z.string().min(1).optional(),
  url: z
    .string()
    .refine(isEndpoint, 'must be an https:// URL without user, password or fragment')
    .optional(),
  grant: z.enum(['token_exchange', 'jwt_bearer', 'client_assertion']).optional(),
  parameters: z.record(z.string(), z.string()).optional(),
  token_request_format: z.enum(['form', 'json']).optional(),
  token_request_headers: headersSchema().optional(),
  ca: z.string().includes('-----BEGIN CERTIFICATE-----', 'must be certificates in PEM').optional(),
});

type Fields = z.output<z.ZodObject<ReturnType<typeof tokenSourceFields>>>;

/** An item of `sds.tokens`. `key_file` is a path in Envoy's file system, so the agent never sees a static key. */
export const tokenSourceSchema = () =>
  z
    .strictObject({
      ...tokenSourceFields(),
      host: destinationFields().host.optional(),
      remote_port: destinationFields().remote_port.unwrap().optional(),
      key_file: z.string().startsWith('/').optional(),
    })
    .superRefine(checkTokenSource('key_file'));

export type TokenSource = z.output<ReturnType<typeof tokenSourceSchema>>;

/** Returns the check that a source is either a token or, by the key `staticKey`, a static key. */
export function checkTokenSource<Key extends string>(staticKey: Key) {
  return (source: Fields & Partial<Record<Key, unknown>>, context: z.RefinementCtx): void => {
    const refuse = (key: string, message: string) =>
      context.addIssue({ code: 'custom', path: [key], message });
    const isStatic = source[staticKey] !== undefined;
    if (!isStatic && source.audience === undefined)
      refuse('audience', `is required, unless ${staticKey} names a static key`);
    for (const key of ['audience', 'url'] as const)
      if (isStatic && source[key] !== undefined) refuse(key, `excludes ${staticKey}`);
    for (const key of [
      'grant',
      'parameters',
      'token_request_format',
      'token_request_headers',
    ] as const)
      if (source.url === undefined && Object.keys(source[key] ?? {}).length > 0)
        refuse(key, 'needs url');
    // The configuration is not kept secret, and an endpoint's error may quote a parameter into the log.
    for (const name of ['client_secret', 'password'])
      if (source.parameters?.[name] !== undefined)
        refuse(
          'parameters',
          `must not hold ${name}: they are not secret, and the JWT-SVID is the credential`,
        );
  };
}

function isEndpoint(text: string): boolean {
  const url = URL.parse(text);
  return url?.protocol === 'https:' && url.username + url.password + url.hash === '';
}
