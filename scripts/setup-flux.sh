#!/usr/bin/env bash
# Builds Flux's helm-controller from its Go module (verified by the checksum database) into a per-user cache, for the
# drills. Prints the folder with the program and its `crds.yaml`.
set -euo pipefail

module=github.com/fluxcd/helm-controller
version=v1.7.3
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/flux"
folder="$cache/$version"

# Go ignores the replacements in a dependency's go.mod, so a module of our own repeats those that name another module.
# The compiler needs much less time without optimization, and no test measures this program.
build() {
  export GOTOOLCHAIN=go1.27.3 GOFLAGS=-buildvcs=false CGO_ENABLED=0 GOGC=400
  cd "$staging"
  printf 'module local/controller\n\ngo 1.27.0\n' >go.mod
  go mod download "$module@$version"
  local source
  source=$(go env GOMODCACHE)/$module@$version
  grep '=> [a-z]' "$source/go.mod" | sed -E 's/^(replace)?\s*/replace /' >>go.mod
  go get -tool "$module@$version"
  mkdir made
  nice -n 19 go build -gcflags='all=-dwarf=false -N -l' -ldflags='-s -w' -o made/ "$module"
  cat "$source"/config/crd/bases/*.yaml >made/crds.yaml
}

if [ ! -d "$folder" ]; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" "Flux's helm-controller"
  mkdir -p "$cache"
  exec 9>"$cache/.lock"
  flock 9
  if [ ! -d "$folder" ]; then
    echo "setup-flux: building helm-controller $version; this takes minutes" >&2
    staging=$(mktemp -d "$cache/.staging.XXXXXX")
    trap 'rm -rf "$staging"' EXIT
    build >&2
    mv "$staging/made" "$folder"
  fi
fi
echo "$folder"
