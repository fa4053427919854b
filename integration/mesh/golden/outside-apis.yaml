# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node: {metadata: {identity: spiffe://example.test/ns/shop/sa/orders, trustDomain: example.test, fetchTimeout: 0s, httpPorts: "", signals: blocks}}
  admin: = strict/admin
  stats_flush_on_admin: true
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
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
            generate_request_id: false
            server_header_transformation: PASS_THROUGH
            scheme_header_transformation: {match_upstream: true}
            upgrade_configs: [{upgrade_type: websocket}]
            route_config:
              request_headers_to_remove: [x-forwarded-proto, x-forwarded-host, forwarded]
              virtual_hosts:
              - name: api_billing
                domains: [127.0.0.1, 127.0.0.1:9001, localhost, localhost:9001]
                routes:
                - {match: {prefix: /, headers: [{name: :method, string_match: {exact: TRACE, ignore_case: true}}]}, direct_response: {status: 405}}
                - match: {prefix: /, headers: [{name: upgrade, string_match: {exact: websocket, ignore_case: true}}]}
                  route: {host_rewrite_literal: api.example.com, timeout: 0s, cluster: api_billing_http1}
                - {match: {prefix: /}, route: {host_rewrite_literal: api.example.com, timeout: 0s, cluster: api_billing}}
            http_filters:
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
                      sds_config: {initial_fetch_timeout: 5s, api_config_source: = strict/inbound/mesh/tls/spiffe://example.test/ns/shop/sa/orders/api_config_source}
                    header: authorization
                    header_value_prefix: "Bearer "
            - = strict/outbound/pooled#2/http_connection_manager/router
            local_reply_config:
              mappers:
              - filter: {status_code_filter: {comparison: {op: EQ, value: {default_value: 401}}}}
                status_code: 503
                body:
                  inline_string: |
                    sigil: no token for the API billing; "sigil-agent sds list" at the agent of this node says why
    - name: api_mail
      address: {socket_address: {address: 127.0.0.1, port_value: 9002}}
      filter_chains:
      - filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stat_prefix: api_mail
            stream_idle_timeout: 0s
            generate_request_id: false
            server_header_transformation: PASS_THROUGH
            scheme_header_transformation: {match_upstream: true}
            upgrade_configs: [{upgrade_type: websocket}]
            route_config:
              request_headers_to_remove: [x-forwarded-proto, x-forwarded-host, forwarded]
              virtual_hosts:
              - name: api_mail
                domains: [127.0.0.1, 127.0.0.1:9002, localhost, localhost:9002]
                routes:
                - {match: {prefix: /, headers: [{name: :method, string_match: {exact: TRACE, ignore_case: true}}]}, direct_response: {status: 405}}
                - match: {prefix: /, headers: [{name: upgrade, string_match: {exact: websocket, ignore_case: true}}]}
                  route: {host_rewrite_literal: api.example.com:8443, timeout: 0s, cluster: api_mail_http1}
                - {match: {prefix: /}, route: {host_rewrite_literal: api.example.com:8443, timeout: 0s, cluster: api_mail}}
            http_filters:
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
                      sds_config: = outside-apis/api_billing/http_connection_manager/credential_injector/generic/token:billing:spiffe://example.test/ns/shop/sa/orders/sds_config
                    header: x-api-key
                    header_value_prefix: ""
            - = strict/outbound/pooled#2/http_connection_manager/router
            local_reply_config:
              mappers:
              - filter: {status_code_filter: {comparison: {op: EQ, value: {default_value: 401}}}}
                status_code: 503
                body:
                  inline_string: |
                    sigil: no token for the API mail; "sigil-agent sds list" at the agent of this node says why
    clusters:
    - = strict/sigil_agent
    - = strict/grants
    - = strict/passthrough
    - = strict/application
    - = strict/application_as_client
    - {name: admin, load_assignment: {cluster_name: admin, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: "@sigil-proxy"}}}}]}]}}
    - name: api_billing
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
      load_assignment:
        cluster_name: api_billing
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: api.example.com, port_value: 443}}}}]}]
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions: {"@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions, auto_config: {}}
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
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
    - name: api_billing_http1
      cluster_type: = outside-apis/api_billing#2/dns
      wait_for_warm_on_init: false
      connect_timeout: 30s
      load_assignment:
        cluster_name: api_billing_http1
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: api.example.com, port_value: 443}}}}]}]
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions: {"@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions, explicit_http_config: {http_protocol_options: {}}}
      transport_socket: = outside-apis/api_billing#2/tls
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
    - name: api_mail
      cluster_type: = outside-apis/api_billing#2/dns
      wait_for_warm_on_init: false
      connect_timeout: 30s
      load_assignment:
        cluster_name: api_mail
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: api.example.com, port_value: 8443}}}}]}]
      typed_extension_protocol_options: = outside-apis/api_billing#2/typed_extension_protocol_options
      transport_socket: = outside-apis/api_billing#2/tls
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
    - name: api_mail_http1
      cluster_type: = outside-apis/api_billing#2/dns
      wait_for_warm_on_init: false
      connect_timeout: 30s
      load_assignment:
        cluster_name: api_mail_http1
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: api.example.com, port_value: 8443}}}}]}]
      typed_extension_protocol_options: = outside-apis/api_billing_http1/typed_extension_protocol_options
      transport_socket: = outside-apis/api_billing#2/tls
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 5}]}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}}
served: = probes/served
rules: = strict/rules
