#!/usr/bin/env bash
# Runs a command in a new network namespace, where integration/mesh/lab.ts creates a node and its pods. Needs root.
# Installs Debian's packages for any missing tools.
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
export PATH="$PATH:/usr/sbin"

missing=()
for pair in nft:nftables ip:iproute2 jq:jq busybox:busybox-static curl:curl haproxy:haproxy systemctl:systemd; do
  command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}")
done
if [ ${#missing[@]} != 0 ]; then
  bash "$here/may-install.sh" "${missing[*]}"
  bash "$here/apt-get.sh" update >&2
  bash "$here/apt-get.sh" install -y --no-install-recommends "${missing[@]}" >&2
fi
bash "$here/setup-envoy.sh" >/dev/null
exec unshare --net "$@"
