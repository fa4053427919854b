import { z } from 'zod';
import { durationSchema } from '../common/config/schema.ts';
import { tokenSourceSchema } from '../common/spiffe/token-source.ts';

/**
 * The form of a validation context: roots per trust domain (the SPIFFE validator), or one flat
 * list.
 */
export type Flavour = 'spiffe' | 'rootca';

const flavour = z.enum(['spiffe', 'rootca']);
const nonNegative = z.int().nonnegative();
const positive = z.int().min(1);
const durationMs = durationSchema().refine((ms) => ms >= 0, 'must not be negative');

/** The target of an alias: a bundle, a hint or a SPIFFE ID. */
const alias = () =>
  z.union([
    z.strictObject({ bundle: z.string().min(1), flavour: flavour.optional() }),
    z.strictObject({ hint: z.string().min(1) }),
    z.strictObject({ spiffe_id: z.string().startsWith('spiffe://') }),
  ]);

/**
 * An alias target. `bundle` is `own`, `all` or a trust domain name; `flavour` overrides Envoy's.
 */
export type Alias = z.output<ReturnType<typeof alias>>;

const limits = () =>
  z.strictObject({
    streams_per_connection: limit(1024),
    streams_per_process: limit(2048),
    streams_total: limit(20_000),
    /**
     * Envoy opens all its streams at once, one per secret. The bursts admit the largest Envoy, and
     * the rates stop a reconnect loop. SPIRE's `stream_secrets` and `fetch_secrets` set rate and
     * burst to one number; 0 disables the limit.
     */
    stream_opens_per_second: count(500),
    stream_opens_burst: count(4096),
    fetches_per_second: count(50),
    fetches_burst: count(100),
    opens_per_connection_per_second: count(1024),
    requests_per_second: count(20),
    requests_burst: count(100),
    names_per_stream: limit(256),
    name_bytes: limit(2048),
    waiting_names: limit(512),
    outstanding_bytes: limit(4 * 1024 * 1024),
  });

const fields = () =>
  z.strictObject({
    default_svid_name: z.string().default('default'),
    default_bundle_name: z.string().default('ROOTCA'),
    default_all_bundles_name: z.string().default('ALL'),
    disable_spiffe_cert_validation: z.boolean().default(false),
    aliases: z.record(z.string(), alias()).default({}),
    tokens: z
      .record(
        z
          .string()
          .regex(/^[-a-z\d]{1,40}$/, 'must be up to 40 lower-case letters, digits and dashes'),
        tokenSourceSchema(),
      )
      .default({}),
    unknown_name_policy: z.enum(['hold', 'reject']).default('hold'),
    default_identity_order: z.enum(['spire', 'hint-first']).default('spire'),
    default_identity_hint: z.string().default(''),
    close_on_lost: z.boolean().default(false),
    enable_delta: z.boolean().default(true),
    legacy_empty_list: z.boolean().default(false),
    sotw_full_state: z.boolean().default(false),
    coalesce: duration('20ms'),
    certificate_delay: duration('300ms'),
    ack_wait: duration('5s'),
    stall_after: duration('30s'),
    send_timeout: duration('30s'),
    /**
     * Unset by default, so Envoy waits as it does with `api_type: GRPC`. After a removal, Envoy
     * would open its port and reset every connection.
     */
    delta_pending_grace: durationMs.optional(),
    fetch_wait: duration('30s'),
    limits: limits().prefault({}),
  });

/**
 * The `sds` section. SPIRE's four keys keep their names and defaults, and an empty name disables
 * that alias. Durations are parsed to milliseconds. A name that would refer to both a certificate
 * and a bundle is rejected, because Envoy stops verifying peers if it gets a certificate in place
 * of roots.
 */
export const sdsConfigSchema = () =>
  fields().superRefine((config, context) => {
    for (const { path, message } of aliasErrors(config)) {
      context.addIssue({ code: 'custom', path: [...path], message });
    }
  });

export type SdsConfig = z.output<ReturnType<typeof sdsConfigSchema>>;

/** Applies SPIRE's `experimental.ratelimit` keys: one number is rate and burst, 0 means no limit. */
export function withSpireRateLimits(
  config: SdsConfig,
  rates: { readonly stream_secrets?: number; readonly fetch_secrets?: number },
): SdsConfig {
  const { stream_secrets: streams, fetch_secrets: fetches } = rates;
  return {
    ...config,
    limits: {
      ...config.limits,
      ...(streams === undefined
        ? {}
        : { stream_opens_per_second: streams, stream_opens_burst: streams }),
      ...(fetches === undefined ? {} : { fetches_per_second: fetches, fetches_burst: fetches }),
    },
  };
}

interface ConfigIssue {
  readonly path: readonly string[];
  readonly message: string;
}

type NameKind = 'certificate' | 'bundle';

function aliasErrors(config: z.output<ReturnType<typeof fields>>): readonly ConfigIssue[] {
  const names: readonly (readonly [readonly string[], string, NameKind])[] = [
    [['default_svid_name'], config.default_svid_name, 'certificate'],
    [['default_bundle_name'], config.default_bundle_name, 'bundle'],
    [['default_all_bundles_name'], config.default_all_bundles_name, 'bundle'],
    ...Object.entries(config.aliases).map(
      ([name, target]) =>
        [['aliases', name], name, 'bundle' in target ? 'bundle' : 'certificate'] as const,
    ),
  ];
  return names.flatMap(([path, name, kind], at) => {
    const message =
      shapeError(name, kind, path[0] === 'aliases') ??
      clashError(names.slice(0, at), name, kind, path);
    return message === undefined ? [] : [{ path, message }];
  });
}

function shapeError(name: string, kind: NameKind, extra: boolean): string | undefined {
  const quoted = JSON.stringify(name);
  if (name === '') return extra ? 'an alias needs a name' : undefined;
  if (name === '*') return 'the name "*" always means everything';
  if (name.startsWith('hint:')) return `the name ${quoted} is taken: "hint:" selects by hint`;
  if (!name.startsWith('spiffe://')) return undefined;
  const isTrustDomain = !name.slice('spiffe://'.length).includes('/');
  if (isTrustDomain === (kind === 'bundle')) return undefined;
  return `the name ${quoted} cannot stand for a ${kind}: a ${isTrustDomain ? 'trust domain ID names a bundle' : 'SPIFFE ID names a certificate'}`;
}

function clashError(
  earlier: readonly (readonly [readonly string[], string, NameKind])[],
  name: string,
  kind: NameKind,
  path: readonly string[],
): string | undefined {
  if (name === '') return undefined;
  const other = earlier.find(([, taken]) => taken === name);
  if (other === undefined) return undefined;
  const quoted = JSON.stringify(name);
  if (other[2] !== kind) {
    return `${quoted} would name a certificate and a bundle (${other[0].join('.')}); Envoy stops verifying peers when it finds a certificate in a bundle's place`;
  }
  // SPIRE 1.15 only warns when the default bundle shadows the all-bundles name, and guides rely on
  // that.
  return path[0] === 'aliases'
    ? `${quoted} is already the name of ${other[0].join('.')}`
    : undefined;
}

/** A limit that must be positive, because 0 would reject everything instead of disabling it. */
function limit(fallback: number) {
  return positive.default(fallback);
}

function count(fallback: number) {
  return nonNegative.default(fallback);
}

/** Parses a Go duration such as "300ms" to milliseconds. */
function duration(fallback: string) {
  return durationMs.prefault(fallback);
}
