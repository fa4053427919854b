import { z } from 'zod';
import {
  durationSchema,
  hostSchema,
  portSchema,
  rawBlock,
  refused,
} from '../common/config/schema.ts';
import { tlsConfigSchema } from '../common/config/tls-config.ts';
import { healthChecksSchema } from '../common/http/health.ts';
import { defaultLimits } from '../common/rpc/limits.ts';
import { telemetrySchema } from '../common/telemetry/telemetry-schema.ts';
import { tokenPepperSchema } from './enrollment/tokens/pepper-config.ts';
import { federationBlockSchema } from './federation/federation-config.ts';
import { fleetBlockSchema } from './fleet/fleet-config.ts';
import { registrationBlockSchema } from './registrar/registrar-config.ts';
import { stateSecretSchema } from './state/state-config.ts';

function positiveDuration() {
  return durationSchema().refine((ms) => ms > 0, 'must be longer than 0');
}

const caSubjectSchema = z.strictObject({
  country: z.array(z.string()).default([]),
  organization: z.array(z.string()).default([]),
  common_name: z.string().default(''),
});

const ratelimitSchema = z.strictObject({
  attestation: z.boolean().default(true),
  signing: z.boolean().default(true),
});

/** Sigil only: enrollment profiles, see docs/enrollment.md. */
const enrollmentSchema = z.strictObject({
  production: z.boolean().default(false),
  api_audiences: z.array(z.string().min(1)).default([]),
  allow_join_tokens: z.boolean().default(false),
  drift_interval: durationSchema().default(600_000),
  refusals_per_second: z.int().min(0).max(10_000).default(10),
});

const goOnly = 'Go profiling does not apply to Sigil';
const windowsOnly = 'named pipes exist on Windows only';

const limit = (value: number) => z.int().positive().default(value);

/** Sigil only: per-peer limits on the TCP port, across all methods. */
const portLimitsSchema = z.strictObject({
  connections_per_spiffe_id: limit(defaultLimits.maxConnectionsPerSpiffeId),
  calls_per_spiffe_id: limit(defaultLimits.maxCallsPerSpiffeId),
  unread_bytes_per_spiffe_id: limit(defaultLimits.maxUnreadBytesPerSpiffeId),
  handshakes_per_second: limit(defaultLimits.handshakesPerSecond),
  handshakes_burst: limit(defaultLimits.handshakesBurst),
});

const experimentalSchema = z.strictObject({
  cache_reload_interval: positiveDuration().default(5_000),
  full_cache_reload_interval: durationSchema().optional(),
  events_based_cache: z.boolean().optional(),
  prune_events_older_than: positiveDuration().default(43_200_000),
  event_timeout: durationSchema().optional(),
  sql_transaction_timeout: durationSchema().optional(),
  agent_spiffe_id_as_selector: z.boolean().default(false),
  socket_transport: z.enum(['grpc-js', 'own']).optional(),
  port_transport: z.enum(['grpc-js', 'own']).optional(),
  port_limits: portLimitsSchema.prefault({}),
  auth_opa_policy_engine: refused(
    rawBlock(),
    'who may call what is a fixed table, see docs/architecture.md',
  ),
  require_pq_kem: z.boolean().default(false),
  enable_wit_svids: refused(z.boolean(), 'WIT-SVIDs are not served'),
  default_wit_svid_ttl: durationSchema().optional(),
  wit_key_type: z.string().optional(),
  wit_issuer: z.string().optional(),
  feature_flags: refused(z.array(z.string()), 'no feature flag is known'),
  named_pipe_name: refused(z.string(), windowsOnly),
});

/** The `server` block as written, before flags and cross-key rules are applied. */
export const serverBlockSchema = z.strictObject({
  trust_domain: z.string().optional(),
  data_dir: z.string().optional(),
  bind_address: hostSchema().default('0.0.0.0'),
  bind_port: portSchema().default(8081),
  socket_path: z.string().min(1).default('/tmp/spire-server/private/api.sock'),
  console_socket_path: z.string().min(1).optional(),
  admin_ids: z.array(z.string()).default([]),
  agent_ttl: positiveDuration().optional(),
  single_use_agent_ttl: positiveDuration().optional(),
  refuse_agent_callers: z.boolean().default(false),
  certificate_backdate: positiveDuration().default(10_000),
  default_x509_svid_ttl: positiveDuration().default(3_600_000),
  default_jwt_svid_ttl: positiveDuration().default(300_000),
  ca_ttl: positiveDuration().default(86_400_000),
  ca_key_type: z.string().default('ec-p256'),
  jwt_key_type: z.string().optional(),
  ca_subject: caSubjectSchema.optional(),
  jwt_issuer: z.string().optional(),
  disable_jwt_svids: z.boolean().default(false),
  log_level: z.string().optional(),
  log_format: z.string().optional(),
  log_file: z.string().optional(),
  log_file_rotation: rawBlock().optional(),
  tls_config: tlsConfigSchema().optional(),
  log_source_location: z.boolean().optional(),
  audit_log_enabled: z.boolean().default(false),
  ratelimit: ratelimitSchema.prefault({}),
  proxy_protocol_trusted_cidrs: refused(
    z.array(z.string()),
    'the PROXY protocol is not read; rate limits see the address of the connection',
  ),
  datastore_outage_limit: durationSchema()
    .refine((ms) => ms >= 0, 'must not be negative')
    .optional(),
  prune_attested_nodes_expired_for: positiveDuration().optional(),
  prune_attested_nodes_batch_size: z.int().min(1).max(10_000).default(1000),
  prune_tofu_nodes: z.boolean().default(false),
  max_attested_node_info_staleness: durationSchema().optional(),
  profiling_enabled: refused(z.boolean(), goOnly),
  profiling_port: z.int().nonnegative().optional(),
  profiling_freq: z.int().nonnegative().optional(),
  profiling_names: z.array(z.string()).optional(),
  federation: federationBlockSchema.prefault({}),
  enrollment: enrollmentSchema.prefault({}),
  token_pepper: tokenPepperSchema.optional(),
  spire_join_token_ids: z.boolean().default(false),
  fleet: fleetBlockSchema.optional(),
  registration: registrationBlockSchema.prefault({}),
  state_secret: stateSecretSchema.optional(),
  replace_published_root: z.boolean().default(false),
  experimental: experimentalSchema.prefault({}),
});

export type ServerBlock = z.output<typeof serverBlockSchema>;

export const serverFileSchema = z.strictObject({
  server: serverBlockSchema.prefault({}),
  /** Decoded separately, in file order. */
  plugins: rawBlock().optional(),
  telemetry: telemetrySchema('spire_server').prefault({}),
  health_checks: healthChecksSchema().prefault({}),
});

export type ServerFile = z.output<typeof serverFileSchema>;
export type TelemetryConfig = ServerFile['telemetry'];
export type HealthChecksConfig = ServerFile['health_checks'];
