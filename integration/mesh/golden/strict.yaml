# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: --service-cluster sigil-sidecar --disable-hot-restart --log-level warning --component-log-level misc:error --concurrency 1 --drain-time-s 1 --service-node $(POD_NAMESPACE)/$(POD_NAME) --config-yaml
bootstrap:
  node: {metadata: {identity: spiffe://example.test/ns/shop/sa/orders, trustDomain: example.test, fetchTimeout: 0s, httpPorts: "", signals: blocks}}
  admin:
    address: {pipe: {path: "@sigil-proxy"}}
    allow_paths:
    - {exact: /stats/prometheus?usedonly}
    - {exact: /config_dump?resource=dynamic_active_secrets}
    - {exact: /config_dump?resource=dynamic_listeners}
    - {exact: /config_dump?resource=dynamic_active_clusters}
    - {exact: /config_dump?mask=ecds_filters}
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager:
    resource_monitors:
    - name: envoy.resource_monitors.global_downstream_max_connections
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig
        max_active_downstream_connections: 2147483647
    - name: envoy.resource_monitors.fixed_heap
      typed_config: {"@type": type.googleapis.com/envoy.extensions.resource_monitors.fixed_heap.v3.FixedHeapConfig, max_heap_size_bytes: 134217728}
    actions:
    - name: envoy.overload_actions.reduce_timeouts
      triggers: [{name: envoy.resource_monitors.fixed_heap, threshold: {value: 1}}]
      typed_config:
        "@type": type.googleapis.com/envoy.config.overload.v3.ScaleTimersOverloadActionConfig
        timer_scale_factors: [{timer: HTTP_DOWNSTREAM_CONNECTION_IDLE, min_timeout: 10s}, {timer: HTTP_DOWNSTREAM_STREAM_FLUSH, min_timeout: 10s}]
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions:
  - name: envoy.bootstrap.internal_listener
    typed_config: {"@type": type.googleapis.com/envoy.extensions.bootstrap.internal_listener.v3.InternalListener, buffer_size_kb: 64}
  dynamic_resources:
    lds_config:
      initial_fetch_timeout: 0s
      api_config_source:
        api_type: DELTA_GRPC
        set_node_on_first_message_only: true
        grpc_services: [{envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}}]
    cds_config: = strict/lds_config
  static_resources:
    listeners:
    - name: inbound
      address: {socket_address: {address: 0.0.0.0, port_value: 15006}}
      additional_addresses:
      - {address: {socket_address: {address: "::", port_value: 15006}}}
      - {address: {socket_address: {address: 0.0.0.0, port_value: 15038}}}
      - {address: {socket_address: {address: "::", port_value: 15038}}}
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters:
      - name: enforcement
        config_discovery: {config_source: = strict/lds_config, type_urls: [type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config]}
      - name: envoy.filters.listener.original_dst
        typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.original_dst.v3.OriginalDst}
      - name: envoy.filters.listener.tls_inspector
        typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector}
      - name: envoy.filters.listener.set_filter_state
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config
          on_accept:
          - object_key: sigil.strict
            factory_key: envoy.string
            format_string: {text_format_source: {inline_string: "true"}, omit_empty_values: true}
            skip_if_empty: true
      listener_filters_timeout: 13s
      continue_on_listener_filters_timeout: true
      filter_chains:
      - {name: loop}
      - name: mesh
        transport_socket:
          name: envoy.transport_sockets.tls
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
            common_tls_context:
              tls_params: {tls_minimum_protocol_version: TLSv1_3, tls_maximum_protocol_version: TLSv1_3}
              tls_certificate_sds_secret_configs:
              - name: spiffe://example.test/ns/shop/sa/orders
                sds_config:
                  initial_fetch_timeout: 0s
                  api_config_source:
                    api_type: GRPC
                    set_node_on_first_message_only: true
                    grpc_services: [{envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}}]
              combined_validation_context:
                default_validation_context: {match_typed_subject_alt_names: [{san_type: URI, matcher: {prefix: spiffe://example.test/}}]}
                validation_context_sds_secret_config: {name: spiffe://example.test, sds_config: = strict/inbound/mesh/tls/spiffe://example.test/ns/shop/sa/orders/sds_config}
              alpn_protocols: [http/1.1, h2]
            require_client_certificate: true
            disable_stateless_session_resumption: true
            disable_stateful_session_resumption: true
        transport_socket_connect_timeout: 30s
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_downstream_tls_handshake:
            - object_key: sigil.caller
              factory_key: envoy.string
              format_string: {text_format_source: {inline_string: "%DOWNSTREAM_PEER_URI_SAN%"}, omit_empty_values: true}
              skip_if_empty: true
            - object_key: sigil.port
              factory_key: envoy.string
              format_string: {text_format_source: {inline_string: "%DOWNSTREAM_DIRECT_LOCAL_PORT%"}, omit_empty_values: true}
              skip_if_empty: true
            - object_key: sigil.call
              factory_key: envoy.string
              format_string: {text_format_source: {inline_string: "%FILTER_STATE(sigil.caller:PLAIN)% %DOWNSTREAM_LOCAL_PORT%;"}, omit_empty_values: true}
              skip_if_empty: true
              shared_with_upstream: ONCE
            - object_key: sigil.own_id
              factory_key: envoy.string
              format_string: {text_format_source: {inline_string: "%DOWNSTREAM_LOCAL_URI_SAN%"}, omit_empty_values: true}
              skip_if_empty: true
              shared_with_upstream: ONCE
            - object_key: sigil.cluster
              factory_key: envoy.string
              format_string:
                text_format_source: {inline_string: "%CEL(filter_state['sigil.port'] >= b'15038' ? 'application_as_client' : 'application')%"}
                omit_empty_values: true
              skip_if_empty: true
              shared_with_upstream: ONCE
            - object_key: envoy.filters.listener.original_dst.local_ip
              format_string: {text_format_source: {inline_string: "%DOWNSTREAM_LOCAL_ADDRESS%"}, omit_empty_values: true}
              skip_if_empty: true
              shared_with_upstream: ONCE
            - object_key: envoy.filters.listener.original_dst.remote_ip
              format_string: {text_format_source: {inline_string: "%DOWNSTREAM_REMOTE_ADDRESS%"}, omit_empty_values: true}
              skip_if_empty: true
              shared_with_upstream: ONCE
            - object_key: envoy.network.transport_socket.original_dst_address
              format_string:
                text_format_source:
                  inline_string: "%CEL(filter_state['sigil.port'] >= b'15038' ? (source.address.startsWith('[') ? (source.address.startsWith('[2') ? '[3' : '[e') : int(re.capture(source.address, '([0-9]+).*')) / 16 * 32 + 15 - int(re.capture(source.address, '([0-9]+).*'))) : 'none')%%CEL(re.capture(source.address, '(?:[0-9]+|[[].)([0-9a-f.:]*?)]?:[0-9]+'))%%CEL(source.address.startsWith('[') ? ']' : '')%:%DOWNSTREAM_LOCAL_PORT%"
                omit_empty_values: true
              skip_if_empty: true
              shared_with_upstream: ONCE
        - name: envoy.filters.network.tcp_proxy
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
            stat_prefix: in_mesh
            cluster: grants
            idle_timeout: 0s
            upstream_connect_mode: ON_DOWNSTREAM_TLS_HANDSHAKE
            max_early_data_bytes: 16384
      filter_chain_matcher:
        matcher_list:
          matchers:
          - predicate:
              single_predicate:
                input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationPortInput}}
                value_match: {safe_regex: {google_re2: {}, regex: 15006|15038}}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: loop}}}
          - predicate:
              or_matcher:
                predicate:
                - single_predicate:
                    input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.ApplicationProtocolInput}}
                    value_match: {contains: "'sigil'"}
                - and_matcher:
                    predicate:
                    - single_predicate:
                        input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.TransportProtocolInput}}
                        value_match: {exact: tls}
                    - single_predicate:
                        input:
                          name: call
                          typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.FilterStateInput, key: sigil.strict}
                        value_match: {exact: "true"}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: mesh}}}
      access_log:
      - name: envoy.access_loggers.grpc
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
          common_config: {log_name: failed, grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}}
        filter:
          or_filter:
            filters:
            - {response_flag_filter: {flags: [NR]}}
            - extension_filter:
                name: envoy.access_loggers.filters.cel
                typed_config:
                  "@type": type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
                  expression: xds.filter_chain_name.startsWith("mesh") && has(connection.transport_failure_reason) && !("sigil.call" in filter_state)
    - name: outbound
      address: {socket_address: {address: 127.0.0.1, port_value: 15001}}
      additional_addresses: [{address: {socket_address: {address: ::1, port_value: 15001}}}]
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 2, keepalive_interval: 2, keepalive_probes: 30}
      listener_filters:
      - = strict/inbound/original_dst
      - name: pooled
        config_discovery:
          config_source: {initial_fetch_timeout: 1s, api_config_source: = strict/api_config_source}
          type_urls: [type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config]
          default_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config, on_accept: []}
          apply_default_config_without_warming: true
      filter_chain_matcher:
        matcher_list:
          matchers:
          - predicate:
              and_matcher:
                predicate:
                - single_predicate:
                    input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationPortInput}}
                    value_match: {exact: "15001"}
                - single_predicate:
                    input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationIPInput}}
                    value_match: {safe_regex: {google_re2: {}, regex: "127[.].*|::1"}}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: admin}}}
          - predicate:
              single_predicate:
                input:
                  name: call
                  typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.FilterStateInput, key: sigil.pooled}
                value_match: {exact: "true"}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: pooled}}}
      filter_chains:
      - name: admin
        filters:
        - name: envoy.filters.network.tcp_proxy
          typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy, stat_prefix: admin, cluster: admin, idle_timeout: 0s}
      - name: pooled
        filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stream_idle_timeout: 0s
            max_request_headers_kb: 128
            request_headers_timeout: 10s
            delayed_close_timeout: 0s
            server_header_transformation: PASS_THROUGH
            upgrade_configs: [{upgrade_type: websocket}]
            http_protocol_options:
              enable_trailers: true
              header_key_format:
                stateful_formatter:
                  name: envoy.http.header_formatters.preserve_case
                  typed_config: {"@type": type.googleapis.com/envoy.extensions.http.header_formatters.preserve_case.v3.PreserveCaseFormatterConfig, forward_reason_phrase: true}
              accept_http_10: true
              default_host_for_http_10: localhost
              allow_custom_methods: true
              ignore_http_11_upgrade: [{prefix: TLS/}]
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 16384}
            proxy_100_continue: true
            common_http_protocol_options: {max_headers_count: 1000, idle_timeout: 2592000s, max_connection_duration: 60s}
            stream_flush_timeout: 2592000s
            generate_request_id: false
            stat_prefix: out_http
            forward_client_cert_details: ALWAYS_FORWARD_ONLY
            early_header_mutation_extensions:
            - name: envoy.http.early_header_mutation.header_mutation
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.http.early_header_mutation.header_mutation.v3.HeaderMutation
                mutations: [{append: {header: {key: sigilcluster, value: "%DOWNSTREAM_LOCAL_ADDRESS%/pool"}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}}]
            route_config:
              request_headers_to_remove: [sigilcluster]
              virtual_hosts:
              - name: pool
                domains: ["*"]
                routes:
                - match: {prefix: /}
                  route: {cluster_header: sigilcluster, timeout: 0s, retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}}
            http_filters:
            - name: envoy.filters.http.lua
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                default_source_code:
                  inline_string: |-
                    function envoy_on_request(request)
                    local info, headers = request:streamInfo(), request:headers()
                    local length = tonumber(headers:get('content-length') or '')
                    local bodiless = not length and (headers:get(':method') == 'GET' or headers:get('upgrade'))
                    if bodiless or info:protocol() == 'HTTP/2' then return end
                    info:dynamicMetadata():set('sigil.upload', 'pause_ms', length and length <= 65536 and 250 or 1000)
                    for _ in request:bodyChunks() do end
                    request:streamInfo():dynamicMetadata():set('sigil.upload', 'pause_ms', 0)
                    end
                    local function pause_ms(response)
                    return (response:streamInfo():dynamicMetadata():get('sigil.upload') or {}).pause_ms or 0
                    end
                    function envoy_on_response(response)
                    if pause_ms(response) == 0 then return end
                    for _ in response:bodyChunks() do end
                    local ms = pause_ms(response)
                    if ms == 0 then return end
                    response:httpCall('sigil+pause', { [':method'] = 'GET', [':path'] = '/', [':authority'] = 'pause',
                    ['x-envoy-retry-on'] = 'connect-failure', ['x-envoy-max-retries'] = '99' }, '', ms)
                    end
            - name: envoy.filters.http.router
              typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router, suppress_envoy_headers: true}
            access_log:
            - name: envoy.access_loggers.grpc
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
                common_config: {log_name: unreachable, grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}, custom_tags: [{tag: cluster, value: "%UPSTREAM_CLUSTER%"}]}
              filter: {response_flag_filter: {flags: [URX]}}
            http1_safe_max_connection_duration: true
      default_filter_chain:
        filters:
        - name: pod_networks
          config_discovery: {config_source: = strict/lds_config, type_urls: [type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config]}
        - {name: destinations, config_discovery: = strict/outbound/pod_networks/config_discovery}
        - name: envoy.filters.network.tcp_proxy
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
            stat_prefix: out
            cluster: passthrough
            idle_timeout: 0s
            on_demand: {odcds_config: = strict/lds_config, timeout: 120s}
            max_connect_attempts: 3
            access_log:
            - name: envoy.access_loggers.grpc
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
                common_config: {log_name: out, grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}}
              filter:
                and_filter:
                  filters:
                  - {log_type_filter: {types: [TcpUpstreamConnected, TcpPeriodic]}}
                  - extension_filter:
                      name: envoy.access_loggers.filters.cel
                      typed_config: {"@type": type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter, expression: "!has(upstream.tls_version)"}
            - = strict/outbound/pooled#2/http_connection_manager/grpc
            access_log_options: {flush_access_log_on_connected: true, access_log_flush_interval: 60s}
    - name: status
      address: {socket_address: {address: 0.0.0.0, port_value: 15021}}
      additional_addresses: [{address: {socket_address: {address: "::", port_value: 15021}}}]
      freebind: true
      filter_chains:
      - filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stat_prefix: status
            stream_idle_timeout: 0s
            request_headers_timeout: 10s
            generate_request_id: false
            scheme_header_transformation: {match_upstream: true}
            route_config:
              virtual_hosts:
              - name: status
                domains: ["*"]
                routes:
                - {match: {path: /ready}, direct_response: {status: 200}}
                - match: {path: /metrics, headers: [{name: :method, string_match: {exact: GET}}, {name: :path, string_match: {exact: /metrics}}]}
                  route: {cluster: admin, prefix_rewrite: /stats/prometheus?usedonly, timeout: 0s}
                  typed_per_filter_config: {envoy.filters.http.lua: {"@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute, name: metrics}}
                  request_headers_to_remove: [accept]
            http_filters:
            - name: envoy.filters.http.buffer
              typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.buffer.v3.Buffer, max_request_bytes: 4096}
            - name: envoy.filters.http.lua
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                source_codes:
                  buffers:
                    inline_string: |-
                      pcall(function()
                      local ffi=require('ffi')
                      ffi.cdef('int setsockopt(int, int, int, void *, int)')
                      for descriptor=3,2047 do
                      ffi.C.setsockopt(descriptor,1,72,ffi.new('int[1]'),4)
                      end
                      end)
                  metrics:
                    inline_string: |-
                      local sources={
                      cx_total='cx_total',
                      cx_rx_bytes_total='cx_tx_bytes_total',
                      cx_tx_bytes_total='cx_rx_bytes_total',
                      cx_rx_bytes_buffered='cx_tx_bytes_buffered',
                      cx_tx_bytes_buffered='cx_rx_bytes_buffered',
                      flow_control_paused_reading_total='flow_control_backed_up_total',
                      flow_control_resumed_reading_total='flow_control_drained_total',
                      }
                      function envoy_on_response(response)
                      local body=response:body(true)
                      local page=body:getBytes(0,body:length())
                      local function series(name,prefix,cluster)
                      local value=page:match('envoy_cluster_upstream_'..sources[name]..'{envoy_cluster_name="'..cluster..'"} (%d+)')
                      return 'envoy_tcp_downstream_'..name..'{envoy_tcp_prefix="'..prefix..'"} '..(value or 0)
                      end
                      local rewritten=page:gsub('envoy_tcp_downstream_([%w_]+){envoy_tcp_prefix="out"} %d+',function(name)
                      if sources[name] then
                      return series(name,'out_mesh','mesh')..'\n'..series(name,'out_plain','passthrough')
                      end
                      end)
                      response:headers():remove('content-length')
                      body:setBytes(rewritten)
                      end
            - = strict/outbound/pooled#2/http_connection_manager/router
      per_connection_buffer_limit_bytes: 16777216
    clusters:
    - name: sigil_agent
      load_assignment: {cluster_name: sigil_agent, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: /run/sigil/agent.sock}}}}]}]}
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions: {"@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions, explicit_http_config: {http2_protocol_options: {}}}
    - name: grants
      load_assignment: {cluster_name: grants, endpoints: [{lb_endpoints: [{endpoint: {address: {envoy_internal_address: {server_listener_name: grants}}}}]}]}
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          use_downstream_protocol_config:
            http_protocol_options: {enable_trailers: true, header_key_format: = strict/outbound/pooled#2/http_connection_manager/header_key_format}
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 100}
          common_http_protocol_options: {max_headers_count: 1000, max_response_headers_kb: 1024}
      connection_pool_per_downstream_connection: true
      transport_socket:
        name: envoy.transport_sockets.internal_upstream
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.transport_sockets.internal_upstream.v3.InternalUpstreamTransport
          transport_socket:
            name: envoy.transport_sockets.raw_buffer
            typed_config: {"@type": type.googleapis.com/envoy.extensions.transport_sockets.raw_buffer.v3.RawBuffer}
    - name: passthrough
      type: ORIGINAL_DST
      lb_policy: CLUSTER_PROVIDED
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
    - name: sigil+pause
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment: {cluster_name: sigil+pause, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: /dev/null}}}}]}]}
    - name: application
      type: ORIGINAL_DST
      lb_policy: CLUSTER_PROVIDED
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
    - name: application_as_client
      type: ORIGINAL_DST
      lb_policy: CLUSTER_PROVIDED
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config:
        source_address: {address: 127.0.0.6, port_value: 0}
        socket_options: [{level: 1, name: 25, buf_value: bG8=}]
        extra_source_addresses: [{address: {address: ::1, port_value: 0}, socket_options: {}}]
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 2, keepalive_interval: 2, keepalive_probes: 30}}
      cleanup_interval: 1s
      alt_stat_name: application
    - {name: admin, load_assignment: {cluster_name: admin, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: "@sigil-proxy"}}}}]}]}}
served:
  listeners:
  - name: grants
    version: |
      served
      plaintext 
      spiffe://
    sha256: 2a0a29054ad12309
    resource:
      name: grants
      filter_chains:
      - {name: nobody}
      - filters:
        - name: application
          config_discovery:
            config_source:
              api_config_source:
                api_type: DELTA_GRPC
                grpc_services: [{envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}}]
                set_node_on_first_message_only: true
              initial_fetch_timeout: 0s
            type_urls: [type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy]
        name: "plaintext "
      - {filters: = strict/grants#2/grants/plaintext /filters, name: spiffe://}
      per_connection_buffer_limit_bytes: 131072
      listener_filters:
      - = strict/inbound/original_dst
      - name: envoy.filters.listener.set_filter_state
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config
          on_accept:
          - object_key: envoy.tcp_proxy.cluster
            format_string: {text_format_source: {inline_string: "%FILTER_STATE(sigil.cluster:PLAIN)%"}, omit_empty_values: true}
            skip_if_empty: true
      access_log:
      - name: envoy.access_loggers.grpc
        filter: {response_flag_filter: {flags: [NR, UF]}}
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
          common_config:
            log_name: failed
            grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}
            custom_tags:
            - {tag: call, value: "%FILTER_STATE(sigil.call:PLAIN)%"}
            - {tag: own_id, value: "%FILTER_STATE(sigil.own_id:PLAIN)%"}
            - {tag: grant, value: "%FILTER_CHAIN_NAME%"}
      internal_listener: {}
      stat_prefix: grants
      filter_chain_matcher:
        matcher_tree:
          input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.FilterStateInput, key: sigil.call}}
          prefix_match_map:
            map:
              nobody: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: nobody}}}
              "plaintext ": {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: "plaintext "}}}
              spiffe://: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: spiffe://}}}
  clusters:
  - name: 10.96.0.1:80
    version: nu9bxaTB921J7Qny
    sha256: 39d22eb9ad3afcaa
    resource:
      name: 10.96.0.1:80
      type: ORIGINAL_DST
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      lb_policy: CLUSTER_PROVIDED
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      cleanup_interval: 3600s
      upstream_bind_config:
        source_address: {address: 0.0.0.0, port_value: 0}
        socket_options: [{name: 2, int_value: 192}, {level: 1, name: 12, int_value: 5}, {level: 1, name: 7, int_value: 212992}, {level: 1, name: 72, int_value: 0}]
      transport_socket:
        name: envoy.transport_sockets.tls
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
          common_tls_context:
            tls_params: {tls_minimum_protocol_version: TLSv1_3, tls_maximum_protocol_version: TLSv1_3}
            tls_certificate_sds_secret_configs: = strict/inbound/mesh/tls/tls_certificate_sds_secret_configs
            combined_validation_context:
              default_validation_context: {match_typed_subject_alt_names: [{san_type: URI, matcher: {exact: spiffe://example.test/ns/shop/sa/web}}]}
              validation_context_sds_secret_config: = strict/inbound/mesh/tls/spiffe://example.test
            alpn_protocols: [sigil]
          sni: sigil
          max_session_keys: 0
      alt_stat_name: mesh
      upstream_connection_options: {tcp_keepalive: {keepalive_probes: 30, keepalive_time: 15, keepalive_interval: 5}}
  - name: 10.96.0.2:80
    version: nu9bxaTB921J7Qny
    sha256: 032e5b80c40deed1
    resource:
      name: 10.96.0.2:80
      type: ORIGINAL_DST
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      lb_policy: CLUSTER_PROVIDED
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      cleanup_interval: 3600s
      upstream_bind_config: = strict/10.96.0.1:80/10.96.0.1:80/upstream_bind_config
      transport_socket: = strict/10.96.0.1:80/10.96.0.1:80/tls
      alt_stat_name: mesh
      upstream_connection_options: {tcp_keepalive: {keepalive_probes: 30, keepalive_time: 15, keepalive_interval: 5}}
  - name: "[fd01::1]:443"
    version: Hbe6zMpRqMSPG8H5,h2
    sha256: 9d74cfbaa5ab0e74
    resource:
      name: "[fd01::1]:443"
      type: ORIGINAL_DST
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      lb_policy: CLUSTER_PROVIDED
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      cleanup_interval: 3600s
      upstream_bind_config:
        source_address: {address: "::", port_value: 0}
        socket_options:
        - {level: 41, name: 16, int_value: 192}
        - {level: 1, name: 12, int_value: 5}
        - {level: 1, name: 7, int_value: 212992}
        - {level: 1, name: 72, int_value: 0}
      transport_socket:
        name: envoy.transport_sockets.tls
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
          common_tls_context:
            tls_params: {tls_minimum_protocol_version: TLSv1_3, tls_maximum_protocol_version: TLSv1_3}
            tls_certificate_sds_secret_configs: = strict/inbound/mesh/tls/tls_certificate_sds_secret_configs
            combined_validation_context:
              default_validation_context:
                match_typed_subject_alt_names:
                - {san_type: URI, matcher: {exact: spiffe://example.test/ns/shop/sa/gateway}}
                - {san_type: URI, matcher: {exact: spiffe://example.test/ns/shop/sa/web}}
              validation_context_sds_secret_config: = strict/inbound/mesh/tls/spiffe://example.test
            alpn_protocols: [sigil, h2]
          sni: sigil
          max_session_keys: 0
      alt_stat_name: mesh
      upstream_connection_options: {tcp_keepalive: {keepalive_probes: 30, keepalive_time: 15, keepalive_interval: 5}}
  - name: 10.96.0.2:80/pool
    version: nu9bxaTB921J7Qny
    sha256: d8c097e273df22c3
    resource:
      name: 10.96.0.2:80/pool
      type: STATIC
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      cleanup_interval: 3600s
      upstream_bind_config: = strict/10.96.0.1:80/10.96.0.1:80/upstream_bind_config
      transport_socket: = strict/10.96.0.1:80/10.96.0.1:80/tls
      alt_stat_name: mesh
      upstream_connection_options: {tcp_keepalive: {keepalive_probes: 30, keepalive_time: 15, keepalive_interval: 5}}
      load_assignment:
        cluster_name: 10.96.0.2:80/pool
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 10.96.0.2, port_value: 80}}}}]}]
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          use_downstream_protocol_config:
            http_protocol_options: = strict/grants/http_protocol_options
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 20}
          common_http_protocol_options: {max_headers_count: 1000, max_response_headers_kb: 1024, max_requests_per_connection: 100, max_connection_duration: 30s, idle_timeout: 1s}
  - name: 10.244.0.3:80/0
    version: nu9bxaTB921J7Qny
    sha256: 2f35a6c63240d8d9
    resource:
      name: 10.244.0.3:80/0
      type: ORIGINAL_DST
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      lb_policy: CLUSTER_PROVIDED
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      cleanup_interval: 3600s
      upstream_bind_config: = strict/10.96.0.1:80/10.96.0.1:80/upstream_bind_config
      transport_socket: = strict/10.96.0.1:80/10.96.0.1:80/tls
      alt_stat_name: mesh
      upstream_connection_options: {tcp_keepalive: {keepalive_probes: 30, keepalive_time: 15, keepalive_interval: 5}}
  - name: 10.244.0.4:80/0
    version: plaintext
    sha256: 873ae1f42bc0d779
    resource:
      name: 10.244.0.4:80/0
      type: ORIGINAL_DST
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      lb_policy: CLUSTER_PROVIDED
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      cleanup_interval: 3600s
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      alt_stat_name: passthrough
      upstream_connection_options: {tcp_keepalive: {keepalive_probes: 30, keepalive_time: 15, keepalive_interval: 5}}
  filters:
  - name: application
    version: iCt2-A-iqasLckQU
    sha256: e0baf3d619cc4964
    resource:
      name: application
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
        stat_prefix: application
        cluster: application
        idle_timeout: 0s
        access_log:
        - name: envoy.access_loggers.grpc
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
            common_config: {log_name: in, grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}, custom_tags: = strict/grants#2/grants/grpc/custom_tags}
          filter: {log_type_filter: {types: [TcpUpstreamConnected, TcpPeriodic]}}
        access_log_options: {flush_access_log_on_connected: true, access_log_flush_interval: 60s}
  - name: enforcement
    version: bLyJi2F18vcEauQz
    sha256: 663cbb2a2652e5fa
    resource: {name: enforcement, typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config, on_accept: []}}
  - name: inspection
    version: SKUmL2tBIHZh12Hk
    sha256: 94fd68f7828585cd
    resource: {name: inspection, typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector}}
  - name: destinations
    version: "UdslywJwsZiWGnzQ 0 10.244.0.3:"
    sha256: be80d320c307daa8
    resource:
      name: destinations
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
        on_new_connection:
        - object_key: envoy.tcp_proxy.cluster
          format_string:
            text_format_source:
              inline_string: "%CEL('sigil.pod_network' in filter_state || destination.address.startsWith('10.244.0.3:') ? destination.address : '')%%CEL('sigil.pod_network' in filter_state || destination.address.startsWith('10.244.0.3:') ? '/0' : '')%"
            omit_empty_values: true
          skip_if_empty: true
        - object_key: envoy.tcp_proxy.cluster
          format_string:
            text_format_source: {inline_string: "%CEL(destination.address in ['10.96.0.1:80','10.96.0.2:80','[fd01::1]:443'] ? destination.address : '')%"}
            omit_empty_values: true
          skip_if_empty: true
  - name: pod_networks
    version: qIDGrOejcrnlK4wi
    sha256: 02123ed938452d28
    resource:
      name: pod_networks
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
        on_new_connection:
        - object_key: sigil.pod_network
          factory_key: envoy.string
          format_string: {text_format_source: {inline_string: "%CEL(destination.address.startsWith('10.244.0.') ? 'true' : '')%"}, omit_empty_values: true}
          skip_if_empty: true
  - name: pooled
    version: a40A843QoPkgcPrb
    sha256: e40d8a07f5bc494f
    resource:
      name: pooled
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config
        on_accept:
        - object_key: sigil.pooled
          factory_key: envoy.string
          format_string: {text_format_source: {inline_string: "%CEL(destination.address in ['10.96.0.2:80'] ? 'true' : '')%"}, omit_empty_values: true}
          skip_if_empty: true
rules:
- name: sigil_zone
  parts:
  - table inet sigil_zone; delete table inet sigil_zone; table inet sigil_zone {
  - |-
    chain output {
    type filter hook output priority -300
    meta priority 0:5 ct original zone set 1337
    }
  - set own4 { type ipv4_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 262144; }
  - set own6 { type ipv6_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 262144; }
  - |-
    chain output {
    tcp flags & (syn | fin) == 0 meta skuid >= 0 return
    oifname lo return
    meta priority 0:5 goto own
    tcp flags & syn == syn delete @own4 { ip daddr . tcp dport . tcp sport } return
    tcp flags & syn == syn delete @own6 { ip6 daddr . tcp dport . tcp sport } return
    ip daddr . tcp dport . tcp sport @own4 ct original zone set 1337
    ip6 daddr . tcp dport . tcp sport @own6 ct original zone set 1337
    }
  - |-
    chain own {
    update @own4 { ip daddr . tcp dport . tcp sport }
    update @own6 { ip6 daddr . tcp dport . tcp sport }
    }
    }
- name: sigil
  parts:
  - table inet sigil; delete table inet sigil; table inet sigil {
  - |-
    chain outbound {
    type nat hook output priority -100
    meta skuid 1337 ip saddr 127.0.0.6 dnat ip to 10.244.0.2
    meta skuid 1337 ip6 saddr ::1 ip6 daddr != ::1 dnat ip6 to fd00::2
    meta skuid 1337 return
    oifname lo return
    tcp dport { 53, 15006, 15020-15039 } return
    meta l4proto tcp redirect to :15001
    }
  - |-
    chain as_client {
    type nat hook postrouting priority 100
    meta skuid 1337 ip saddr 127.0.0.6 snat ip to ct original ip daddr ^ 15.0.0.0
    meta skuid 1337 ip6 saddr ::1 ip6 daddr != ::1 snat ip6 to ct original ip6 daddr ^ 1000::
    }
  - |-
    chain leaving {
    type filter hook postrouting priority 110
    ct state established meta skuid 1337 return
    oifname lo goto to_sidecar
    ct state established,related return
    ct original ip6 saddr ::1 drop
    meta skuid 1337 ip ttl 160-192 tcp flags & syn == syn tcp window set 61453
    meta skuid 1337 ip6 hoplimit 160-192 tcp flags & syn == syn tcp window set 61453
    meta skuid 1337 return
    fib saddr type != local return
    ct state invalid tcp flags & rst == 0 drop
    ct state new tcp flags & (syn | ack) != syn drop
    }
  - |-
    chain to_sidecar {
    ct direction reply ct original ip saddr 127.0.0.6 goto delay_reset
    ct direction reply ct original ip6 saddr ::1 ct status dnat goto delay_reset
    ct direction original ct status dnat tcp dport 15001 goto delay_reset
    }
  - set has_sent { typeof ct id; flags dynamic, timeout; timeout 150ms; size 65536; }
  - |-
    chain delay_reset {
    tcp flags & rst != 0 ct id @has_sent drop
    tcp flags & psh != 0 update @has_sent { ct id }
    }
  - set unmarked4 { type ipv4_addr; flags dynamic, timeout; timeout 1d; size 65536; }
  - set unmarked6 { type ipv6_addr; flags dynamic, timeout; timeout 1d; size 65536; }
  - |-
    chain inbound {
    type nat hook prerouting priority -101
    fib daddr type != local return
    meta l4proto != tcp return
    iifname != lo ip daddr 127.0.0.0/8 drop
    tcp dport 15020 redirect to :15021
    tcp dport { 15006, 15021 } return
    tcp dport { 0 } return
    ip ttl 160-192 goto inspected
    ip6 hoplimit 160-192 goto inspected
    tcp window 61453 goto inspected
    ip saddr @unmarked4 goto inspected
    ip6 saddr @unmarked6 goto inspected
    tcp dport != { 0 } goto inspected
    }
  - |-
    chain inspected {
    meta l4proto tcp socket transparent 0-1 ip daddr 10.244.0.2 redirect to :15038
    meta l4proto tcp socket transparent 0-1 ip6 saddr { 2000::/4, fc00::/7 } ip6 daddr fd00::2 redirect to :15038
    meta l4proto tcp socket transparent 0-1 redirect to :15006
    meta l4proto tcp redirect to :15020
    }
  - |-
    chain uninspected {
    type nat hook prerouting priority -99
    fib daddr type != local return
    meta l4proto != tcp return
    iifname != lo ip daddr 127.0.0.0/8 drop
    tcp dport 15020 redirect to :15021
    tcp dport { 15006, 15021 } return
    tcp dport { 0 } return
    meta l4proto tcp socket transparent 0-1 ip daddr 10.244.0.2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 ip6 saddr { 2000::/4, fc00::/7 } ip6 daddr fd00::2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 redirect to :15037
    meta l4proto tcp redirect to :15020
    }
  - |-
    chain arriving {
    type filter hook input priority 0
    ct state established th dport != 15037 th dport != 15039 return
    tcp dport { 15037, 15039 } jump learn
    iifname != lo meta l4proto tcp ct state invalid drop
    iifname != lo tcp dport 15020 reject with tcp reset
    iifname lo tcp flags & (syn | ack) == syn ct original ip saddr 127.0.0.6 goto refuse_closed
    }
  - |-
    chain learn {
    tcp doff 8 @th,256,8 22 @th,1016,56 0x0005736967696c update @unmarked4 { ip saddr } reject with tcp reset
    tcp doff 8 @th,256,8 22 @th,1016,56 0x0005736967696c update @unmarked6 { ip6 saddr } reject with tcp reset
    tcp doff 5 @th,160,8 22 @th,920,56 0x0005736967696c update @unmarked4 { ip saddr } reject with tcp reset
    tcp doff 5 @th,160,8 22 @th,920,56 0x0005736967696c update @unmarked6 { ip6 saddr } reject with tcp reset
    }
  - |-
    chain refuse_closed {
    socket transparent 0-1 return
    meta l4proto tcp reject with tcp reset
    }
    }
- name: sigil_guard
  parts:
  - table inet sigil_guard; delete table inet sigil_guard; table inet sigil_guard {
  - set blocked4 { type ipv4_addr; flags dynamic, timeout; timeout 30s; size 65536; }
  - set blocked6 { type ipv6_addr; flags dynamic, timeout; timeout 30s; size 65536; }
  - set enforced { type inet_proto; flags dynamic; size 8; }
  - |-
    chain sending {
    type filter hook output priority 1
    tcp flags & syn == syn jump opening
    oifname lo return
    ct mark & (0x04000000 | 0x08000000) == 0x04000000 jump first_bytes
    ip ttl 192 ip daddr @blocked4 meta priority 0:5 reject with tcp reset
    ip6 hoplimit 192 ip6 daddr @blocked6 meta priority 0:5 reject with tcp reset
    }
  - |-
    chain receiving {
    type filter hook input priority 1
    tcp urgptr 21319 tcp window 61463 tcp flags & (syn | ack | urg) == syn | ack ct mark set ct mark | 0x04000000
    }
  - |-
    chain opening {
    tcp sport { 15006, 15038 } ct direction reply ct original proto-dst != { 0 } tcp window set 61463 tcp urgptr set 21319
    tcp flags & ack == ack return
    meta skuid 1337 jump from_sidecar
    ct mark set ct mark & 4093640703
    }
  - |-
    chain from_sidecar {
    meta priority 0:1 goto signal
    meta priority 0:3 meta l4proto @enforced reject with tcp reset
    ip ttl 192 delete @blocked4 { ip daddr }
    ip6 hoplimit 192 delete @blocked6 { ip6 daddr }
    }
  - |-
    chain signal {
    ip daddr 127.0.0.1 add @enforced { meta l4proto } reject with tcp reset
    update @blocked4 { ip daddr } reject with tcp reset
    update @blocked6 { ip6 daddr } reject with tcp reset
    }
  - |-
    chain unlisted {
    ip daddr { 127.0.0.1, 10.244.0.2 } return
    ip6 daddr { ::1, fd00::2 } return
    tcp dport 53 return
    ct state invalid drop
    ct mark set ct mark | 0x04000000
    }
  - |-
    chain first_bytes {
    tcp doff 8 @th,256,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 8 @th,256,8 0-255 goto withhold
    tcp doff 5 @th,160,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 5 @th,160,8 0-255 goto withhold
    tcp doff 6 @th,192,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 6 @th,192,8 0-255 goto withhold
    tcp doff 7 @th,224,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 7 @th,224,8 0-255 goto withhold
    tcp doff 9 @th,288,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 9 @th,288,8 0-255 goto withhold
    tcp doff 10 @th,320,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 10 @th,320,8 0-255 goto withhold
    tcp doff 11 @th,352,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 11 @th,352,8 0-255 goto withhold
    tcp doff 12 @th,384,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 12 @th,384,8 0-255 goto withhold
    tcp doff 13 @th,416,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 13 @th,416,8 0-255 goto withhold
    tcp doff 14 @th,448,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 14 @th,448,8 0-255 goto withhold
    tcp doff 15 @th,480,16 0x1603 ct mark set ct mark | 0x08000000 return
    tcp doff 15 @th,480,8 0-255 goto withhold
    }
  - |-
    chain withhold {
    counter reject with tcp reset
    }
    }
- name: sigil_failures
  parts:
  - table inet sigil_failures; delete table inet sigil_failures; table inet sigil_failures {
  - set open_ip { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 1s; size 65536; }
  - set called_ip { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 10s; size 65536; }
  - set asked_ip { type ipv4_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - set answered_ip { type ipv4_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - |-
    chain leaving_ip {
    type filter hook output priority -301
    tcp flags & (syn | rst) == 0 return
    tcp flags == rst ip daddr . tcp dport . tcp sport @asked_ip tcp sequence set tcp sequence ^ RANDOM notrack return
    tcp flags & (syn | ack) != syn return
    delete @asked_ip { ip daddr . tcp dport . tcp sport }
    ip daddr . tcp dport . tcp sport @answered_ip delete @answered_ip { ip daddr . tcp dport . tcp sport } return
    ip daddr . tcp dport @open_ip return
    meta nfproto ipv4 goto choose
    }
  - |-
    chain check_ip {
    tcp doff 10 meta length 60 update @asked_ip { ip daddr . tcp dport . tcp sport } notrack
    tcp doff 8 meta length 52 update @asked_ip { ip daddr . tcp dport . tcp sport } notrack
    }
  - |-
    chain arriving_ip {
    type filter hook prerouting priority -301
    tcp flags & (syn | rst) == 0 return
    iifname lo return
    tcp flags & (syn | ack) == syn | ack update @called_ip { ip saddr . tcp sport limit rate over 1/hour burst 8 packets } update @open_ip { ip saddr . tcp sport }
    tcp flags & (rst | ack) == rst | ack tcp sequence 0 delete @open_ip { ip saddr . tcp sport }
    ip saddr . tcp sport . tcp dport @asked_ip goto answer_ip
    }
  - |-
    chain answer_ip {
    tcp flags & (syn | ack) == syn drop
    notrack
    tcp flags & syn == syn tcp ackseq set tcp ackseq ^ RANDOM update @answered_ip { ip saddr . tcp sport . tcp dport }
    }
  - set open_ip6 { type ipv6_addr . inet_service; flags dynamic, timeout; timeout 1s; size 65536; }
  - set called_ip6 { type ipv6_addr . inet_service; flags dynamic, timeout; timeout 10s; size 65536; }
  - set asked_ip6 { type ipv6_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - set answered_ip6 { type ipv6_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - |-
    chain leaving_ip6 {
    type filter hook output priority -301
    tcp flags & (syn | rst) == 0 return
    tcp flags == rst ip6 daddr . tcp dport . tcp sport @asked_ip6 tcp sequence set tcp sequence ^ RANDOM notrack return
    tcp flags & (syn | ack) != syn return
    delete @asked_ip6 { ip6 daddr . tcp dport . tcp sport }
    ip6 daddr . tcp dport . tcp sport @answered_ip6 delete @answered_ip6 { ip6 daddr . tcp dport . tcp sport } return
    ip6 daddr . tcp dport @open_ip6 return
    meta nfproto ipv6 goto choose
    }
  - |-
    chain check_ip6 {
    tcp doff 10 meta length 80 update @asked_ip6 { ip6 daddr . tcp dport . tcp sport } notrack
    tcp doff 8 meta length 72 update @asked_ip6 { ip6 daddr . tcp dport . tcp sport } notrack
    }
  - |-
    chain arriving_ip6 {
    type filter hook prerouting priority -301
    tcp flags & (syn | rst) == 0 return
    iifname lo return
    tcp flags & (syn | ack) == syn | ack update @called_ip6 { ip6 saddr . tcp sport limit rate over 1/hour burst 8 packets } update @open_ip6 { ip6 saddr . tcp sport }
    tcp flags & (rst | ack) == rst | ack tcp sequence 0 delete @open_ip6 { ip6 saddr . tcp sport }
    ip6 saddr . tcp sport . tcp dport @asked_ip6 goto answer_ip6
    }
  - |-
    chain answer_ip6 {
    tcp flags & (syn | ack) == syn drop
    notrack
    tcp flags & syn == syn tcp ackseq set tcp ackseq ^ RANDOM update @answered_ip6 { ip6 saddr . tcp sport . tcp dport }
    }
  - |-
    chain choose {
    meta skuid 1337 return
    oifname lo return
    tcp dport { 53, 15006, 15020-15039 } return
    ip daddr { 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16, 34.118.224.0/20, 240.0.0.0/4 } goto check_ip
    ip daddr 10.244.0.2/16 goto check_ip
    ip6 daddr fc00::/7 goto check_ip6
    ip6 daddr fd00::2/56 goto check_ip6
    }
  - set heard { typeof ct id; flags dynamic, timeout; timeout 10020ms; size 262144; }
  - set just_probed { typeof ct id; flags dynamic, timeout; timeout 28800ms; size 262144; }
  - set probed { typeof ct id; flags dynamic, timeout; timeout 72000ms; size 262144; }
  - |-
    chain sending {
    type filter hook output priority 0
    oifname lo return
    ip6 saddr ::1 return
    ct state established meta skuid 1337 meta l4proto tcp ct id != @heard goto silent
    }
  - |-
    chain silent {
    ct id @just_probed return
    ct id @probed meta l4proto tcp reject with tcp reset
    add @just_probed { ct id } add @probed { ct id }
    }
  - |-
    chain receiving {
    type filter hook input priority 1
    iifname lo return
    meta l4proto != tcp return
    ct id != @heard delete @just_probed { ct id } delete @probed { ct id }
    update @heard { ct id }
    }
    }
