import { z } from 'zod';
import { durationSchema, rawBlock, refused } from '../common/config/schema.ts';
import { tlsConfigSchema } from '../common/config/tls-config.ts';
import { healthChecksSchema } from '../common/http/health.ts';
import { defaultLimits } from '../common/rpc/limits.ts';
import { telemetrySchema } from '../common/telemetry/telemetry-schema.ts';
import { sdsConfigSchema } from '../sds/config.ts';
import { brokerConfig } from './config-broker.ts';

// Keys of the same type share a schema, because each zod call creates one and slows the start.
const text = z.string().optional();
const flag = z.boolean().optional();
const texts = z.array(z.string()).default([]);
const whole = z.int().nonnegative();
const count = whole.default(0);
const rate = whole.optional();
const positive = z.int().positive();

const ratelimitSchema = () =>
  z.strictObject({
    fetch_x509_svid: rate,
    fetch_jwt_svid: rate,
    fetch_x509_bundles: rate,
    fetch_jwt_bundles: rate,
    fetch_wit_svid: rate,
    fetch_wit_bundles: rate,
    stream_secrets: rate,
    fetch_secrets: rate,
  });

const limit = (value: number) => positive.default(value);

/** Limits on connections and calls to the agent's sockets, for all methods. SPIRE has no such keys. */
const socketLimitsSchema = () =>
  z.strictObject({
    connections: limit(defaultLimits.maxConnections),
    connections_per_uid: limit(defaultLimits.maxConnectionsPerUid),
    connections_per_container: limit(defaultLimits.maxConnectionsPerContainer),
    connections_per_process: limit(defaultLimits.maxConnectionsPerProcess),
    calls_per_uid: limit(defaultLimits.maxCallsPerUid),
    calls_per_container: limit(defaultLimits.maxCallsPerContainer),
    calls_per_process: limit(defaultLimits.maxCallsPerProcess),
  });

const experimentalSchema = () =>
  z.strictObject({
    sync_interval: durationSchema().optional(),
    jwt_svid_cache_hit_timeout: durationSchema().optional(),
    use_sync_authorized_entries: z.boolean().default(true),
    /** Accepted for older files; it has no effect. */
    socket_transport: z.enum(['grpc-js', 'own']).optional(),
    socket_limits: socketLimitsSchema().prefault({}),
    require_pq_kem: z.boolean().default(false),
    enable_wit_svids: refused(z.boolean(), 'WIT-SVIDs are not served'),
    wit_svid_cache_max_size: whole.optional(),
    named_pipe_name: refused(z.string(), 'named pipes exist on Windows only'),
    admin_named_pipe_name: refused(z.string(), 'named pipes exist on Windows only'),
    feature_flags: refused(z.array(z.string()), 'no feature flag is known'),
    ratelimit: ratelimitSchema().prefault({}),
    broker: brokerConfig().optional(),
  });

const agentTelemetrySchema = () =>
  telemetrySchema('spire_agent').extend({
    /**
     * Also exports metrics under SPIRE's names, so that SPIRE dashboards keep working. SPIRE has no
     * such key.
     */
    SpireMetricNames: z.boolean().default(true),
  });

/** The `agent` block as written, before flags and cross-key rules are applied. */
const agentBlockSchema = () =>
  z.strictObject({
    data_dir: text,
    trust_domain: text,
    server_address: text,
    server_port: z.int().min(0).max(65_535).optional(),
    socket_path: text,
    admin_socket_path: text,
    disable_workload_api: flag,
    disable_sds_api: flag,
    serve_mesh: flag,
    insecure_bootstrap: flag,
    trust_bundle_path: text,
    trust_bundle_url: text,
    trust_bundle_unix_socket: text,
    trust_bundle_spiffe_workload_api: text,
    trust_bundle_format: text,
    rebootstrap_mode: text,
    rebootstrap_delay: text,
    join_token: text,
    join_token_file: text,
    log_level: text,
    log_format: text,
    log_file: text,
    log_file_rotation: rawBlock().optional(),
    tls_config: tlsConfigSchema().optional(),
    log_source_location: flag,
    log_selectors: texts,
    workload_x509_svid_key_type: z.string().default('ec-p256'),
    availability_target: durationSchema().optional(),
    x509_svid_cache_max_size: count,
    jwt_svid_cache_max_size: count,
    allow_unauthenticated_verifiers: flag,
    allowed_foreign_jwt_claims: texts,
    authorized_delegates: texts,
    profiling_enabled: z.boolean().default(false),
    profiling_port: count,
    profiling_freq: count,
    profiling_names: texts,
    sds: sdsConfigSchema().prefault({}),
    experimental: experimentalSchema().prefault({}),
  });

export type AgentBlock = z.output<ReturnType<typeof agentBlockSchema>>;

/** Builds the schema on each use, because keeping it and its parts would cost a megabyte. */
export const agentFileSchema = () =>
  z.strictObject({
    agent: agentBlockSchema().prefault({}),
    /** Decoded separately, in file order. */
    plugins: rawBlock().optional(),
    telemetry: agentTelemetrySchema().prefault({}),
    health_checks: healthChecksSchema().prefault({}),
  });

export type AgentFile = z.output<ReturnType<typeof agentFileSchema>>;
export type TelemetryConfig = AgentFile['telemetry'];
