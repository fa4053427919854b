#!/usr/bin/env bash
# Installs qemu, and unpacks the kernels of Debian 11 (Linux 5.10) and 12 (Linux 6.1) into a per-user cache, for
# `test:platforms`. Prints the folder, which has a subfolder for each of the two versions. No kernel is installed.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/kernels"

mkdir -p "$cache"
exec 9>"$cache/.lock"
flock 9
if ! type qemu-system-x86_64 busybox >/dev/null 2>&1; then
  bash "$here/may-install.sh" qemu
  bash "$here/apt-get.sh" update >&2
  bash "$here/apt-get.sh" install -y --no-install-recommends qemu-system-x86 busybox-static >&2
fi

for pair in 5.10:bullseye 6.1:bookworm; do
  version=${pair%:*}
  [ ! -d "$cache/$version" ] || continue
  bash "$here/may-install.sh" "Linux $version"
  staging=$(mktemp -d "$cache/.staging.XXXXXX")
  trap 'rm -rf "$staging"' EXIT
  chmod 755 "$staging" && cd "$staging"
  # apt gets sources and lists of its own, so that the machine's stay as they are.
  mkdir -p lists/partial root
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian ${pair#*:} main" >sources.list
  own=(-o "Dir::Etc::SourceList=$PWD/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD")
  apt-get "${own[@]}" update >&2
  apt-get "${own[@]}" download "$(apt-cache "${own[@]}" depends linux-image-amd64 | awk '/Depends:/ {print $2; exit}')" >&2
  # The guest needs the modules for nftables and veth, and those for reading the host's files.
  dpkg-deb -x linux-image-*.deb root
  find root -type f -regextype egrep ! -regex '.*/(vmlinuz-.*|(netfilter/nf|9p/|virtio/virtio).*|(fscache|netfs|veth|libcrc32c|crc32c_generic)\.ko)' -delete
  find root -type d -empty -delete
  mv root "$cache/$version"
  cd "$cache" && rm -rf "$staging"
done
echo "$cache"
