#!/usr/bin/env bash
# Fills an empty root folder of containerd with images, as `ctr images import` would.
#
#   unpack-images.sh FOLDER ARCHIVE…
#
# An import takes seconds of CPU, and the suites start about twenty nodes. So the state after each archive is cached, under
# a hash of the archives so far, and a node gets hard links to it. An archive that was rebuilt counts as another.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=common.sh
. "$here/common.sh"
target=$1
shift
states=$cache/unpacked
mkdir -p "$states/empty"
exec 8>"$cache/.lock-unpacked"
flock 8

# copy FROM TO: containerd changes no file in place, except its databases.
copy() {
  local database
  # Hard links cannot cross mounts.
  if ! ln "$cache/.lock-unpacked" "$2/link" 2>/dev/null; then
    cp -a "$1/." "$2"
    return
  fi
  rm "$2/link"
  cp -al "$1/." "$2"
  for database in "$1"/*/*.db; do
    [ ! -e "$database" ] || cp --remove-destination "$database" "$2/${database#"$1"/}"
  done
}

# import ROOT ARCHIVE: the namespaces hide containerd's socket and mounts, and end it with the import.
import() {
  # shellcheck disable=SC2016 # It is the inner shell that expands.
  unshare --mount --net --pid --fork --kill-child --mount-proc bash -euc '
    mount -t tmpfs tmpfs /run
    printf "version = 2\ndisabled_plugins = [\"io.containerd.grpc.v1.cri\", \"io.containerd.internal.v1.opt\"]\n" >/run/config.toml
    containerd --config /run/config.toml --root "$1" --log-level error &
    until ctr version >/dev/null 2>&1; do kill -0 $! && sleep 0.05 || exit 1; done
    ctr -n k8s.io images import "$2"
    kill $! && wait' import "$@" >&2 8>&-
}

key=$(containerd --version) state=$states/empty
for archive in "$@"; do
  key=$(stat -c "$key %n %s %i %W" "$archive" | sha256sum | cut -c1-16)
  if [ ! -e "$states/$key" ]; then
    rm -rf "$states/partial"
    mkdir "$states/partial"
    copy "$state" "$states/partial"
    import "$states/partial" "$archive"
    mv "$states/partial" "$states/$key"
  fi
  state=$states/$key
  touch "$state"
done
copy "$state" "$target"
# Delete the states that were unused for two hours. Rename each first, so that an interrupted delete leaves no partial state.
mapfile -t unused < <(find "$states" -mindepth 1 -maxdepth 1 -mmin +120 -name '????????????????' -printf '%f\n')
for state in "${unused[@]}"; do
  rm -rf "$states/partial"
  mv "$states/$state" "$states/partial"
done
rm -rf "$states/partial"
