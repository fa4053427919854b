import { resolve } from 'node:path';
import type { ConfigReport } from '../common/config/config-error.ts';
import { decodeAround } from '../common/config/decode.ts';
import { bareHost } from '../common/text/host-port.ts';
import { socketPathOf } from '../common/text/unix-address.ts';
import { loadConfigFile } from '../common/config/load-config.ts';
import { decodePlugins, type PluginBlock } from '../common/config/plugins.ts';
import { resolveTlsConfig, type TlsConfig } from '../common/config/tls-config.ts';
import { messageOf } from '../common/errors/spiffe-error.ts';
import { resolveLog, type LogConfig } from '../common/log/log-config.ts';
import { parseSpiffeId, type SpiffeId } from '../common/spiffe/spiffe-id.ts';
import { parseTrustDomain, type TrustDomain } from '../common/spiffe/trust-domain.ts';
import { parseKeyType, type KeyType } from '../common/x509/keys.ts';
import type { DistinguishedName } from '../common/x509/name.ts';
import {
  serverFileSchema,
  type HealthChecksConfig,
  type ServerBlock,
  type ServerFile,
  type TelemetryConfig,
} from './config-schema.ts';
import { ignoredKeys, ttlWarnings, withMinimumDurations } from './config-warnings.ts';
import { resolvePepper } from './enrollment/tokens/pepper-config.ts';
import type { Pepper } from './enrollment/tokens/pepper-ring.ts';
import { resolveFederation, type FederationConfig } from './federation/federation-config.ts';
import { resolveFleet, type FleetConfig } from './fleet/fleet-config.ts';
import { resolveRegistration, type ClusterSettings } from './registrar/registrar-config.ts';
import { resolveStateSecret, type StateConfig } from './state/state-config.ts';

/** The server's validated configuration. Durations are in milliseconds. */
export interface ServerConfig {
  readonly trustDomain: TrustDomain;
  readonly dataDir: string;
  readonly bind: { readonly host: string; readonly port: number };
  readonly socketPath: string;
  readonly consoleSocketPath?: string;
  readonly adminIds: ReadonlySet<SpiffeId>;
  readonly agentTtlMs: number;
  /** For agents that cannot attest again, and so are locked out once their X509-SVID expires. */
  readonly singleUseAgentTtlMs: number;
  /** Whether sidecars refuse an agent's own X509-SVID as a caller unless a policy names it. */
  readonly refusesAgentCallers: boolean;
  /** How long past its recorded expiry an agent is served while the datastore cannot be written. */
  readonly outageLimitMs: number;
  readonly x509SvidTtlMs: number;
  readonly jwtSvidTtlMs: number;
  readonly ca: {
    readonly ttlMs: number;
    readonly backdateMs: number;
    readonly keyType: KeyType;
    readonly jwtKeyType: KeyType;
    readonly subject?: DistinguishedName;
  };
  readonly jwtIssuer?: string;
  readonly jwtSvidsEnabled: boolean;
  readonly log: LogConfig;
  readonly auditLog: boolean;
  readonly rateLimits: ServerBlock['ratelimit'];
  readonly agentPruning: {
    /** When absent, expired agents are not pruned. */
    readonly expiredForMs?: number;
    readonly batchSize: number;
    readonly includeTofu: boolean;
  };
  readonly changePollMs: number;
  readonly portLimits: ServerBlock['experimental']['port_limits'];
  /** Allows only TLS 1.3 with a post-quantum key exchange. */
  readonly requirePqKem: boolean;
  readonly tls?: TlsConfig;
  readonly changesKeptMs: number;
  readonly agentSpiffeIdAsSelector: boolean;
  readonly federation: FederationConfig;
  readonly enrollment: EnrollmentConfig;
  /** The keys under which tokens are stored; without them join tokens are stored as SHA-256. */
  readonly pepper?: Pepper;
  /** Pepper keys that were removed permanently. Tokens under them are deleted at startup. */
  readonly forgottenKeyIds: readonly string[];
  readonly spireJoinTokenIds: boolean;
  readonly fleet?: FleetConfig;
  /** The clusters whose workloads are registered automatically. */
  readonly registration: readonly ClusterSettings[];
  readonly stateSecret?: StateConfig;
  /** Lets a server without a root replace the one that is published. */
  readonly replacePublishedRoot: boolean;
  readonly telemetry: TelemetryConfig;
  readonly healthChecks: HealthChecksConfig;
  readonly plugins: readonly PluginBlock[];
  /** Warnings to log about settings that have no effect or a surprising one. */
  readonly warnings: readonly string[];
}

interface EnrollmentConfig {
  /** Turns enrollment warnings into startup errors. */
  readonly production: boolean;
  /** API server audiences, in addition to the well-known ones. */
  readonly apiAudiences: readonly string[];
  /** Admits join tokens without a profile, even when clusters have one. */
  readonly allowJoinTokens: boolean;
  /** How often to check for drift; 0 disables the check. */
  readonly driftIntervalMs: number;
  /** The failed enrollments allowed per cluster and second; 0 means no limit. */
  readonly refusalsPerSecond: number;
}

/** The settings that flags can override. An empty, false or 0 value does not override the file. */
export type ServerFlags = Partial<
  Pick<
    ServerBlock,
    | 'bind_address'
    | 'bind_port'
    | 'data_dir'
    | 'trust_domain'
    | 'socket_path'
    | 'console_socket_path'
    | 'log_file'
    | 'log_format'
    | 'log_level'
    | 'log_source_location'
  >
>;

interface ReadServerConfigOptions {
  readonly path: string;
  readonly expandEnv: boolean;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly flags: ServerFlags;
}

/**
 * Reads and validates everything except the plugins' own data. Errors go into `report`, so that
 * plugin errors can be added to it. Throws CONFIG_INVALID when the file cannot be read or parsed.
 */
export function readServerConfig(
  { env, expandEnv, flags, path }: ReadServerConfigOptions,
  report: ConfigReport,
): { readonly config: ServerConfig | undefined; readonly plugins: readonly PluginBlock[] } {
  const warnings: string[] = [];
  const tree = loadConfigFile(path, { expandEnv, env, warn: (text) => warnings.push(text) });
  const file = decodeAround(tree, serverFileSchema, report);
  const plugins = decodePlugins(tree, report, ({ message }) => {
    warnings.push(`plugins: ${message}`);
  });
  const resolved = file && resolveConfig(file, flags, report);
  const secret = file?.server.state_secret;
  return {
    config: resolved && {
      ...resolved,
      ...(secret && {
        stateSecret: attempts(report)('state_secret', () =>
          resolveStateSecret(secret, resolved.trustDomain, plugins),
        ),
      }),
      plugins,
      warnings: [...warnings, ...resolved.warnings],
    },
    plugins,
  };
}

function resolveConfig(
  file: ServerFile,
  flags: ServerFlags,
  report: ConfigReport,
): Omit<ServerConfig, 'plugins'> {
  const warnings: string[] = [];
  const server = withMinimumDurations(merge(file.server, flags), warnings);
  const attempt = attempts(report);
  const fail = (key: string, message: string) => report.add({ path: `server.${key}`, message });
  const { experimental } = server;
  const agentTtlMs = server.agent_ttl ?? server.default_x509_svid_ttl;
  const trustDomain = attempt('trust_domain', () =>
    parseTrustDomain(required(server.trust_domain)),
  );
  const federation = resolveFederation(server.federation, {
    trustDomain,
    jwtIssuer: server.jwt_issuer,
    attempt,
  });
  return {
    trustDomain,
    dataDir: attempt('data_dir', () => resolve(required(server.data_dir))),
    bind: { host: bareHost(server.bind_address), port: server.bind_port },
    socketPath: attempt('socket_path', () => resolve(socketPathOf(server.socket_path))),
    ...(server.console_socket_path !== undefined && {
      consoleSocketPath: attempt('console_socket_path', () =>
        resolve(socketPathOf(server.console_socket_path ?? '')),
      ),
    }),
    adminIds: attempt('admin_ids', () => new Set(server.admin_ids.map(parseSpiffeId))),
    outageLimitMs:
      server.datastore_outage_limit ?? (server.enrollment.production ? 0 : 12 * 3_600_000),
    agentTtlMs,
    singleUseAgentTtlMs: server.single_use_agent_ttl ?? agentTtlMs,
    refusesAgentCallers: server.refuse_agent_callers,
    x509SvidTtlMs: server.default_x509_svid_ttl,
    jwtSvidTtlMs: server.default_jwt_svid_ttl,
    ca: resolveCa(server, attempt),
    ...(server.jwt_issuer && { jwtIssuer: server.jwt_issuer }),
    jwtSvidsEnabled: !server.disable_jwt_svids,
    log: resolveLog(server, fail),
    registration: resolveRegistration(server.registration, trustDomain, attempt),
    replacePublishedRoot: server.replace_published_root,
    auditLog: server.audit_log_enabled,
    rateLimits: server.ratelimit,
    agentPruning: {
      ...(server.prune_attested_nodes_expired_for !== undefined && {
        expiredForMs: server.prune_attested_nodes_expired_for,
      }),
      batchSize: server.prune_attested_nodes_batch_size,
      includeTofu: server.prune_tofu_nodes,
    },
    changePollMs: experimental.cache_reload_interval,
    portLimits: experimental.port_limits,
    requirePqKem: experimental.require_pq_kem,
    ...resolveTlsConfig(server.tls_config, fail),
    changesKeptMs: experimental.prune_events_older_than,
    agentSpiffeIdAsSelector: experimental.agent_spiffe_id_as_selector,
    federation,
    enrollment: {
      production: server.enrollment.production,
      apiAudiences: server.enrollment.api_audiences,
      allowJoinTokens: server.enrollment.allow_join_tokens,
      driftIntervalMs: server.enrollment.drift_interval,
      refusalsPerSecond: server.enrollment.refusals_per_second,
    },
    ...resolveTokens(server, report),
    telemetry: file.telemetry,
    healthChecks: file.health_checks,
    warnings: [
      ...warnings,
      ...ttlWarnings(server),
      ...federation.warnings,
      ...ignoredKeys(server, file.telemetry, report),
    ],
  };
}

function resolveTokens(server: ServerBlock, report: ConfigReport) {
  const { fleet, spire_join_token_ids: spireJoinTokenIds, token_pepper: block } = server;
  const resolved =
    block &&
    resolvePepper(block, (key, message) => {
      report.add({ path: `server.token_pepper.${key}`, message });
    });
  const pepper = resolved?.pepper;
  const isOff = block === undefined || (resolved !== undefined && pepper === undefined);
  if (fleet !== undefined && isOff) {
    const message =
      'needs keys in server.token_pepper: agents get tokens, which are stored under its keys';
    report.add({ path: 'server.fleet', message });
  }
  return {
    spireJoinTokenIds,
    forgottenKeyIds: resolved?.forgottenKeyIds ?? [],
    ...(pepper !== undefined && { pepper }),
    ...(fleet !== undefined && { fleet: resolveFleet(fleet) }),
  };
}

/** Runs the check of one key, and reports anything it throws as an error of that key. */
type Attempt = <T>(key: string, work: () => T) => T;

function attempts(report: ConfigReport): Attempt {
  return <T>(key: string, work: () => T) => {
    try {
      return work();
    } catch (error) {
      report.add({ path: `server.${key}`, message: messageOf(error) });
      // Never read, because the report now has an error.
      return undefined as T;
    }
  };
}

/** Applies flags. As in SPIRE 1.15, an empty, false or 0 value never overrides. */
function merge(server: ServerBlock, flags: ServerFlags): ServerBlock {
  const given = Object.entries(flags).filter(([, value]) => Boolean(value));
  return { ...server, ...(Object.fromEntries(given) as ServerFlags) };
}

function required(value: string | undefined): string {
  if (value !== undefined && value !== '') return value;
  throw new Error('must be configured');
}

function resolveCa(server: ServerBlock, attempt: Attempt): ServerConfig['ca'] {
  const keyType = attempt('ca_key_type', () => parseKeyType(server.ca_key_type));
  const { jwt_key_type: jwtKeyType, ca_subject: subject } = server;
  const name = subject === undefined ? [] : nameOf(subject);
  return {
    ttlMs: server.ca_ttl,
    backdateMs: server.certificate_backdate,
    keyType,
    jwtKeyType: jwtKeyType ? attempt('jwt_key_type', () => parseKeyType(jwtKeyType)) : keyType,
    ...(name.length > 0 && { subject: name }),
  };
}

function nameOf(subject: NonNullable<ServerBlock['ca_subject']>): DistinguishedName {
  const { country, organization, common_name: commonName } = subject;
  return [
    ...country.map((value) => ({ type: 'C', value })),
    ...organization.map((value) => ({ type: 'O', value })),
    ...(commonName === '' ? [] : [{ type: 'CN', value: commonName }]),
  ];
}
