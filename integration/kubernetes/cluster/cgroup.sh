#!/usr/bin/env bash
# Controls all processes of a tier 2 node, under either version of cgroups. Run it outside the node.
#
#   cgroup.sh NODE_FOLDER freeze|thaw
#   cgroup.sh NODE_FOLDER shares N       the node's CPU weight against the rest of the machine; the default is 1024
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
node=$1

# write FILE_V1 VALUE_V1 FILE_V2 VALUE_V2
write() {
  local cgroup
  ! has_only_cgroup2 || shift 2
  while read -r cgroup; do
    [ -e "$cgroup/$1" ] || continue
    echo "$2" >"$cgroup/$1"
    return
  done <"$node/cgroups"
  fail "no cgroup of $node has $1"
}

case $2 in
  freeze) write freezer.state FROZEN cgroup.freeze 1 ;;
  thaw) write freezer.state THAWED cgroup.freeze 0 ;;
  shares) write cpu.shares "$3" cpu.weight $(($3 > 102400 ? 10000 : ($3 * 100 + 1023) / 1024)) ;;
  *) fail "unknown action $2" ;;
esac
