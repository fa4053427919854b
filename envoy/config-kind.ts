import { findNearMiss } from '../common/config/near-miss.ts';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { canonicalName } from './config-spelling.ts';
import type { ConfigNode } from './config-tree.ts';

/**
 * Checks that the input is a bootstrap, or a `/config_dump` response with listeners and clusters.
 * Any other input would pass the lint rules without being checked. Throws CONFIG_INVALID.
 */
export function checkIsEnvoyConfig(root: ConfigNode): void {
  checkIsNoConfigMap(root);
  const dumps = root.get('configs')?.items();
  if (dumps !== undefined) checkDump(root, dumps);
  else checkBootstrap(root);
}

function checkIsNoConfigMap(root: ConfigNode): void {
  if (root.get('kind')?.text() !== 'ConfigMap') return;
  const keys = root.get('data')?.entries() ?? [];
  const names = keys.map(([key]) => key).filter((key) => /^[\w.-]{1,253}\.(ya?ml|json)$/.test(key));
  const key = names.find((name) => name.includes('envoy')) ?? names[0] ?? 'KEY';
  const extract = `kubectl get configmap NAME -o jsonpath='{.data.${key.replaceAll('.', '\\.')}}'`;
  const remedy = `pipe in the file that it embeds, as in: ${extract} | sigil-agent envoy lint -`;
  throw configError(root, `this is a Kubernetes ConfigMap: ${remedy}`);
}

function checkDump(root: ConfigNode, dumps: readonly ConfigNode[]): void {
  checkKeys(root, ['configs'], 'a /config_dump response');
  const isLintable = (dump: ConfigNode) =>
    /\.(Bootstrap|Listeners|Clusters)ConfigDump$/.test(dump.get('@type')?.text() ?? '');
  if (dumps.some(isLintable)) return;
  const what = 'configs has neither a bootstrap nor listeners nor clusters';
  throw configError(root, `${what}: give the whole /config_dump response`);
}

function checkBootstrap(root: ConfigNode): void {
  for (const [kind, key] of partKinds) {
    if (root.get(key) === undefined) continue;
    const rest = 'give the whole bootstrap, or the /config_dump response';
    throw configError(
      root,
      `${key} belongs to a standalone Envoy ${kind}, which is not enough to check: ${rest}`,
    );
  }
  checkKeys(root, bootstrapKeys, 'an Envoy bootstrap');
  if (bodies.some((name) => root.get(name)?.isMap() === true)) return;
  throw configError(root, `an Envoy bootstrap must have a map ${bodies.join(' or ')}`);
}

function checkKeys(root: ConfigNode, known: readonly string[], what: string): void {
  for (const [name, value] of root.entries()) {
    if (known.includes(canonicalName(name))) continue;
    const suggestion = findNearMiss(name, known);
    const hint = suggestion === undefined ? '' : `, did you mean ${JSON.stringify(suggestion)}?`;
    throw configError(value, `unknown key ${JSON.stringify(name.slice(0, 64))} in ${what}${hint}`);
  }
}

function configError(node: ConfigNode, message: string): SpiffeError {
  return new SpiffeError('CONFIG_INVALID', `line ${node.line}: ${message}`);
}

/** Resources that people keep in separate files, each with a key that identifies it. */
const partKinds = [
  ['listener', 'filter_chains'],
  ['cluster', 'load_assignment'],
  ['secret', 'tls_certificate'],
  ['secret', 'validation_context'],
  ['xDS response', 'resources'],
] as const;

const bodies = ['static_resources', 'dynamic_resources'];

/**
 * The fields of `envoy.config.bootstrap.v3.Bootstrap` in Envoy 1.40. A test checks them against a
 * real Envoy.
 */
export const bootstrapKeys: readonly string[] = [
  'node',
  'node_context_params',
  'static_resources',
  'dynamic_resources',
  'cluster_manager',
  'hds_config',
  'flags_path',
  'stats_sinks',
  'deferred_stat_options',
  'stats_config',
  'stats_flush_interval',
  'stats_flush_on_admin',
  'stats_eviction_interval',
  'watchdog',
  'watchdogs',
  'tracing',
  'layered_runtime',
  'admin',
  'overload_manager',
  'enable_dispatcher_stats',
  'header_prefix',
  'stats_server_version_override',
  'use_tcp_for_dns_lookups',
  'dns_resolution_config',
  'typed_dns_resolver_config',
  'bootstrap_extensions',
  'fatal_actions',
  'config_sources',
  'default_config_source',
  'default_socket_interface',
  'certificate_provider_instances',
  'inline_headers',
  'perf_tracing_file_path',
  'default_regex_engine',
  'xds_delegate_extension',
  'xds_config_tracker_extension',
  'listener_manager',
  'application_log_config',
  'grpc_async_client_manager_config',
  'memory_allocator_manager',
  'enable_worker_cpu_affinity',
];
