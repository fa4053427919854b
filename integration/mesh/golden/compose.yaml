# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node: {metadata: {identity: default, trustDomain: example.test, fetchTimeout: 0s, httpPorts: "", signals: blocks}}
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
    - name: inbound
      address: {socket_address: {address: 0.0.0.0, port_value: 15006}}
      additional_addresses: [{address: {socket_address: {address: 0.0.0.0, port_value: 15038}}}]
      freebind: false
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters: = strict/inbound/listener_filters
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
              tls_certificate_sds_secret_configs: [{name: default, sds_config: = strict/inbound/mesh/tls/spiffe://example.test/ns/shop/sa/orders/sds_config}]
              combined_validation_context: = strict/inbound/mesh/tls/combined_validation_context
              alpn_protocols: [http/1.1, h2]
            require_client_certificate: true
            disable_stateless_session_resumption: true
            disable_stateful_session_resumption: true
        transport_socket_connect_timeout: 30s
        filters: = exclusions/inbound/mesh/filters
      filter_chain_matcher: = strict/inbound/filter_chain_matcher
      access_log: = strict/inbound/access_log
    - name: outbound
      address: {socket_address: {address: 127.0.0.1, port_value: 15001}}
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 2, keepalive_interval: 2, keepalive_probes: 30}
      listener_filters: = strict/outbound/listener_filters
      filter_chain_matcher: = strict/outbound/filter_chain_matcher
      filter_chains: = strict/outbound/filter_chains
      default_filter_chain: = strict/outbound/default_filter_chain
    - name: status
      address: {socket_address: {address: 0.0.0.0, port_value: 15021}}
      filter_chains: = strict/status/filter_chains
      per_connection_buffer_limit_bytes: 16777216
    clusters:
    - name: sigil_agent
      load_assignment: {cluster_name: sigil_agent, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: /run/sigil/api.sock}}}}]}]}
      typed_extension_protocol_options: = strict/sigil_agent/typed_extension_protocol_options
    - = strict/grants
    - = strict/passthrough
    - = strict/sigil+pause
    - = strict/application
    - name: application_as_client
      type: ORIGINAL_DST
      lb_policy: CLUSTER_PROVIDED
      connect_timeout: 30s
      per_connection_buffer_limit_bytes: 131072
      circuit_breakers: {thresholds: [{max_connections: 2147483647, max_pending_requests: 2147483647, max_requests: 2147483647, max_retries: 2147483647}]}
      upstream_bind_config: {source_address: {address: 127.0.0.6, port_value: 0}, socket_options: [{level: 1, name: 25, buf_value: bG8=}], extra_source_addresses: []}
      upstream_connection_options: {tcp_keepalive: {keepalive_time: 2, keepalive_interval: 2, keepalive_probes: 30}}
      cleanup_interval: 1s
      alt_stat_name: application
    - {name: admin, load_assignment: {cluster_name: admin, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: "@sigil-proxy"}}}}]}]}}
served: = probes/served
rules:
- = strict/sigil_zone
- name: sigil
  parts:
  - table inet sigil; delete table inet sigil; table inet sigil {
  - = strict/sigil/chain outbound
  - = exclusions/sigil/chain as_client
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
  - = strict/sigil/chain inbound
  - |-
    chain inspected {
    meta l4proto tcp socket transparent 0-1 ip daddr 10.244.0.2 redirect to :15038
    meta l4proto tcp socket transparent 0-1 ip6 daddr fd00::2 redirect to :15038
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
    meta l4proto tcp socket transparent 0-1 ip6 daddr fd00::2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 redirect to :15037
    meta l4proto tcp redirect to :15020
    }
  - = strict/sigil/chain arriving
  - = strict/sigil/chain learn
  - |-
    chain refuse_closed {
    socket transparent 0-1 return
    meta l4proto tcp reject with tcp reset
    }
    }
- = strict/sigil_guard
- = strict/sigil_failures
