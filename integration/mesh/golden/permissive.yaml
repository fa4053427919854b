# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node:
    metadata: {identity: spiffe://example.test/ns/shop/sa/orders, trustDomain: example.test, fetchTimeout: 15s, httpPorts: "", signals: blocks policy}
  admin: = strict/admin
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions: = strict/bootstrap_extensions
  dynamic_resources: {lds_config: {initial_fetch_timeout: 15s, api_config_source: = strict/api_config_source}, cds_config: = permissive/lds_config}
  static_resources:
    listeners:
    - name: inbound
      address: {socket_address: {address: 0.0.0.0, port_value: 15006}}
      additional_addresses:
      - {address: {socket_address: {address: "::", port_value: 15006}}}
      - {address: {socket_address: {address: 0.0.0.0, port_value: 15038}}}
      - {address: {socket_address: {address: "::", port_value: 15038}}}
      - {address: {socket_address: {address: 0.0.0.0, port_value: 15037}}, socket_options: {}}
      - {address: {socket_address: {address: "::", port_value: 15037}}, socket_options: {}}
      - {address: {socket_address: {address: 0.0.0.0, port_value: 15039}}, socket_options: {}}
      - {address: {socket_address: {address: "::", port_value: 15039}}, socket_options: {}}
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters:
      - name: enforcement
        config_discovery:
          config_source: = permissive/lds_config
          type_urls: [type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config]
          default_config:
            "@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config
            on_accept:
            - object_key: envoy.tcp_proxy.cluster
              format_string: {text_format_source: {inline_string: unrestricted}, omit_empty_values: true}
              skip_if_empty: true
            - object_key: sigil.unrestricted
              factory_key: envoy.string
              format_string: {text_format_source: {inline_string: "true"}, omit_empty_values: true}
              skip_if_empty: true
      - name: envoy.filters.listener.original_dst
        typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.original_dst.v3.OriginalDst}
        filter_disabled: {or_match: {rules: [{destination_port_range: {start: 15037, end: 15038}}, {destination_port_range: {start: 15039, end: 15040}}]}}
      - name: envoy.filters.listener.tls_inspector
        typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector}
        filter_disabled: {or_match: {rules: [{destination_port_range: {start: 15037, end: 15038}}, {destination_port_range: {start: 15039, end: 15040}}]}}
      - = strict/inbound/original_dst
      - name: envoy.filters.listener.set_filter_state
        typed_config: = strict/inbound/set_filter_state/typed_config
        filter_disabled: {destination_port_range: {start: 1, end: 65536}}
      - name: inspection
        config_discovery:
          config_source: = permissive/lds_config
          type_urls:
          - type.googleapis.com/envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector
          - type.googleapis.com/envoy.extensions.filters.listener.original_dst.v3.OriginalDst
          default_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector}
        filter_disabled:
          or_match:
            rules:
            - {destination_port_range: {start: 21, end: 22}}
            - {destination_port_range: {start: 22, end: 23}}
            - {destination_port_range: {start: 25, end: 26}}
            - {destination_port_range: {start: 110, end: 111}}
            - {destination_port_range: {start: 143, end: 144}}
            - {destination_port_range: {start: 587, end: 588}}
            - {destination_port_range: {start: 3306, end: 3307}}
            - {destination_port_range: {start: 4222, end: 4223}}
            - {destination_port_range: {start: 4444, end: 4445}}
      listener_filters_timeout: 5s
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
                sds_config: {initial_fetch_timeout: 15s, api_config_source: = strict/inbound/mesh/tls/spiffe://example.test/ns/shop/sa/orders/api_config_source}
              combined_validation_context:
                default_validation_context: {match_typed_subject_alt_names: [{san_type: URI, matcher: {prefix: spiffe://example.test/}}]}
                validation_context_sds_secret_config: {name: spiffe://example.test, sds_config: = permissive/inbound/mesh/tls/spiffe://example.test/ns/shop/sa/orders/sds_config}
              alpn_protocols: [http/1.1, h2]
            require_client_certificate: true
            disable_stateless_session_resumption: true
            disable_stateful_session_resumption: true
        transport_socket_connect_timeout: 30s
        filters: = strict/inbound/mesh/filters
      - name: plaintext
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_new_connection:
            - object_key: sigil.caller
              factory_key: envoy.string
              format_string:
                text_format_source: {inline_string: "%CEL((destination.port >= 1 && destination.port <= 65535) && !(destination.port in []) ? 'plaintext' : 'refused')%"}
                omit_empty_values: true
              skip_if_empty: true
            - = strict/inbound/mesh/set_filter_state/sigil.port
            - = strict/inbound/mesh/set_filter_state/sigil.call
            - = strict/inbound/mesh/set_filter_state/sigil.own_id
            - = strict/inbound/mesh/set_filter_state/sigil.cluster
            - = strict/inbound/mesh/set_filter_state/local_ip
            - = strict/inbound/mesh/set_filter_state/remote_ip
            - = strict/inbound/mesh/set_filter_state/original_dst_address
        - name: envoy.filters.network.tcp_proxy
          typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy, stat_prefix: in_plain, cluster: grants, idle_timeout: 0s}
      filter_chain_matcher:
        matcher_list:
          matchers:
          - predicate:
              single_predicate:
                input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationPortInput}}
                value_match: {safe_regex: {google_re2: {}, regex: 15006|15038|15037|15039}}
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: loop}}}
          - = strict/inbound/matchers.1
        on_no_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: plaintext}}}
      access_log: = strict/inbound/access_log
    - name: outbound
      address: {socket_address: {address: 127.0.0.1, port_value: 15001}}
      additional_addresses: [{address: {socket_address: {address: ::1, port_value: 15001}}}]
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 2, keepalive_interval: 2, keepalive_probes: 30}
      listener_filters: = strict/outbound/listener_filters
      filter_chain_matcher: = strict/outbound/filter_chain_matcher
      filter_chains: = strict/outbound/filter_chains
      default_filter_chain:
        filters:
        - name: expiring_pod_networks
          config_discovery:
            config_source: = permissive/lds_config
            type_urls: [type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config]
            default_config: {"@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config, on_new_connection: []}
        - {name: destinations, config_discovery: = permissive/outbound/expiring_pod_networks/config_discovery}
        - = strict/outbound/tcp_proxy
    - = strict/status
    - name: unrestricted
      stat_prefix: unrestricted
      internal_listener: {}
      per_connection_buffer_limit_bytes: 131072
      listener_filters: [= strict/inbound/original_dst]
      filter_chain_matcher: = strict/grants#2/grants/filter_chain_matcher
      filter_chains:
      - {name: nobody}
      - name: "plaintext "
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_new_connection:
            - object_key: envoy.tcp_proxy.cluster
              format_string: {text_format_source: {inline_string: "%FILTER_STATE(sigil.cluster:PLAIN)%_unrestricted"}, omit_empty_values: true}
              skip_if_empty: true
        - {name: envoy.filters.network.tcp_proxy, typed_config: = strict/application#2/application/typed_config}
      - {name: spiffe://, filters: = permissive/unrestricted/plaintext /filters}
      access_log:
      - name: envoy.access_loggers.grpc
        typed_config: = strict/grants#2/grants/grpc/typed_config
        filter: {response_flag_filter: {flags: [NR, UF]}}
    clusters:
    - = strict/sigil_agent
    - = strict/grants
    - = strict/passthrough
    - = strict/sigil+pause
    - = strict/application
    - = strict/application_as_client
    - {name: admin, load_assignment: {cluster_name: admin, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: "@sigil-proxy"}}}}]}]}}
    - name: unrestricted
      load_assignment:
        cluster_name: unrestricted
        endpoints: [{lb_endpoints: [{endpoint: {address: {envoy_internal_address: {server_listener_name: unrestricted}}}}]}]
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      typed_extension_protocol_options: = strict/grants/typed_extension_protocol_options
      connection_pool_per_downstream_connection: true
      transport_socket: = strict/grants/internal_upstream
    - name: application_unrestricted
      type: ORIGINAL_DST
      lb_policy: CLUSTER_PROVIDED
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      alt_stat_name: application
      upstream_bind_config: {socket_options: [{level: 1, name: 12, int_value: 3}]}
    - name: application_as_client_unrestricted
      type: ORIGINAL_DST
      lb_policy: CLUSTER_PROVIDED
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config:
        source_address: {address: 127.0.0.6, port_value: 0}
        socket_options: [{level: 1, name: 25, buf_value: bG8=}, {level: 1, name: 12, int_value: 3}]
        extra_source_addresses: [{address: {address: ::1, port_value: 0}, socket_options: {socket_options: [{level: 1, name: 12, int_value: 3}]}}]
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 2, keepalive_interval: 2, keepalive_probes: 30}}
      cleanup_interval: 1s
      alt_stat_name: application
served:
  listeners: = strict/listeners#2
  clusters: []
  filters:
  - = strict/application#2
  - = strict/enforcement
  - name: inspection
    version: zke6LlmQkhg3Fby1
    sha256: 009b9ad0fc7a9e84
    resource: {name: inspection, typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.original_dst.v3.OriginalDst}}
  - name: destinations
    version: _6qOpTcwbs-8ePHc 0
    sha256: 58ae2772f882f810
    resource:
      name: destinations
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
        on_new_connection:
        - object_key: envoy.tcp_proxy.cluster
          format_string:
            text_format_source:
              inline_string: "%CEL('sigil.pod_network' in filter_state || false ? destination.address : '')%%CEL('sigil.pod_network' in filter_state || false ? '/0' : '')%"
            omit_empty_values: true
          skip_if_empty: true
        - object_key: envoy.tcp_proxy.cluster
          format_string: {text_format_source: {inline_string: "%CEL(destination.address in [] ? destination.address : '')%"}, omit_empty_values: true}
          skip_if_empty: true
  - name: expiring_pod_networks
    version: D93KDGf0uqyaoh-9
    sha256: 55342df311108338
    resource:
      name: expiring_pod_networks
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
        on_new_connection:
        - object_key: sigil.pod_network
          factory_key: envoy.string
          format_string: {text_format_source: {inline_string: "%CEL(false ? 'true' : '')%"}, omit_empty_values: true}
          skip_if_empty: true
  - name: pooled
    version: bLyJi2F18vcEauQz
    sha256: 613545eedc1108a4
    resource: {name: pooled, typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.listener.set_filter_state.v3.Config, on_accept: []}}
rules:
- = strict/sigil_zone
- name: sigil
  parts:
  - table inet sigil; delete table inet sigil; table inet sigil {
  - = strict/sigil/chain outbound
  - = strict/sigil/chain as_client
  - = strict/sigil/chain leaving
  - = strict/sigil/chain to_sidecar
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
    tcp dport != { 1-65535 } goto inspected
    }
  - = strict/sigil/chain inspected
  - = strict/sigil/chain uninspected
  - = strict/sigil/chain arriving
  - = strict/sigil/chain learn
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
  - = strict/sigil_guard/chain sending
  - = strict/sigil_guard/chain receiving
  - |-
    chain opening {
    tcp sport { 15006, 15038 } ct direction reply ct original proto-dst != { 1-65535 } tcp window set 61463 tcp urgptr set 21319
    tcp flags & ack == ack return
    meta skuid 1337 jump from_sidecar
    ct mark set ct mark & 4093640703
    }
  - = strict/sigil_guard/chain from_sidecar
  - = strict/sigil_guard/chain signal
  - = strict/sigil_guard/chain unlisted
  - = strict/sigil_guard/chain first_bytes
  - |-
    chain withhold {
    counter reject with tcp reset
    }
    }
- = strict/sigil_failures
