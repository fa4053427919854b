#!/usr/bin/env bash
# Installs qemu, and unpacks the kernels of Debian 11 (Linux 5.10) and 12 (Linux 6.1) into a per-user cache, for
# `test:platforms`. Prints the folder, which has a subfolder for each of the two versions, and one whose 6.1 also has the modules
# that containers need. No kernel is installed.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/kernels"

mkdir -p "$cache"
exec 9>"$cache/.lock"
flock 9
# The guest starts its own Docker engine from this machine's programs, and has no network to install slirp4netns from.
bash "$here/apt-install.sh" qemu-system-x86_64:qemu-system-x86 busybox:busybox-static systemctl:systemd dbus-daemon:dbus mkfs.ext4:e2fsprogs \
  slirp4netns /usr/share/keyrings/debian-archive-keyring.gpg:debian-archive-keyring

for pair in 5.10:bullseye 6.1:bookworm 6.1-containers:bookworm; do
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
  kept='vmlinuz-.*|(netfilter/nf|9p/|virtio/virtio).*|(fscache|netfs|veth|libcrc32c|crc32c_generic)\.ko'
  [[ $version != *-containers ]] || kept+='|(netfilter|bridge|802|llc|overlayfs|ext4|jbd2)/.*|(mbcache|crc16|virtio_blk|tun|xfrm_user|xfrm_algo)\.ko'
  find root -type f -regextype egrep ! -regex ".*/($kept)" -delete
  find root -type d -empty -delete
  busybox depmod -b root "$(ls root/lib/modules)"
  mv root "$cache/$version"
  cd "$cache" && rm -rf "$staging"
done
echo "$cache"
