# Made by scripts/generate/lint-testdata.ts. Fault: timeout-short
node: { id: orders-1, cluster: orders }

admin:
  address: { socket_address: { address: 127.0.0.1, port_value: 9901 } }

static_resources:
  clusters:
    - name: sigil_agent
      type: STATIC
      connect_timeout: 1s
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          explicit_http_config: { http2_protocol_options: {} }
      load_assignment:
        cluster_name: sigil_agent
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { pipe: { path: /tmp/spire-agent/public/api.sock } } }

  listeners:
    - name: orders
      address: { socket_address: { address: 0.0.0.0, port_value: 8443 } }
      filter_chains:
        - transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              require_client_certificate: true
              disable_stateless_session_resumption: true # a resumed session is not verified again
              disable_stateful_session_resumption: true
              common_tls_context:
                tls_certificate_sds_secret_configs:
                  - name: spiffe://example.org/orders # by its ID: right even when more entries match
                    sds_config: &sds
                      resource_api_version: V3
                      initial_fetch_timeout: 1s
                      api_config_source:
                        api_type: DELTA_GRPC # a real spire-agent serves GRPC only
                        transport_api_version: V3
                        set_node_on_first_message_only: true
                        grpc_services:
                          - envoy_grpc: { cluster_name: sigil_agent }
                combined_validation_context:
                  default_validation_context:
                    match_typed_subject_alt_names:
                      - { san_type: URI, matcher: { exact: 'spiffe://example.org/web' } }
                      - { san_type: URI, matcher: { prefix: 'spiffe://partner.example/buyers/' } }
                  validation_context_sds_secret_config:
                    name: ALL
                    sds_config: *sds
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: orders
                forward_client_cert_details: SANITIZE_SET
                set_current_client_cert_details: { uri: true }
                http_filters:
                  - name: envoy.filters.http.router
                    typed_config:
                      '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
                route_config:
                  virtual_hosts:
                    - name: all
                      domains: ['*']
                      routes:
                        - match: { prefix: / }
                          direct_response:
                            status: 200
                            body: { inline_string: "hello %DOWNSTREAM_PEER_URI_SAN%\n" }
