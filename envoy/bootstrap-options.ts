import { isIPv4, isIPv6 } from 'node:net';
import { z } from 'zod';
import { issueText } from '../common/config/decode.ts';
import { findNearMiss } from '../common/config/near-miss.ts';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { idPatternSchema, isIdPattern, isSpiffeId } from '../common/spiffe/id-pattern.ts';
import { parseSpiffeId, trustDomainOf } from '../common/spiffe/spiffe-id.ts';
import { apiHostFields, apiNameSchema } from './outside-api-options.ts';

/**
 * The maximum length of a Unix socket path: `sun_path` holds 108 bytes including the terminating
 * NUL.
 */
export const maxSocketPathBytes = 107;

const port = z.number().int().min(1).max(65535);
const milliseconds = z.number().int().min(0).max(86_400_000);
const ip = z.string().refine((value) => isIPv4(value) || isIPv6(value), 'must be an IP address');
const loopback = ip.refine(
  (value) => value === '::1' || value.startsWith('127.'),
  'must be a loopback address',
);
const host = z
  .string()
  .regex(
    /^(?=.{1,253}$)[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9])?$/,
    'must be a host name or an IP address',
  )
  .or(ip);
const label = z
  .string()
  .regex(/^[A-Za-z0-9._:/-]{1,200}$/, 'may hold letters, digits and . _ : / - only');

const peer = idPatternSchema();

const protocol = z.enum(['http', 'tcp']).default('http');

/** A listener that accepts mTLS from other sidecars and forwards plaintext to the application. */
const inbound = z.strictObject({
  name: label.optional(),
  address: ip.default('0.0.0.0'),
  port,
  app_address: host.default('127.0.0.1'),
  app_port: port,
  allow: z.array(peer).min(1, 'needs at least one peer'),
  protocol,
  /** Closes connections after this time, so that peers are verified again. 0 disables it. */
  max_connection_duration_ms: milliseconds.default(3_600_000),
});

/** A local plaintext listener that forwards over mTLS to another sidecar. */
const upstream = z.strictObject({
  name: label.optional(),
  address: loopback.default('127.0.0.1'),
  port,
  host,
  remote_port: port,
  expect: z.array(peer).min(1, 'needs at least one peer'),
  protocol,
  sni: host.optional(),
  /** Closes connections after this many requests (HTTP only), so that peers are verified again. */
  max_requests_per_connection: z.number().int().min(1).optional(),
  max_connection_duration_ms: milliseconds.default(3_600_000),
  /** A response header that gives the application the verified SPIFFE ID (HTTP only). */
  peer_id_header: z
    .string()
    .regex(/^[a-z0-9-]{1,64}$/, 'must be a header name in lower case')
    .optional(),
});

/** A local plaintext listener that forwards over TLS to one outside API, and adds the agent's token of that name. */
const api = z.strictObject({ name: apiNameSchema, port, ...apiHostFields });

const fields = z.strictObject({
  node_id: label,
  node_cluster: label.default('sigil'),
  socket_path: z
    .string()
    .regex(/^\/[^\0\n]*$/, 'must be an absolute path')
    .refine((value) => Buffer.byteLength(value) <= maxSocketPathBytes, {
      error: `must have at most ${maxSocketPathBytes} bytes, the limit of a Unix socket`,
    })
    .default('/tmp/spire-agent/public/api.sock'),
  sds_cluster: label.default('sigil_agent'),
  /** SPIRE's agent supports only GRPC. */
  api_type: z.enum(['GRPC', 'DELTA_GRPC']).default('GRPC'),
  svid_name: z
    .string()
    .refine((value) => isSvidName(value), 'must be an alias such as "default" or a SPIFFE ID')
    .default('default'),
  bundle_name: z
    .string()
    .refine(
      (value) => isBundleName(value),
      'must be an alias such as "ROOTCA" or "ALL", or a trust domain ID',
    )
    .default('ROOTCA'),
  /** 0 keeps the sidecar's ports closed until it has an identity. */
  initial_fetch_timeout_ms: milliseconds.default(0),
  admin_address: loopback.default('127.0.0.1'),
  /** 0 disables the admin interface. */
  admin_port: z.number().int().min(0).max(65535).default(9901),
  /** The connection limit across all listeners. */
  max_connections: z.number().int().min(1).max(1_000_000).default(50_000),
  inbound: z.array(inbound).default([]),
  upstreams: z.array(upstream).default([]),
  apis: z.array(api).default([]),
});

/** The options of `renderBootstrap`, which the flags of `sigil-agent envoy bootstrap` also set. */
export const bootstrapOptions = fields.check((context) => {
  for (const [path, message] of crossFieldProblems(context.value)) {
    context.issues.push({ code: 'custom', path, message, input: context.value });
  }
});

/** The options as a caller writes them; those with defaults are optional. */
export type BootstrapInput = z.input<typeof bootstrapOptions>;
/** The options with all defaults applied. */
export type BootstrapOptions = z.output<typeof fields>;
export type InboundOptions = BootstrapOptions['inbound'][number];
export type UpstreamOptions = BootstrapOptions['upstreams'][number];

/**
 * Validates options and applies the defaults. Throws CONFIG_INVALID listing every invalid field.
 */
export function parseBootstrapOptions(input: unknown): BootstrapOptions {
  const parsed = bootstrapOptions.safeParse(input);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.flatMap((issue) =>
    issue.code === 'unrecognized_keys'
      ? issue.keys.map((key) => unknownKeyText(issue.path, key))
      : `${fieldName(issue.path)}: ${problemText(issue)}`,
  );
  throw new SpiffeError('CONFIG_INVALID', `envoy bootstrap options: ${problems.join('; ')}`);
}

function unknownKeyText(path: readonly PropertyKey[], key: string): string {
  const { shape } = { inbound, upstreams: upstream, apis: api }[String(path[0])] ?? fields;
  const suggestion = findNearMiss(key, Object.keys(shape));
  const hint = suggestion === undefined ? '' : `, did you mean ${JSON.stringify(suggestion)}?`;
  return `${fieldName([...path, key])}: unknown key${hint}`;
}

function problemText(issue: z.core.$ZodIssue): string {
  if (/^invalid input: .*received undefined$/i.test(issue.message)) return 'is required';
  // Prefer the schema's own message where it has one.
  return /^Too (small|big)/.test(issue.message) ? issueText(issue) : lowerFirst(issue.message);
}

/** Returns true if a secret name refers to a certificate: an alias, or a SPIFFE ID with a path. */
export function isSvidName(name: string): boolean {
  if (name.startsWith('spiffe://')) return isSpiffeId(name, true);
  return name !== '' && !bundleAliases.has(name);
}

/** Returns true if a secret name refers to a bundle: an alias, or a trust domain ID. */
export function isBundleName(name: string): boolean {
  if (name.startsWith('spiffe://')) return isSpiffeId(name, false);
  return name !== '' && name !== 'default';
}

/** SPIRE's default bundle aliases. */
const bundleAliases: ReadonlySet<string> = new Set(['ROOTCA', 'ALL']);

type Problem = readonly [path: (string | number)[], message: string];

function crossFieldProblems(value: BootstrapOptions): Problem[] {
  const problems: Problem[] = [];
  if (value.inbound.length + value.upstreams.length + value.apis.length === 0) {
    problems.push([['inbound'], 'needs at least one inbound listener or one upstream']);
  }
  if (value.svid_name === value.bundle_name) {
    problems.push([['bundle_name'], 'must differ from svid_name: Envoy would verify nobody']);
  }
  if (value.bundle_name !== 'ALL' && trustDomainsOf(value).size > 1) {
    problems.push([['bundle_name'], 'must be "ALL" when peers are of several trust domains']);
  }
  value.upstreams.forEach((one, index) => {
    if (one.protocol === 'http') return;
    for (const key of ['peer_id_header', 'max_requests_per_connection'] as const) {
      if (one[key] !== undefined)
        problems.push([['upstreams', index, key], 'needs protocol "http"']);
    }
  });
  return [...problems, ...repeated(value)];
}

/** Returns the trust domains of all peers, plus the sidecar's own if `svid_name` is a SPIFFE ID. */
function trustDomainsOf(value: BootstrapOptions): Set<string> {
  const ids = [
    ...value.inbound.flatMap((one) => one.allow),
    ...value.upstreams.flatMap((one) => one.expect),
    ...(value.svid_name.startsWith('spiffe://') ? [value.svid_name] : []),
  ];
  return new Set(
    ids.filter(isIdPattern).map((id) => trustDomainOf(parseSpiffeId(id.replace(/\/\*$/, '')))),
  );
}

function repeated(value: BootstrapOptions): Problem[] {
  const problems: Problem[] = [];
  const ports = new Set(value.admin_port === 0 ? [] : [value.admin_port]);
  const names = new Set<string>();
  for (const kind of ['inbound', 'upstreams', 'apis'] as const) {
    value[kind].forEach((one, index) => {
      if (ports.has(one.port)) problems.push([[kind, index, 'port'], `repeats port ${one.port}`]);
      ports.add(one.port);
      if (one.name === undefined) return;
      if (names.has(one.name)) problems.push([[kind, index, 'name'], `repeats "${one.name}"`]);
      names.add(one.name);
    });
  }
  return problems;
}

function fieldName(path: readonly PropertyKey[]): string {
  const name = path
    .map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`))
    .join('');
  return name === '' ? 'options' : name.replace(/^\./, '');
}

function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}
