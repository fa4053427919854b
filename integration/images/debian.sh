#!/usr/bin/env bash
# Prints a tar archive that `docker import` turns into a stand-in for debian:bookworm-slim, for machines that cannot reach
# an image registry. It has this machine's package sources and CA certificates, so that builds on top of it can install
# packages. Arguments are passed to mmdebstrap.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
bash "$root/scripts/may-install.sh" "An image of Debian's programs"
if ! command -v mmdebstrap >/dev/null; then
  bash "$root/scripts/apt-get.sh" update -qq >&2
  DEBIAN_FRONTEND=noninteractive bash "$root/scripts/apt-get.sh" install -y -qq --no-install-recommends mmdebstrap >&2
fi
exec mmdebstrap --quiet --variant=minbase \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/info/*' \
  --customize-hook='rm -rf "$1"/etc/apt/sources.list "$1"/etc/apt/sources.list.d' \
  --customize-hook='sync-in /etc/apt /etc/apt' \
  --customize-hook='mkdir -p "$1/etc/ssl/certs" && cp -L /etc/ssl/certs/ca-certificates.crt "$1/etc/ssl/certs/"' \
  "$@" bookworm -
