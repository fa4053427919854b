# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node:
    metadata:
      identity: spiffe://example.test/ns/shop/sa/orders
      trustDomain: example.test
      fetchTimeout: 0s
      httpPorts: "8080"
      signals: blocks
      callers: federated
  admin: = http-policy/admin
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions: = strict/bootstrap_extensions
  dynamic_resources: = strict/dynamic_resources
  static_resources:
    listeners:
    - name: inbound
      address: {socket_address: {address: 0.0.0.0, port_value: 15006}}
      additional_addresses: = strict/inbound/additional_addresses
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters: = strict/inbound/listener_filters
      listener_filters_timeout: 13s
      continue_on_listener_filters_timeout: true
      filter_chains:
      - {name: loop}
      - name: mesh 8080
        transport_socket:
          name: envoy.transport_sockets.tls
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
            common_tls_context:
              tls_params: {tls_minimum_protocol_version: TLSv1_3, tls_maximum_protocol_version: TLSv1_3}
              tls_certificate_sds_secret_configs: = strict/inbound/mesh/tls/tls_certificate_sds_secret_configs
              combined_validation_context:
                default_validation_context: {match_typed_subject_alt_names: [{san_type: URI, matcher: {prefix: spiffe://}}]}
                validation_context_sds_secret_config: {name: ALL, sds_config: = strict/inbound/mesh/tls/spiffe://example.test/ns/shop/sa/orders/sds_config}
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
              format_string:
                text_format_source:
                  inline_string: "%CEL(connection.uri_san_peer_certificate.matches('^spiffe://[-a-zA-Z0-9._/]+$') ? connection.uri_san_peer_certificate : 'refused')%"
                omit_empty_values: true
              skip_if_empty: true
            - = strict/inbound/mesh/set_filter_state/sigil.port
            - = strict/inbound/mesh/set_filter_state/sigil.call
            - = strict/inbound/mesh/set_filter_state/sigil.own_id
            - = strict/inbound/mesh/set_filter_state/sigil.cluster
            - = strict/inbound/mesh/set_filter_state/local_ip
            - = strict/inbound/mesh/set_filter_state/remote_ip
            - = strict/inbound/mesh/set_filter_state/original_dst_address
        - = http-policy/inbound/mesh 8080/http_connection_manager
      - name: mesh
        transport_socket: = federated/inbound/mesh 8080/tls
        transport_socket_connect_timeout: 30s
        filters: [= federated/inbound/mesh 8080/set_filter_state, = strict/inbound/mesh/tcp_proxy]
      filter_chain_matcher: = http-policy/inbound/filter_chain_matcher
      access_log: = strict/inbound/access_log
    - = strict/outbound
    - = http-policy/status
    clusters: = strict/clusters
served:
  listeners:
  - name: grants
    version: |-
      served
      plaintext 
      spiffe://example.test/


      spiffe://example.test/ns/shop/sa/stolen
    sha256: c2a16e49995acc60
    resource:
      name: grants
      filter_chains: [{name: nobody}, "= strict/grants#2/grants/plaintext ", {filters: = strict/grants#2/grants/plaintext /filters, name: spiffe://example.test/}]
      per_connection_buffer_limit_bytes: 131072
      listener_filters: = strict/grants#2/grants/listener_filters
      access_log: = strict/grants#2/grants/access_log
      internal_listener: {}
      stat_prefix: grants
      filter_chain_matcher:
        matcher_tree:
          input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.FilterStateInput, key: sigil.call}}
          prefix_match_map:
            map:
              nobody: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: nobody}}}
              "plaintext ": {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: "plaintext "}}}
              spiffe://example.test/: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: spiffe://example.test/}}}
              "spiffe://example.test/ns/shop/sa/stolen ": {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: blocked}}}
  clusters: []
  filters:
  - = strict/application#2
  - = strict/enforcement
  - = strict/inspection
  - name: http_policy
    version: unenforced lJR1C7DhGlOQKQA-
    sha256: 31783a6d9ae65d34
    resource:
      name: http_policy
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC
        rules:
          policies:
            own:
              principals:
              - {filter_state: {key: sigil.caller, string_match: {exact: plaintext}}}
              - and_ids:
                  ids:
                  - {filter_state: {key: sigil.caller, string_match: {prefix: spiffe://example.test/}}}
                  - {not_id: {or_ids: {ids: [{filter_state: {key: sigil.caller, string_match: {exact: spiffe://example.test/ns/shop/sa/stolen}}}]}}}
              permissions: [{any: true}]
  - = permissive/destinations
  - = policy/pod_networks
  - = permissive/pooled
rules: = strict/rules
