import { noRotationWarning } from '../common/log/log-config.ts';
import type { AgentBlock, TelemetryConfig } from './config-schema.ts';

/**
 * Returns warnings for keys that have no effect, and are accepted only because SPIRE or an earlier
 * release has them.
 */
export function ignoredKeys(agent: AgentBlock, telemetry: TelemetryConfig): string[] {
  const { profiling_enabled: profiles, profiling_port: port } = agent;
  const onRequest = 'has no effect: profiles are taken when somebody asks for one';
  const profiling = [
    ...(profiles && port === 0 ? ['profiling_enabled has no effect without profiling_port'] : []),
    ...(profiles && agent.profiling_freq > 0 ? [`profiling_freq ${onRequest}`] : []),
    ...(profiles && agent.profiling_names.length > 0 ? [`profiling_names ${onRequest}`] : []),
  ];
  const source =
    agent.log_source_location === true
      ? ['log_source_location has no effect: messages are constant, search for their text']
      : [];
  const inMem =
    telemetry.InMem === undefined
      ? []
      : ['telemetry.InMem has no effect: metrics are not dumped to the log, use Prometheus'];
  const transport =
    agent.experimental.socket_transport === undefined
      ? []
      : ['socket_transport has no effect: there is one HTTP/2 server'];
  const rebootstrap =
    agent.rebootstrap_mode === 'always' && (agent.join_token || agent.join_token_file)
      ? ['rebootstrap_mode "always" has no effect with a join token, which attests only once']
      : [];
  const rotation = agent.log_file_rotation === undefined ? [] : [noRotationWarning];
  const { ratelimit, wit_svid_cache_max_size } = agent.experimental;
  const { fetch_wit_svid, fetch_wit_bundles } = ratelimit;
  const wit = Object.entries({ wit_svid_cache_max_size, fetch_wit_svid, fetch_wit_bundles })
    .filter(([, value]) => value)
    .map(([key]) => `${key} has no effect: WIT-SVIDs are not served`);
  return [...profiling, ...rotation, ...source, ...transport, ...rebootstrap, ...inMem, ...wit];
}
