#!/usr/bin/env bash
# Runs a command in a new network namespace, where integration/mesh/lab.ts creates a node and its pods. Needs root.
# Installs Debian's packages for any missing tools.
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
export PATH="$PATH:/usr/sbin"

bash "$here/apt-install.sh" nft:nftables ip:iproute2 jq busybox:busybox-static curl haproxy systemctl:systemd
bash "$here/setup-envoy.sh" >/dev/null
exec unshare --net "$@"
