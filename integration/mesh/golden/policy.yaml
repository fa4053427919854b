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
      additional_addresses: = permissive/inbound/additional_addresses
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters:
      - = strict/inbound/enforcement
      - = permissive/inbound/original_dst
      - = permissive/inbound/tls_inspector
      - = strict/inbound/original_dst
      - name: envoy.filters.listener.set_filter_state
        typed_config: = strict/inbound/set_filter_state/typed_config
        filter_disabled: {destination_port_range: {start: 8000, end: 8101}}
      - name: inspection
        config_discovery: {config_source: = strict/lds_config, type_urls: = permissive/inbound/inspection/type_urls}
        filter_disabled: = permissive/inbound/inspection/filter_disabled
      listener_filters_timeout: 5s
      continue_on_listener_filters_timeout: true
      filter_chains:
      - {name: loop}
      - = strict/inbound/mesh
      - name: plaintext
        filters:
        - name: envoy.filters.network.set_filter_state
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config
            on_new_connection:
            - object_key: sigil.caller
              factory_key: envoy.string
              format_string:
                text_format_source: {inline_string: "%CEL((destination.port >= 8000 && destination.port <= 8100) && !(destination.port in []) ? 'plaintext' : 'refused')%"}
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
      filter_chain_matcher: = permissive/inbound/filter_chain_matcher
      access_log: = strict/inbound/access_log
    - = strict/outbound
    - = strict/status
    clusters: = strict/clusters
served:
  listeners:
  - name: grants
    version: |-
      served
      plaintext@10.1.0.0/16 8000-8100;
      spiffe://example.test/ns/shop/sa/web 8080;


      spiffe://example.test/ns/shop/sa/stolen
    sha256: 745f4d0e6b7072ed
    resource:
      name: grants
      filter_chains:
      - {name: nobody}
      - {filters: = strict/grants#2/grants/plaintext /filters, name: plaintext@10.1.0.0/16 8000-8100;}
      - {filters: = strict/grants#2/grants/plaintext /filters, name: spiffe://example.test/ns/shop/sa/web 8080;}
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
              spiffe://example.test/ns/shop/sa/web 8080;:
                action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: spiffe://example.test/ns/shop/sa/web 8080;}}
              "spiffe://example.test/ns/shop/sa/stolen ": {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: blocked}}}
        on_no_match:
          matcher:
            matcher_list:
              matchers:
              - predicate:
                  and_matcher:
                    predicate:
                    - single_predicate:
                        input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationPortInput}}
                        value_match: {safe_regex: {google_re2: {}, regex: "8[0-0][0-9][0-9]|810[0-0]"}}
                    - single_predicate:
                        input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.SourceIPInput}}
                        custom_match:
                          name: network
                          typed_config:
                            "@type": type.googleapis.com/envoy.extensions.matching.input_matchers.ip.v3.Ip
                            cidr_ranges: [{address_prefix: 10.1.0.0, prefix_len: 16}]
                            stat_prefix: grants
                on_match:
                  matcher:
                    matcher_tree:
                      input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.FilterStateInput, key: sigil.call}}
                      prefix_match_map:
                        map:
                          "plaintext ": {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: plaintext@10.1.0.0/16 8000-8100;}}}
  clusters: []
  filters:
  - = strict/application#2
  - = strict/enforcement
  - = strict/inspection
  - = permissive/destinations
  - name: pod_networks
    version: D93KDGf0uqyaoh-9
    sha256: 3dd414cbea12eff4
    resource: {name: pod_networks, typed_config: = permissive/expiring_pod_networks/expiring_pod_networks/typed_config}
  - = permissive/pooled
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
    tcp dport != { 8000-8100 } goto inspected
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
    tcp sport { 15006, 15038 } ct direction reply ct original proto-dst != { 8000-8100 } tcp window set 61463 tcp urgptr set 21319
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
