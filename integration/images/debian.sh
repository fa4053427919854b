#!/usr/bin/env bash
# Prints a tar archive that `docker import` turns into a stand-in for debian:bookworm-slim, for machines that cannot reach
# an image registry. It has this machine's CA certificates and, on Debian 12, its package sources, so that builds on top of it
# can install packages. Arguments are passed to mmdebstrap.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
bash "$root/scripts/may-install.sh" "An image of Debian's programs"
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
bash "$root/scripts/apt-install.sh" mmdebstrap "$keyring:debian-archive-keyring"
# The sources of any other system, such as Ubuntu, would not fit the image. There it keeps Debian's own.
sources=(--keyring="$keyring")
if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
  sources=(--customize-hook='rm -rf "$1"/etc/apt/sources.list "$1"/etc/apt/sources.list.d' --customize-hook='sync-in /etc/apt /etc/apt')
fi
exec mmdebstrap --quiet --variant=minbase \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/info/*' \
  "${sources[@]}" \
  --customize-hook='mkdir -p "$1/etc/ssl/certs" && cp -L /etc/ssl/certs/ca-certificates.crt "$1/etc/ssl/certs/"' \
  "$@" bookworm -
