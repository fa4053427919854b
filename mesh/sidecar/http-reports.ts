/** Builds the access logs of an HTTP port: its reports to the agent, and its metrics. */
import type { Extension } from '../../envoy/messages.ts';
import type {
  AccessLog,
  AccessLogFilter,
  AccessLogType,
  CommonGrpcAccessLogConfig,
  Config_Tag,
  ValueMatcher,
} from '../../proto/gen/envoy-config.js';
import { callTags, stateKeys } from './call-state.ts';
import { accessLog, extension, logIf, readState } from './parts.ts';
import { sidecar } from './sidecar.ts';

export function httpAccessLogs(): AccessLog[] {
  const { deniedRequest, auditedRequest, openRequest, rejectedRequest } = sidecar.logs;
  const tagged = (tag: string, value: string): CommonGrpcAccessLogConfig => ({
    custom_tags: [...callTags, { tag, value }],
  });
  const request = tagged('request', '%REQ(:METHOD)% %PATH(NQ:PATH)%');
  const reason = tagged('reason', '%RESPONSE_CODE% %RESPONSE_CODE_DETAILS%');
  const when = (...types: AccessLogType[]): AccessLogFilter => ({ log_type_filter: { types } });
  const atEnd = when('DownstreamEnd');
  const atEndIf = (...filters: AccessLogFilter[]): AccessLogFilter => ({
    and_filter: { filters: [atEnd, ...filters] },
  });
  const whileOpen = when('DownstreamTunnelSuccessfullyEstablished', 'DownstreamPeriodic');
  return [
    accessLog(deniedRequest, atEndIf(rbacResult('enforced_engine_result')), request),
    accessLog(auditedRequest, atEndIf(rbacResult('shadow_engine_result')), request),
    accessLog(rejectedRequest, atEndIf(isError, logIf(isRejectedByEnvoy())), reason),
    // The agent closes the connections of a websocket or long request that a changed policy denies.
    accessLog(openRequest, whileOpen, request),
    { ...requestMetrics(), filter: atEnd },
  ];
}

/** Selects the requests that the enforcing policies deny, or those in mode Audit. */
function rbacResult(key: string): AccessLogFilter {
  const value: ValueMatcher = { string_match: { exact: 'denied' } };
  return {
    metadata_filter: {
      matcher: { filter: 'envoy.filters.http.rbac', path: [{ key }], value },
      match_if_key_not_found: false,
    },
  };
}

/** Spares the other requests the cost of an expression. */
const isError: AccessLogFilter = {
  status_code_filter: { comparison: { op: 'GE', value: { default_value: 400 } } },
};

/** Decides whether Envoy could not pass on a request or its response. A 503 means that the application did not answer. */
function isRejectedByEnvoy(): string {
  return "response.code != 503 && !response.code_details.matches('^(via_upstream|rbac_)')";
}

/** Returns the logger behind `envoy_sigil_requests` and `envoy_sigil_request_ms`. Envoy drops the series beyond the limits, which apply to each filter chain. */
function requestMetrics(): Extension {
  const caller: Config_Tag = { name: 'caller', value_format: readState(stateKeys.caller) };
  const tags: Config_Tag[] = [
    caller,
    { name: 'status', value_format: '%RESPONSE_CODE%' },
    { name: 'grpc_status', value_format: '%GRPC_STATUS_NUMBER%' },
  ];
  return extension('access_loggers.stats', 'Config', {
    stats_scope: {
      prefix: 'sigil',
      max_counters: 2_000,
      max_histograms: 200,
    },
    counters: [{ stat: { name: 'requests', tags }, value_fixed: 1 }],
    histograms: [
      {
        stat: { name: 'request_ms', tags: [caller] },
        unit: 'Milliseconds',
        value_format: '%DURATION%',
      },
    ],
  });
}
