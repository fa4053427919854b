node:
  id: orders
  cluster: sigil
admin:
  address:
    socket_address:
      address: 127.0.0.1
      port_value: 9901
overload_manager:
  resource_monitors:
    - name: envoy.resource_monitors.global_downstream_max_connections
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig
        max_active_downstream_connections: 50000
layered_runtime:
  layers:
    - name: sigil
      static_layer:
        envoy.reloadable_features.max_response_headers_size_kb: "1024"
    - name: admin
      admin_layer: {}
static_resources:
  clusters:
    - name: sigil_agent
      type: STATIC
      connect_timeout: 1s
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          explicit_http_config:
            http2_protocol_options:
              connection_keepalive:
                interval: 30s
                timeout: 5s
      load_assignment:
        cluster_name: sigil_agent
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    pipe:
                      path: /run/spire/agent-sockets/spire-agent.sock
    - name: inbound_8443_app
      type: STATIC
      connect_timeout: 1s
      load_assignment:
        cluster_name: inbound_8443_app
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address:
                      address: 127.0.0.1
                      port_value: 8080
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers:
        thresholds:
          - max_connections: 2147483647
            max_pending_requests: 2147483647
            max_requests: 2147483647
            max_retries: 2147483647
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options:
            max_headers_count: 1000
          explicit_http_config:
            http_protocol_options:
              enable_trailers: true
              header_key_format:
                stateful_formatter:
                  name: envoy.http.header_formatters.preserve_case
                  typed_config:
                    "@type": type.googleapis.com/envoy.extensions.http.header_formatters.preserve_case.v3.PreserveCaseFormatterConfig
                    forward_reason_phrase: true
    - name: inbound_8443_app+grpc
      type: STATIC
      connect_timeout: 1s
      load_assignment:
        cluster_name: inbound_8443_app
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address:
                      address: 127.0.0.1
                      port_value: 8080
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers:
        thresholds:
          - max_connections: 2147483647
            max_pending_requests: 2147483647
            max_requests: 2147483647
            max_retries: 2147483647
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options:
            max_headers_count: 1000
          use_downstream_protocol_config:
            http_protocol_options:
              enable_trailers: true
              header_key_format:
                stateful_formatter:
                  name: envoy.http.header_formatters.preserve_case
                  typed_config:
                    "@type": type.googleapis.com/envoy.extensions.http.header_formatters.preserve_case.v3.PreserveCaseFormatterConfig
                    forward_reason_phrase: true
            http2_protocol_options:
              initial_stream_window_size: 393216
              initial_connection_window_size: 2147483647
              max_concurrent_streams: 100
    - name: sigil+pause
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers:
        thresholds:
          - max_connections: 2147483647
            max_pending_requests: 2147483647
            max_requests: 2147483647
            max_retries: 2147483647
      load_assignment:
        cluster_name: sigil+pause
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    pipe:
                      path: /dev/null
  listeners:
    - name: inbound_8443
      address:
        socket_address:
          address: 0.0.0.0
          port_value: 8443
      filter_chains:
        - transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              require_client_certificate: true
              disable_stateless_session_resumption: true
              disable_stateful_session_resumption: true
              common_tls_context:
                tls_params:
                  tls_minimum_protocol_version: TLSv1_2
                  tls_maximum_protocol_version: TLSv1_3
                tls_certificate_sds_secret_configs:
                  - name: default
                    sds_config:
                      resource_api_version: V3
                      initial_fetch_timeout: 0s
                      api_config_source:
                        api_type: GRPC
                        transport_api_version: V3
                        set_node_on_first_message_only: true
                        grpc_services:
                          - envoy_grpc:
                              cluster_name: sigil_agent
                              retry_policy:
                                retry_back_off:
                                  base_interval: 0.2s
                                  max_interval: 2s
                combined_validation_context:
                  default_validation_context:
                    match_typed_subject_alt_names:
                      - san_type: URI
                        matcher:
                          exact: spiffe://example.org/ns/sigil-example/sa/web
                  validation_context_sds_secret_config:
                    name: ROOTCA
                    sds_config:
                      resource_api_version: V3
                      initial_fetch_timeout: 0s
                      api_config_source:
                        api_type: GRPC
                        transport_api_version: V3
                        set_node_on_first_message_only: true
                        grpc_services:
                          - envoy_grpc:
                              cluster_name: sigil_agent
                              retry_policy:
                                retry_back_off:
                                  base_interval: 0.2s
                                  max_interval: 2s
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: inbound_8443
                stream_idle_timeout: 0s
                max_request_headers_kb: 128
                request_headers_timeout: 10s
                delayed_close_timeout: 0s
                server_header_transformation: PASS_THROUGH
                upgrade_configs:
                  - upgrade_type: websocket
                http_protocol_options:
                  enable_trailers: true
                  header_key_format:
                    stateful_formatter:
                      name: envoy.http.header_formatters.preserve_case
                      typed_config:
                        "@type": type.googleapis.com/envoy.extensions.http.header_formatters.preserve_case.v3.PreserveCaseFormatterConfig
                        forward_reason_phrase: true
                  accept_http_10: true
                  default_host_for_http_10: localhost
                  allow_custom_methods: true
                http2_protocol_options:
                  initial_stream_window_size: 393216
                  initial_connection_window_size: 2147483647
                  max_concurrent_streams: 16384
                proxy_100_continue: true
                common_http_protocol_options:
                  max_headers_count: 1000
                  max_connection_duration: 3600s
                forward_client_cert_details: SANITIZE_SET
                set_current_client_cert_details:
                  uri: true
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
                  - name: envoy.filters.http.lua
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                      default_source_code:
                        inline_string: |-
                          function envoy_on_request(request)
                            local trailers = request:trailers()
                            if trailers then trailers:remove('x-forwarded-client-cert') end
                          end
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
                route_config:
                  virtual_hosts:
                    - name: all
                      domains:
                        - "*"
                      routes:
                        - match:
                            prefix: /
                            grpc: {}
                          route:
                            cluster: inbound_8443_app+grpc
                            timeout: 0s
                            retry_policy:
                              retry_on: connect-failure,refused-stream,reset-before-request
                              num_retries: 10
                        - match:
                            prefix: /
                          route:
                            cluster: inbound_8443_app
                            timeout: 0s
                            retry_policy:
                              retry_on: connect-failure,refused-stream,reset-before-request
                              num_retries: 10
