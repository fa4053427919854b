# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node:
    metadata:
      identity: spiffe://example.test/ns/shop/sa/orders
      trustDomain: example.test
      fetchTimeout: 15s
      httpPorts: 8080,8081
      signals: blocks policy
  admin: = http-policy/admin
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions: = strict/bootstrap_extensions
  dynamic_resources: = permissive/dynamic_resources
  static_resources:
    listeners:
    - name: inbound
      address: {socket_address: {address: 0.0.0.0, port_value: 15006}}
      additional_addresses: = permissive/inbound/additional_addresses
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters: = permissive/inbound/listener_filters
      listener_filters_timeout: 5s
      continue_on_listener_filters_timeout: true
      filter_chains:
      - {name: loop}
      - name: mesh 8080
        transport_socket: = permissive/inbound/mesh/tls
        transport_socket_connect_timeout: 30s
        filters:
        - = strict/inbound/mesh/set_filter_state
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stream_idle_timeout: 0s
            max_request_headers_kb: 128
            request_headers_timeout: 10s
            delayed_close_timeout: 0s
            server_header_transformation: PASS_THROUGH
            upgrade_configs: [{upgrade_type: websocket}]
            http_protocol_options: = strict/outbound/pooled#2/http_connection_manager/http_protocol_options
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 16384}
            proxy_100_continue: true
            common_http_protocol_options: {max_headers_count: 1000, idle_timeout: 2592000s}
            stream_flush_timeout: 2592000s
            generate_request_id: false
            stat_prefix: in_http
            route_config:
              request_headers_to_add: [{header: {key: sigilcaller, value: "%FILTER_STATE(sigil.caller:PLAIN)%"}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}]
              virtual_hosts:
              - name: application
                domains: ["*"]
                routes:
                - = http-policy/inbound/mesh 8080/http_connection_manager/application/routes.0
                - match: {prefix: /, filter_state: [{key: sigil.unrestricted, string_match: {exact: "true"}}]}
                  route: {cluster: unrestricted, timeout: 0s, retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}}
                - = http-policy/inbound/mesh 8080/http_connection_manager/application/routes.1
            http_filters:
            - = strict/outbound/pooled#2/http_connection_manager/lua
            - = http-policy/inbound/mesh 8080/http_connection_manager/lua
            - name: http_policy
              config_discovery:
                config_source: = permissive/lds_config
                type_urls: [type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC]
                default_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC}
            - = http-policy/inbound/mesh 8080/http_connection_manager/header_mutation
            - = strict/outbound/pooled#2/http_connection_manager/router
            local_reply_config: = http-policy/inbound/mesh 8080/http_connection_manager/local_reply_config
            normalize_path: true
            merge_slashes: true
            path_with_escaped_slashes_action: KEEP_UNCHANGED
            early_header_mutation_extensions: = http-policy/inbound/mesh 8080/http_connection_manager/early_header_mutation_extensions
            access_log: = http-policy/inbound/mesh 8080/http_connection_manager/access_log
            access_log_options: {flush_log_on_tunnel_successfully_established: true, access_log_flush_interval: 60s}
      - name: mesh 8081
        transport_socket: = permissive/inbound/mesh/tls
        transport_socket_connect_timeout: 30s
        filters: = http-audit/inbound/mesh 8080/filters
      - name: plaintext 8080
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_new_connection:
            - object_key: sigil.caller
              factory_key: envoy.string
              format_string: {text_format_source: {inline_string: plaintext}, omit_empty_values: true}
              skip_if_empty: true
            - = strict/inbound/mesh/set_filter_state/sigil.port
            - = strict/inbound/mesh/set_filter_state/sigil.call
            - = strict/inbound/mesh/set_filter_state/sigil.own_id
            - = strict/inbound/mesh/set_filter_state/sigil.cluster
            - = strict/inbound/mesh/set_filter_state/local_ip
            - = strict/inbound/mesh/set_filter_state/remote_ip
            - = strict/inbound/mesh/set_filter_state/original_dst_address
        - = http-audit/inbound/mesh 8080/http_connection_manager
      - {name: plaintext 8081, filters: = http-audit/inbound/plaintext 8080/filters}
      - = permissive/inbound/mesh
      - name: plaintext
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_new_connection:
            - object_key: sigil.caller
              factory_key: envoy.string
              format_string:
                text_format_source: {inline_string: "%CEL((destination.port >= 1 && destination.port <= 65535) && !(destination.port in [8080,8081]) ? 'plaintext' : 'refused')%"}
                omit_empty_values: true
              skip_if_empty: true
            - = strict/inbound/mesh/set_filter_state/sigil.port
            - = strict/inbound/mesh/set_filter_state/sigil.call
            - = strict/inbound/mesh/set_filter_state/sigil.own_id
            - = strict/inbound/mesh/set_filter_state/sigil.cluster
            - = strict/inbound/mesh/set_filter_state/local_ip
            - = strict/inbound/mesh/set_filter_state/remote_ip
            - = strict/inbound/mesh/set_filter_state/original_dst_address
        - = permissive/inbound/plaintext/tcp_proxy
      filter_chain_matcher:
        matcher_list:
          matchers:
          - = permissive/inbound/matchers.0
          - = http-policy/inbound/matchers.1
          - predicate:
              and_matcher:
                predicate:
                - single_predicate:
                    input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationPortInput}}
                    value_match: {safe_regex: {google_re2: {}, regex: "8081"}}
                - = strict/inbound/predicate#2
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: mesh 8081}}}
          - predicate:
              and_matcher:
                predicate:
                - = http-policy/inbound/predicate.0
                - single_predicate:
                    input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.TransportProtocolInput}}
                    value_match: {exact: raw_buffer}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: plaintext 8080}}}
          - predicate: {and_matcher: {predicate: [= http-audit/inbound/predicate.0, = http-audit/inbound/predicate.1]}}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: plaintext 8081}}}
          - = strict/inbound/matchers.1
        on_no_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: plaintext}}}
      access_log: = strict/inbound/access_log
    - = permissive/outbound
    - = http-policy/status
    - = permissive/unrestricted
    clusters: = permissive/clusters
served:
  listeners: = strict/listeners#2
  clusters: []
  filters:
  - = strict/application#2
  - = strict/enforcement
  - = strict/inspection
  - name: http_policy
    version: unenforced EOkPFO0X6pmX1oCJ
    sha256: 97adf7dd4b72b64f
    resource:
      name: http_policy
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC
        shadow_rules: {policies: {rule 0: = http-policy/http_policy/http_policy/rule 2}}
  - = permissive/destinations
  - = permissive/expiring_pod_networks
  - = permissive/pooled
rules: = permissive/rules
