#!/usr/bin/env bash
# Prints the path of promtool. Unpacks Debian's package into a per-user cache, because installing it could start Prometheus.
set -euo pipefail

folder="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/promtool"
mkdir -p "$folder"
exec 9>"$folder/.lock"
flock 9
if [ ! -e "$folder/promtool" ]; then
  here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
  bash "$here/may-install.sh" promtool
  cd "$folder"
  bash "$here/apt-get.sh" update >&2
  # Up to Debian 12, it has no package of its own.
  bash "$here/apt-get.sh" download promtool >&2 || bash "$here/apt-get.sh" download prometheus >&2
  dpkg-deb --extract ./*.deb unpacked
  mv unpacked/usr/bin/promtool .
  rm -rf unpacked ./*.deb
fi
echo "$folder/promtool"
