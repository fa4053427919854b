#!/usr/bin/env bash
# Prints the path of Helm, which renders and tests the chart. Installs conda-forge's build into a per-user cache if
# micromamba is available, and otherwise builds the Go module.
#
#   setup-helm.sh [3]     with 3: Helm 3, for the tests of what its users do
set -euo pipefail

if [ "${1:-}" = 3 ]; then version=3.19.0; else version=4.2.0; fi
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/helm"
binary="$cache/$version/helm"

if [ ! -x "$binary" ]; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" Helm
  mkdir -p "$cache/$version"
  exec 9>"$cache/.lock"
  flock 9
  if [ ! -x "$binary" ]; then
    staging=$(mktemp -d "$cache/.staging.XXXXXX")
    trap 'rm -rf "$staging"' EXIT
    # Use a separate package cache, to avoid waiting for another micromamba.
    if ! { command -v micromamba >/dev/null && CONDA_PKGS_DIRS="$staging/packages" \
      micromamba create --quiet --yes --prefix "$staging/helm" --channel conda-forge "kubernetes-helm=$version" >&2; }; then
      command -v go >/dev/null || { echo "setup-helm: micromamba or Go is needed to get Helm" >&2; exit 1; }
      echo "setup-helm: building Helm $version; this takes minutes" >&2
      GOBIN="$staging/helm/bin" GOFLAGS=-buildvcs=false CGO_ENABLED=0 go install "helm.sh/helm/v${version%%.*}/cmd/helm@v$version" >&2
    fi
    mv "$staging/helm/bin/helm" "$binary"
  fi
fi
echo "$binary"
