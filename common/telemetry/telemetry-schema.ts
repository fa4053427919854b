import { z } from 'zod';
import { hostSchema, portSchema, rawBlock, refused, writtenAs } from '../config/schema.ts';
import { messageOf } from '../errors/spiffe-error.ts';
import { parseSpiffeId } from '../spiffe/spiffe-id.ts';
import { bareHost, hostAndPort } from '../text/host-port.ts';

/** The settings from SPIRE's `telemetry` block. */
export type TelemetryConfig = z.output<ReturnType<typeof telemetrySchema>>;

/**
 * Returns the schema of SPIRE's `telemetry` block. It is separate from the listener because a
 * schema is always loaded. `defaultPrefix` applies unless `MetricPrefix` is set.
 */
export function telemetrySchema(defaultPrefix: string) {
  return z.strictObject({
    Prometheus: prometheusSchema().optional(),
    DogStatsd: z.array(statsdSchema()).default([]),
    Statsd: z.array(statsdSchema()).default([]),
    M3: refused(z.array(rawBlock()), m3Reason),
    /**
     * In SPIRE, keeps metrics in memory to dump them on SIGUSR1. Sigil accepts the block and
     * ignores it.
     */
    InMem: z.strictObject({}).optional(),
    MetricPrefix: z.string().min(1).default(defaultPrefix),
    EnableTrustDomainLabel: z.boolean().default(false),
    EnableHostnameLabel: z.boolean().default(true),
    /** Dotted prefixes such as `spire_agent.rpc`. If two match, the longer wins. */
    AllowedPrefixes: z.array(z.string()).default([]),
    BlockedPrefixes: z.array(z.string()).default([]),
    AllowedLabels: z.array(z.string()).default([]),
    BlockedLabels: z.array(z.string()).default([]),
  });
}

/** Parses `host:port`, with an IPv6 address in brackets. */
const addressSchema = () =>
  z.string().transform((text, context) => {
    const [, host = '', digits = ''] = /^(.*):(\d{1,5})$/.exec(text) ?? [];
    const port = Number(digits);
    if (host !== '' && port > 0 && port < 65_536) {
      return { host: bareHost(host), port };
    }
    context.addIssue({ code: 'custom', message: 'must be a host and a port, "localhost:8125"' });
    return z.NEVER;
  });

const statsdSchema = () =>
  z.strictObject({
    address: writtenAs(addressSchema(), ({ host, port }) => hostAndPort(host, port)),
  });

const prometheusSchema = () =>
  z.strictObject({
    host: hostSchema().default('localhost'),
    port: portSchema(),
    tls: prometheusTlsSchema().optional(),
  });

const prometheusTlsSchema = () =>
  z
    .strictObject({
      cert_file: z.string().default(''),
      key_file: z.string().default(''),
      client_ca_file: z.string().default(''),
      use_spire_svid: z.boolean().default(false),
      authorized_spiffe_ids: z.array(z.string().superRefine(checkSpiffeId)).default([]),
    })
    .refine(
      (tls) => [tls.cert_file, tls.key_file].every((path) => (path === '') === tls.use_spire_svid),
      'needs either use_spire_svid, or both cert_file and key_file',
    )
    .refine(
      (tls) => tls.client_ca_file === '' || tls.authorized_spiffe_ids.length === 0,
      'takes only one of client_ca_file and authorized_spiffe_ids',
    );

function checkSpiffeId(text: string, context: z.RefinementCtx): void {
  try {
    parseSpiffeId(text);
  } catch (error) {
    context.addIssue({ code: 'custom', message: messageOf(error) });
  }
}

const m3Reason =
  'no maintained library implements the M3 protocol; let the M3 coordinator scrape Prometheus';
