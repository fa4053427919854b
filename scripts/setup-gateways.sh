#!/usr/bin/env bash
# Installs a peer of test:gateways into a per-user cache, and prints its folder. Traefik is conda-forge's build. The
# others are built from their Go modules (verified by the checksum database), and come with the files that tests need.
#
#   setup-gateways.sh traefik | pilot-agent | envoy-gateway | oidc-discovery-provider
set -euo pipefail

peer=${1:-}
case $peer in
  traefik) version=3.7.1 ;;
  # Istio's release tags are not versions of a Go module, so this is a commit.
  pilot-agent) version=v0.0.0-20260827124520-eed52ebb66ad ;;
  # 1.10 needs Go 1.27.
  envoy-gateway) version=v1.9.1 ;;
  oidc-discovery-provider) version=v1.15.3 ;;
  *) echo "setup-gateways: no such peer: \"$peer\"" >&2 && exit 2 ;;
esac
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/gateways"
folder="$cache/$peer-$version"

# build MODULE PACKAGE [FLAG…]: builds with the module's own go.sum, and sets `source` to the module's folder.
# Without optimization the compiler needs much less time, and no test measures these programs.
build() {
  go mod download "$1@$version"
  source=$(go env GOMODCACHE)/$1@$version
  CGO_ENABLED=0 GOGC=400 nice -n 19 go build -C "$source" -buildvcs=false -trimpath \
    -gcflags='all=-dwarf=false -N -l' -ldflags='-s -w' -o "$made/$peer" "${@:3}" "$2"
}

install_peer() {
  case $peer in
    traefik)
      CONDA_PKGS_DIRS="$staging/packages" micromamba create --quiet --yes --prefix "$staging/conda" --channel conda-forge "traefik=$version"
      mv "$staging/conda/bin/traefik" "$made"
      ;;
    pilot-agent)
      build istio.io/istio ./pilot/cmd/pilot-agent -tags=agent,disable_pgv,grpcnotrace,retrynotrace
      cp "$source/tools/packaging/common/envoy_bootstrap.json" "$made"
      ;;
    envoy-gateway)
      build github.com/envoyproxy/gateway ./cmd/envoy-gateway
      cp -r --no-preserve=mode "$source/charts/gateway-helm" "$made/chart"
      mv "$made/chart/values.tmpl.yaml" "$made/chart/values.yaml"
      # The default image of its proxies, as containerd names it.
      sed -nE 's/.*DefaultEnvoyProxyImage = "([^:]+):.*(@sha256:.+)"/\1\2/p' "$source/api/v1alpha1/shared_types.go" >"$made/envoy-image"
      ;;
    oidc-discovery-provider) build github.com/spiffe/spire ./support/oidc-discovery-provider ;;
  esac
}

if [ ! -d "$folder" ]; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" "$peer"
  mkdir -p "$cache"
  exec 9>"$cache/.lock-$peer"
  flock 9
  if [ ! -d "$folder" ]; then
    echo "setup-gateways: installing $peer $version" >&2
    staging=$(mktemp -d "$cache/.staging.XXXXXX")
    trap 'rm -rf "$staging"' EXIT
    made=$staging/made
    mkdir "$made"
    install_peer >&2
    mv "$made" "$folder"
  fi
fi
echo "$folder"
