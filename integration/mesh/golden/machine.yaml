# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap: = compose/bootstrap
served: = probes/served
rules:
- = strict/sigil_zone
- name: sigil
  parts:
  - table inet sigil; delete table inet sigil; table inet sigil {
  - |-
    chain outbound {
    type nat hook output priority -100
    meta skuid 1337 ip saddr 127.0.0.6 dnat ip to 10.244.0.2
    meta skuid 1337 ip6 saddr ::1 ip6 daddr != ::1 dnat ip6 to fd00::2
    meta skgid 1337 return
    tcp flags & (syn | ack) != syn return
    meta skuid 1337 return
    oifname lo return
    tcp dport { 53, 15006, 15020-15039 } return
    tcp flags & (syn | ack) != syn tcp sport { 22 } return; tcp dport { 22 } return; tcp flags & (syn | ack) != syn tcp sport { 1-8079,8081-65535 } return;
    ip daddr 10.96.0.0/12 meta l4proto tcp redirect to :15001;
    }
  - = exclusions/sigil/chain as_client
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
    tcp flags & (syn | ack) != syn tcp sport { 22 } return; tcp dport { 22 } return; tcp flags & (syn | ack) != syn tcp sport { 1-8079,8081-65535 } return;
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
    tcp dport { 22 } return; tcp flags & (syn | ack) != syn tcp sport { 22 } return; tcp dport { 1-8079,8081-65535 } return;
    ip ttl 160-192 goto inspected
    ip6 hoplimit 160-192 goto inspected
    tcp window 61453 goto inspected
    ip saddr @unmarked4 goto inspected
    ip6 saddr @unmarked6 goto inspected
    tcp dport != { 0 } goto inspected
    }
  - = compose/sigil/chain inspected
  - |-
    chain uninspected {
    type nat hook prerouting priority -99
    fib daddr type != local return
    meta l4proto != tcp return
    iifname != lo ip daddr 127.0.0.0/8 drop
    tcp dport { 22 } return; tcp flags & (syn | ack) != syn tcp sport { 22 } return; tcp dport { 1-8079,8081-65535 } return;
    meta l4proto tcp socket transparent 0-1 ip daddr 10.244.0.2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 ip6 daddr fd00::2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 redirect to :15037
    meta l4proto tcp redirect to :15020
    }
  - |-
    chain arriving {
    type filter hook input priority 0
    ct state established th dport != 15037 th dport != 15039 return
    tcp dport { 15037, 15039 } jump learn
    tcp dport { 22 } return; tcp flags & (syn | ack) != syn tcp sport { 22 } return; tcp dport { 1-8079,8081-65535 } return;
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
    ip daddr { 127.0.0.1, 10.244.0.2 } return
    ip6 daddr { ::1, fd00::2 } return
    meta skgid 1337 return; tcp dport { 22, 53 } return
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
  - table inet sigil_failures; delete table inet sigil_failures; table inet sigil_failures {
  - set open_ip { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 1s; size 65536; }
  - set called_ip { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 10s; size 65536; }
  - set asked_ip { type ipv4_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - set answered_ip { type ipv4_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - = strict/sigil_failures/chain leaving_ip
  - = strict/sigil_failures/chain check_ip
  - = strict/sigil_failures/chain arriving_ip
  - = strict/sigil_failures/chain answer_ip
  - set open_ip6 { type ipv6_addr . inet_service; flags dynamic, timeout; timeout 1s; size 65536; }
  - set called_ip6 { type ipv6_addr . inet_service; flags dynamic, timeout; timeout 10s; size 65536; }
  - set asked_ip6 { type ipv6_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - set answered_ip6 { type ipv6_addr . inet_service . inet_service; flags dynamic, timeout; timeout 2m; size 65536; }
  - = strict/sigil_failures/chain leaving_ip6
  - = strict/sigil_failures/chain check_ip6
  - = strict/sigil_failures/chain arriving_ip6
  - = strict/sigil_failures/chain answer_ip6
  - |-
    chain choose {
    meta skgid 1337 return
    tcp flags & (syn | ack) != syn return
    meta skuid 1337 return
    oifname lo return
    tcp dport { 53, 15006, 15020-15039 } return
    tcp flags & (syn | ack) != syn tcp sport { 22 } return; tcp dport { 22 } return; tcp flags & (syn | ack) != syn tcp sport { 1-8079,8081-65535 } return;
    ip daddr 10.96.0.0/12 goto check_ip;
    }
  - set heard { typeof ct id; flags dynamic, timeout; timeout 10020ms; size 262144; }
  - set just_probed { typeof ct id; flags dynamic, timeout; timeout 28800ms; size 262144; }
  - set probed { typeof ct id; flags dynamic, timeout; timeout 72000ms; size 262144; }
  - = strict/sigil_failures/chain sending
  - |-
    chain silent {
    ct id @just_probed return
    ct id @probed meta l4proto tcp reject with tcp reset
    add @just_probed { ct id } add @probed { ct id }
    }
  - = strict/sigil_failures/chain receiving
