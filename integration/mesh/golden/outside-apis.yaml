# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node: {metadata: {identity: spiffe://example.test/ns/shop/sa/orders, trustDomain: example.test, fetchTimeout: 0s, httpPorts: "", signals: blocks}}
  admin: = strict/admin
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions: = strict/bootstrap_extensions
  dynamic_resources: = strict/dynamic_resources
  static_resources:
    listeners:
    - = strict/inbound
    - = strict/outbound
    - = strict/status
    - name: api_billing
      address: {socket_address: {address: 127.0.0.1, port_value: 9001}}
      filter_chains:
      - filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stat_prefix: api_billing
            stream_idle_timeout: 0s
            max_request_headers_kb: 128
            request_headers_timeout: 10s
            delayed_close_timeout: 0s
            server_header_transformation: PASS_THROUGH
            upgrade_configs: [{upgrade_type: websocket}]
            http_protocol_options: {accept_http_10: true, default_host_for_http_10: localhost, ignore_http_11_upgrade: [{prefix: TLS/}]}
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 16384}
            generate_request_id: false
            scheme_header_transformation: {match_upstream: true}
            route_config:
              request_headers_to_remove: [x-forwarded-proto, x-forwarded-host, forwarded]
              ignore_port_in_host_matching: true
              virtual_hosts:
              - name: billing
                domains: [127.0.0.1, localhost]
                routes:
                - {match: {path: /.sigil/has-token}, direct_response: {status: 200}}
                - {match: {prefix: /, headers: [{name: :method, string_match: {exact: TRACE, ignore_case: true}}]}, direct_response: {status: 405}}
                - match: {prefix: /, headers: [{name: upgrade, string_match: {exact: websocket, ignore_case: true}}]}
                  route:
                    host_rewrite_literal: api.example.com
                    timeout: 0s
                    retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}
                    cluster: api_billing_http1
                - match: {prefix: /, headers: [{name: :method, string_match: {safe_regex: {regex: GET|HEAD}}}]}
                  route: {host_rewrite_literal: api.example.com, timeout: 0s, retry_policy: {retry_on: reset, num_retries: 10}, cluster: api_billing}
                - match: {prefix: /}
                  route:
                    host_rewrite_literal: api.example.com
                    timeout: 0s
                    retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}
                    cluster: api_billing
            http_filters:
            - = strict/outbound/pooled#2/http_connection_manager/lua
            - name: envoy.filters.http.credential_injector
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.credential_injector.v3.CredentialInjector
                overwrite: true
                credential:
                  name: envoy.http.injected_credentials.generic
                  typed_config:
                    "@type": type.googleapis.com/envoy.extensions.http.injected_credentials.generic.v3.Generic
                    credential:
                      name: token:billing:spiffe://example.test/ns/shop/sa/orders
                      sds_config:
                        initial_fetch_timeout: 5s
                        api_config_source:
                          api_type: GRPC
                          set_node_on_first_message_only: true
                          grpc_services:
                          - envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}
                            initial_metadata: [{key: sigil-destination, value: api.example.com}]
                    header: authorization
                    header_value_prefix: "Bearer "
            - = strict/outbound/pooled#2/http_connection_manager/router
            local_reply_config:
              mappers:
              - filter: {status_code_filter: {comparison: {op: EQ, value: {default_value: 401}}}}
                status_code: 503
                body_format_override:
                  text_format_source:
                    inline_string: |
                      sigil: no token for the API %CEL(xds.virtual_host_name)%; "sigil-agent sds list" at the agent of this node says why
            access_log:
            - name: envoy.access_loggers.open_telemetry
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig
                grpc_service:
                  envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}
                  initial_metadata: [{key: sigil-token-name, value: token:billing:spiffe://example.test/ns/shop/sa/orders}]
              filter: {status_code_filter: {comparison: {op: EQ, value: {default_value: 401}}}}
    - name: api_9001
      internal_listener: {}
      per_connection_buffer_limit_bytes: 131072
      filter_chains:
      - filters:
        - name: envoy.filters.network.tcp_proxy
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
            stat_prefix: api_9001
            cluster: api_9001
            idle_timeout: 0s
    - name: api_mail
      address: {socket_address: {address: 127.0.0.1, port_value: 9002}}
      filter_chains:
      - filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stat_prefix: api_mail
            stream_idle_timeout: 0s
            max_request_headers_kb: 128
            request_headers_timeout: 10s
            delayed_close_timeout: 0s
            server_header_transformation: PASS_THROUGH
            upgrade_configs: [{upgrade_type: websocket}]
            http_protocol_options: {accept_http_10: true, default_host_for_http_10: localhost, ignore_http_11_upgrade: [{prefix: TLS/}]}
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 16384}
            generate_request_id: false
            scheme_header_transformation: {match_upstream: true}
            route_config:
              request_headers_to_remove: [x-forwarded-proto, x-forwarded-host, forwarded]
              ignore_port_in_host_matching: true
              virtual_hosts:
              - name: mail
                domains: [127.0.0.1, localhost]
                routes:
                - {match: {path: /.sigil/has-token}, direct_response: {status: 200}}
                - {match: {prefix: /, headers: [{name: :method, string_match: {exact: TRACE, ignore_case: true}}]}, direct_response: {status: 405}}
                - match: {prefix: /, headers: [{name: upgrade, string_match: {exact: websocket, ignore_case: true}}]}
                  route:
                    host_rewrite_literal: api.example.com:8443
                    timeout: 0s
                    retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}
                    cluster: api_mail_http1
                - match: {prefix: /, headers: [{name: :method, string_match: {safe_regex: {regex: GET|HEAD}}}]}
                  route: {host_rewrite_literal: api.example.com:8443, timeout: 0s, retry_policy: {retry_on: reset, num_retries: 10}, cluster: api_mail}
                - match: {prefix: /}
                  route:
                    host_rewrite_literal: api.example.com:8443
                    timeout: 0s
                    retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}
                    cluster: api_mail
            http_filters:
            - = strict/outbound/pooled#2/http_connection_manager/lua
            - name: envoy.filters.http.credential_injector
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.credential_injector.v3.CredentialInjector
                overwrite: true
                credential:
                  name: envoy.http.injected_credentials.generic
                  typed_config:
                    "@type": type.googleapis.com/envoy.extensions.http.injected_credentials.generic.v3.Generic
                    credential:
                      name: token:mail:spiffe://example.test/ns/shop/sa/orders
                      sds_config:
                        initial_fetch_timeout: 5s
                        api_config_source:
                          api_type: GRPC
                          set_node_on_first_message_only: true
                          grpc_services:
                          - envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}
                            initial_metadata: [{key: sigil-destination, value: api.example.com:8443}]
                    header: x-api-key
                    header_value_prefix: ""
            - = strict/outbound/pooled#2/http_connection_manager/router
            local_reply_config: = outside-apis/api_billing/http_connection_manager/local_reply_config
            access_log:
            - name: envoy.access_loggers.open_telemetry
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig
                grpc_service:
                  envoy_grpc: {cluster_name: sigil_agent, retry_policy: {retry_back_off: {base_interval: 0.2s, max_interval: 2s}}}
                  initial_metadata: [{key: sigil-token-name, value: token:mail:spiffe://example.test/ns/shop/sa/orders}]
              filter: {status_code_filter: {comparison: {op: EQ, value: {default_value: 401}}}}
    - name: api_9002
      internal_listener: {}
      per_connection_buffer_limit_bytes: 131072
      filter_chains:
      - filters:
        - name: envoy.filters.network.tcp_proxy
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
            stat_prefix: api_9002
            cluster: api_9002
            idle_timeout: 0s
    clusters:
    - = strict/sigil_agent
    - = strict/grants
    - = strict/passthrough
    - = strict/sigil+pause
    - = strict/application
    - = strict/application_as_client
    - {name: admin, load_assignment: {cluster_name: admin, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: "@sigil-proxy"}}}}]}]}}
    - name: api_billing
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment: {cluster_name: api_9001, endpoints: [{lb_endpoints: [{endpoint: {address: {envoy_internal_address: {server_listener_name: api_9001}}}}]}]}
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          auto_config: {http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 100}}
      transport_socket:
        name: envoy.transport_sockets.tls
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
          sni: api.example.com
          common_tls_context:
            tls_params: {tls_maximum_protocol_version: TLSv1_3}
            validation_context:
              trusted_ca: {filename: /etc/ssl/certs/ca-certificates.crt}
              match_typed_subject_alt_names: [{san_type: DNS, matcher: {exact: api.example.com}}]
    - name: api_billing_http1
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment: {cluster_name: api_9001, endpoints: [{lb_endpoints: [{endpoint: {address: {envoy_internal_address: {server_listener_name: api_9001}}}}]}]}
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions: {"@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions, explicit_http_config: {http_protocol_options: {}}}
      transport_socket: = outside-apis/api_billing#2/tls
    - name: api_9001
      cluster_type:
        name: envoy.clusters.dns
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.clusters.dns.v3.DnsCluster
          all_addresses_in_single_endpoint: true
          dns_lookup_family: ALL
          dns_refresh_rate: 15s
          dns_failure_refresh_rate: {base_interval: 1s, max_interval: 10s}
          typed_dns_resolver_config:
            name: envoy.network.dns_resolver.cares
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.network.dns_resolver.cares.v3.CaresDnsResolverConfig
              dns_resolver_options: {no_default_search_domain: true}
      wait_for_warm_on_init: false
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment:
        cluster_name: api_9001
        endpoints:
        - lb_endpoints:
          - endpoint:
              address: {socket_address: {address: api.example.com, port_value: 443}}
              health_check_config: {address: {socket_address: {address: 127.0.0.1, port_value: 9001}}}
      close_connections_on_host_health_failure: true
      health_checks:
      - http_health_check: {host: localhost, path: /.sigil/has-token}
        interval: 1s
        no_traffic_interval: 1s
        healthy_threshold: 1
        timeout: 5s
        unhealthy_threshold: 1000
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
    - name: api_mail
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment: {cluster_name: api_9002, endpoints: [{lb_endpoints: [{endpoint: {address: {envoy_internal_address: {server_listener_name: api_9002}}}}]}]}
      typed_extension_protocol_options: = outside-apis/api_billing#2/typed_extension_protocol_options
      transport_socket: = outside-apis/api_billing#2/tls
    - name: api_mail_http1
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment: {cluster_name: api_9002, endpoints: [{lb_endpoints: [{endpoint: {address: {envoy_internal_address: {server_listener_name: api_9002}}}}]}]}
      typed_extension_protocol_options: = outside-apis/api_billing_http1/typed_extension_protocol_options
      transport_socket: = outside-apis/api_billing#2/tls
    - name: api_9002
      cluster_type: = outside-apis/api_9001#2/dns
      wait_for_warm_on_init: false
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      load_assignment:
        cluster_name: api_9002
        endpoints:
        - lb_endpoints:
          - endpoint:
              address: {socket_address: {address: api.example.com, port_value: 8443}}
              health_check_config: {address: {socket_address: {address: 127.0.0.1, port_value: 9002}}}
      close_connections_on_host_health_failure: true
      health_checks: = outside-apis/api_9001#2/health_checks
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
served: = probes/served
rules: = strict/rules
