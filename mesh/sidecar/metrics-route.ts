/**
 * Rewrites Envoy's metrics so that they keep their released names.
 *
 * - One TCP proxy carries all outbound calls, because only the cluster that it picks knows whether a call is mTLS. Its
 *   metrics are served under the prefixes `out_mesh` and `out_plain`, with the values of the matching cluster metrics.
 * - Envoy counts the TLS events of a served chain as `envoy_ssl_*`. Those of the direct chain are added to the inbound listener's.
 */
import { typedConfig, type EnvoyMessage } from '../../envoy/messages.ts';
import { sidecar } from './sidecar.ts';

/** Maps `envoy_tcp_downstream_*` to `envoy_cluster_upstream_*`. What one side receives, the other sends. */
const sources = {
  cx_total: 'cx_total',
  cx_rx_bytes_total: 'cx_tx_bytes_total',
  cx_tx_bytes_total: 'cx_rx_bytes_total',
  cx_rx_bytes_buffered: 'cx_tx_bytes_buffered',
  cx_tx_bytes_buffered: 'cx_rx_bytes_buffered',
  flow_control_paused_reading_total: 'flow_control_backed_up_total',
  flow_control_resumed_reading_total: 'flow_control_drained_total',
};

const script = `
local sources = {${Object.entries(sources)
  .map(([name, source]) => `${name}='${source}'`)
  .join()}}
local labels = {ciphers='cipher', curves='curve', sigalgs='sigalg', versions='version'}
local function add(text, name, label, count)
  local series = name .. '{' .. label .. 'envoy_listener_address="0.0.0.0_${sidecar.ports.inbound}"} '
  local _, at = text:find(series, 1, true)
  if at then
    local own, rest = text:match('(%d+)(.*)', at)
    return text:sub(1, at) .. (own + count) .. rest
  end
  local heading = '# TYPE ' .. name .. ' counter\\n'
  if not text:find(heading, 1, true) then text = text .. heading end
  _, at = text:find(heading, 1, true)
  return text:sub(1, at) .. series .. count .. '\\n' .. text:sub(at + 1)
end
function envoy_on_response(response)
  local body = response:body(true)
  local text = body:getBytes(0, body:length())
  for name, count in text:gmatch(' counter\\nenvoy_ssl_([%w_]+){} (%d+)') do
    local family, value = name:match('(%a+)_(.+)')
    local label = labels[family] and 'envoy_ssl_' .. labels[family] .. '="' .. value:gsub('v1_', 'v1.') .. '",'
    text = add(text, 'envoy_listener_ssl_' .. (label and family or name), label or '', count)
  end
  local function line(name, prefix, cluster)
    local value = text:match('envoy_cluster_upstream_' .. sources[name] .. '{envoy_cluster_name="' .. cluster .. '"} (%d+)')
    return 'envoy_tcp_downstream_' .. name .. '{envoy_tcp_prefix="' .. prefix .. '"} ' .. (value or 0)
  end
  response:headers():remove('content-length')
  body:setBytes((text:gsub('envoy_tcp_downstream_([%w_]+){envoy_tcp_prefix="out"} %d+', function(name)
    return sources[name] and line(name, 'out_mesh', '${sidecar.clusters.mesh}') .. '\\n' .. line(name, 'out_plain', '${sidecar.clusters.passthrough}')
  end)))
end`;

export const metricsRoute: EnvoyMessage = {
  // The script reads the text format.
  request_headers_to_remove: ['accept'],
  typed_per_filter_config: {
    'envoy.filters.http.lua': typedConfig('envoy.extensions.filters.http.lua.v3.LuaPerRoute', {
      source_code: { inline_string: script },
    }),
  },
};
