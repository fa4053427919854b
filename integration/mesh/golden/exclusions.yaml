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
      - name: mesh
        transport_socket: = strict/inbound/mesh/tls
        transport_socket_connect_timeout: 30s
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_downstream_tls_handshake:
            - = strict/inbound/mesh/set_filter_state/sigil.caller
            - = strict/inbound/mesh/set_filter_state/sigil.port
            - = strict/inbound/mesh/set_filter_state/sigil.call
            - = strict/inbound/mesh/set_filter_state/sigil.own_id
            - = strict/inbound/mesh/set_filter_state/sigil.cluster
            - = strict/inbound/mesh/set_filter_state/local_ip
            - = strict/inbound/mesh/set_filter_state/remote_ip
            - object_key: envoy.network.transport_socket.original_dst_address
              format_string:
                text_format_source:
                  inline_string: "%CEL(filter_state['sigil.port'] >= b'15038' ? (source.address.startsWith('[') ? '[' : '') : 'none')%%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%%CEL(source.address.startsWith('[') ? ']' : '')%:%DOWNSTREAM_LOCAL_PORT%"
                omit_empty_values: true
              skip_if_empty: true
              shared_with_upstream: ONCE
        - = strict/inbound/mesh/tcp_proxy
      filter_chain_matcher: = strict/inbound/filter_chain_matcher
      access_log: = strict/inbound/access_log
    - = strict/outbound
    - = strict/status
    clusters: = strict/clusters
served: = probes/served
rules:
- = strict/sigil_zone
- name: sigil
  parts:
  - table inet sigil; delete table inet sigil; table inet sigil {
  - |-
    chain outbound {
    type nat hook output priority -100
    meta skuid 1337 ip saddr 127.0.0.6 dnat ip to 0.0.0.0
    meta skuid 1337 ip6 saddr ::1 ip6 daddr != ::1 dnat ip6 to ::
    meta skuid 1337 return
    oifname lo return
    tcp dport { 53, 15006, 15020-15039 } return
    tcp flags & (syn | ack) != syn tcp sport { 9100 } return; tcp dport { 5432 } return; ip daddr { 10.1.0.0/16 } return; ip6 daddr { fd02::/64 } return;
    meta l4proto tcp redirect to :15001
    }
  - |-
    chain as_client {
    type nat hook postrouting priority 100
    meta skuid 1337 ip saddr 127.0.0.6 snat ip to ct original ip daddr
    meta skuid 1337 ip6 saddr ::1 ip6 daddr != ::1 snat ip6 to ct original ip6 daddr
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
    tcp flags & (syn | ack) != syn tcp sport { 9100 } return; tcp dport { 5432 } return; ip daddr { 10.1.0.0/16 } return; ip6 daddr { fd02::/64 } return;
    fib saddr type != local return
    ct state invalid tcp flags & rst == 0 drop
    ct state new tcp flags & (syn | ack) != syn drop
    }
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
    tcp dport { 9100 } return; tcp flags & (syn | ack) != syn tcp sport { 5432 } return; tcp flags & (syn | ack) != syn ip saddr { 10.1.0.0/16 } return; tcp flags & (syn | ack) != syn ip6 saddr { fd02::/64 } return;
    ip ttl 160-192 goto inspected
    ip6 hoplimit 160-192 goto inspected
    tcp window 61453 goto inspected
    ip saddr @unmarked4 goto inspected
    ip6 saddr @unmarked6 goto inspected
    tcp dport != { 0 } goto inspected
    }
  - |-
    chain inspected {
    meta l4proto tcp socket transparent 0-1 ip daddr 0.0.0.0 redirect to :15038
    meta l4proto tcp socket transparent 0-1 ip6 daddr :: redirect to :15038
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
    tcp dport { 9100 } return; tcp flags & (syn | ack) != syn tcp sport { 5432 } return; tcp flags & (syn | ack) != syn ip saddr { 10.1.0.0/16 } return; tcp flags & (syn | ack) != syn ip6 saddr { fd02::/64 } return;
    meta l4proto tcp socket transparent 0-1 ip daddr 0.0.0.0 redirect to :15039
    meta l4proto tcp socket transparent 0-1 ip6 daddr :: redirect to :15039
    meta l4proto tcp socket transparent 0-1 redirect to :15037
    meta l4proto tcp redirect to :15020
    }
  - |-
    chain arriving {
    type filter hook input priority 0
    ct state established th dport != 15037 th dport != 15039 return
    tcp dport { 15037, 15039 } jump learn
    tcp dport { 9100 } return; tcp flags & (syn | ack) != syn tcp sport { 5432 } return; tcp flags & (syn | ack) != syn ip saddr { 10.1.0.0/16 } return; tcp flags & (syn | ack) != syn ip6 saddr { fd02::/64 } return;
    iifname != lo meta l4proto tcp ct state invalid drop
    iifname != lo tcp dport 15020 reject with tcp reset
    iifname lo tcp flags & (syn | ack) == syn ct original ip saddr 127.0.0.6 goto refuse_closed
    }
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
  - = strict/sigil_guard/chain opening
  - = strict/sigil_guard/chain from_sidecar
  - = strict/sigil_guard/chain signal
  - |-
    chain unlisted {
    ip daddr { 127.0.0.1, 0.0.0.0 } return
    ip6 daddr { ::1, :: } return
    tcp dport 53 return
    ct state invalid drop
    ct mark set ct mark | 0x04000000
    }
  - = strict/sigil_guard/chain first_bytes
  - |-
    chain withhold {
    counter reject with tcp reset
    }
    }
- name: sigil_failures
  parts:
  - |-
    table inet sigil_failures; delete table inet sigil_failures; table inet sigil_failures {
    }
