#!/usr/bin/env bash
# Builds Cilium's agent and CNI plugin from its Go module into a per-user cache, for `test:platforms`. Prints the folder,
# which also has the sources of its BPF programs, its custom resource definitions and its chart.
set -euo pipefail

version=v1.20.5
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/cilium"
folder=$cache/$version

mkdir -p "$cache"
exec 9>"$cache/.lock"
flock 9
# The agent compiles its BPF programs when it starts, and runs ipset.
if [ ! -x /usr/lib/llvm-19/bin/clang ] || [ ! -x /usr/sbin/ipset ]; then
  bash "$(dirname "$0")/may-install.sh" 'clang-19 or ipset'
  bash "$(dirname "$0")/apt-get.sh" update >&2
  bash "$(dirname "$0")/apt-get.sh" install -y --no-install-recommends clang-19 ipset >&2
fi
if [ ! -d "$folder" ]; then
  bash "$(dirname "$0")/may-install.sh" Cilium
  echo "setup-cilium: building Cilium; this takes minutes" >&2
  staging=$(mktemp -d "$cache/.staging.XXXXXX")
  trap 'rm -rf "$staging"' EXIT
  cd "$staging"
  go mod download "github.com/cilium/cilium@$version"
  cd "$(go env GOMODCACHE)/github.com/cilium/cilium@$version"
  # Optimization and inlining are off, to shorten the build.
  CGO_ENABLED=0 GOFLAGS='-buildvcs=false -mod=readonly' GOGC=400 nice -n 19 go build -gcflags='all=-N -l -dwarf=false' \
    -ldflags="-s -w -X 'github.com/cilium/cilium/pkg/version.ciliumVersion=${version#v} 0'" -o "$staging/" ./daemon ./plugins/cilium-cni >&2
  mv "$staging/daemon" "$staging/cilium-agent"
  cp -r --no-preserve=mode bpf pkg/k8s/apis/cilium.io/client/crds "$staging/"
  cp -r --no-preserve=mode install/kubernetes/cilium "$staging/chart"
  mv "$staging" "$folder"
fi
echo "$folder"
