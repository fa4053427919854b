-- Rewrites the page of Envoy's metrics, so that the outbound TCP metrics keep their released names.
--
-- One TCP proxy, with the prefix "out", carries all outbound calls, because only the cluster that it picks knows whether
-- a call is mTLS. The released prefixes are "out_mesh" and "out_plain". Their values come from the metrics of the clusters.

-- Maps envoy_tcp_downstream_* to envoy_cluster_upstream_*. What one side receives, the other sends.
local sources = {
  cx_total = 'cx_total',
  cx_rx_bytes_total = 'cx_tx_bytes_total',
  cx_tx_bytes_total = 'cx_rx_bytes_total',
  cx_rx_bytes_buffered = 'cx_tx_bytes_buffered',
  cx_tx_bytes_buffered = 'cx_rx_bytes_buffered',
  flow_control_paused_reading_total = 'flow_control_backed_up_total',
  flow_control_resumed_reading_total = 'flow_control_drained_total',
}

function envoy_on_response(response)
  local body = response:body(true)
  local page = body:getBytes(0, body:length())

  local function series(name, prefix, cluster)
    local value = page:match('envoy_cluster_upstream_' .. sources[name] .. '{envoy_cluster_name="' .. cluster .. '"} (%d+)')
    return 'envoy_tcp_downstream_' .. name .. '{envoy_tcp_prefix="' .. prefix .. '"} ' .. (value or 0)
  end

  local rewritten = page:gsub('envoy_tcp_downstream_([%w_]+){envoy_tcp_prefix="out"} %d+', function(name)
    if sources[name] then
      return series(name, 'out_mesh', 'mesh') .. '\n' .. series(name, 'out_plain', 'passthrough')
    end
  end)
  response:headers():remove('content-length')
  body:setBytes(rewritten)
end
