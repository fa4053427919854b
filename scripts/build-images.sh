#!/usr/bin/env bash
# Builds the images of docker-compose.yml with the Docker engine at hand:
#
#   build-images.sh [NAME …]     of: sigil (server and agent) release (both, of 0.2 to 0.5) node envoy mariadb postgres prometheus spire
#                                services; without names: sigil node envoy
#
# Server and agent come from the Dockerfile. The others have their official names and are made of Debian's and npm's
# packages and the pinned Envoy, for machines that reach no image registry; an image that is there already stays.
# Prints the variables that make docker-compose.yml use them by these names, as an env file.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export PATH="$PWD/node_modules/.bin:$PATH"

debian=debian:bookworm-slim
node=node:24-bookworm-slim
envoy=envoyproxy/envoy:distroless-v1.40.2
mariadb=sigil-test-mariadb:1
postgres=postgres:17.7
prometheus=prom/prometheus:v3.5.0
spire=ghcr.io/spiffe/spire-server:1.15.3
version=$(node -p 'require("./package.json").version')
server=sigil-server:$version
agent=sigil-agent:$version
npm_version=11.6.2
declare -A release_commits=([0.2.0]=eadfc6f32e7fad8a8f0f23007fa63b21e98de835 [0.3.0]=129df0ccd9b8e823a0779a6157852c5e4acc7664
  [0.4.0]=a317bd2a6c548419788bc5ffab88fde70fd87f19 [0.5.0]=cf6133050bb2bedbc68e73988141d2c7bc696d97)

fail() {
  echo "build-images: $*" >&2
  exit 1
}

context=$(mktemp -d "${TMPDIR:-/tmp}/sigil-images.XXXXXX")
trap 'rm -rf "$context"' EXIT

exists() { docker image inspect "$1" >/dev/null 2>&1; }

# build TAG ARGUMENT…: quiet unless it fails.
build() {
  local tag=$1
  shift
  docker build --tag "$tag" "$@" >"$context.log" 2>&1 || { cat "$context.log" >&2 && fail "$tag was not built"; }
  rm "$context.log"
  echo "build-images: $tag, $(docker image inspect --format '{{.Size}}' "$tag" | awk '{ printf "%.0f MB", $1 / 1e6 }')" >&2
}

# stand_in TAG NAME: from integration/images/NAME.Dockerfile and what was put into the context.
stand_in() {
  exists "$debian" || bash integration/images/debian.sh | docker import - "$debian" >/dev/null
  build "$1" --file "integration/images/$2.Dockerfile" "$context"
}

build_node() {
  exists "$node" && return
  install -D "$(node -p process.execPath)" "$context/bin/node"
  npm install --silent --global --prefix "$context" "npm@$npm_version" >/dev/null
  # npm asks the registry through the CAs of this machine, which may be a company's.
  install -d "$context/etc"
  echo 'cafile=/etc/ssl/certs/ca-certificates.crt' >"$context/etc/npmrc"
  stand_in "$node" node
}

build_sigil() {
  # With a registry at hand the engine pulls the base itself, as for any user.
  docker pull --quiet "$node" >/dev/null 2>&1 || build_node
  build "$server" --target server .
  build "$agent" --target agent .
}

# The releases with a mesh, each by its own Dockerfile, for the upgrade tests.
build_release() {
  local release commit target
  for release in "${!release_commits[@]}"; do
    commit=${release_commits[$release]}
    exists "sigil-agent:release-$release" && continue
    git cat-file -e "$commit" || fail "this clone lacks release $release; run: git fetch --unshallow"
    docker pull --quiet "$node" >/dev/null 2>&1 || build_node
    mkdir "$context/$release"
    git archive "$commit" | tar -x -C "$context/$release"
    for target in server agent; do build "sigil-$target:release-$release" --target "$target" "$context/$release"; done
  done
}

build_envoy() {
  exists "$envoy" && return
  cp "$(bash scripts/setup-envoy.sh)" "$context/envoy"
  stand_in "$envoy" envoy
}

build_postgres() {
  exists "$postgres" && return
  cp integration/images/postgres-entrypoint.sh "$context/"
  stand_in "$postgres" postgres
}

build_mariadb() { exists "$mariadb" || stand_in "$mariadb" mariadb; }

# nginx, Redis and NATS under their official names, for the tests of Compose projects.
build_services() {
  local tag
  exists "$debian" || bash integration/images/debian.sh | docker import - "$debian" >/dev/null
  for tag in nginx:1.22 redis:7.0 nats:2.9; do
    exists "$tag" || build "$tag" --target "${tag%:*}" --file integration/images/services.Dockerfile "$context"
  done
}

build_prometheus() { exists "$prometheus" || stand_in "$prometheus" prometheus; }

build_spire() {
  exists "$spire" && return
  cp "$(bash scripts/setup-spire.sh "v${spire#*:}")/spire-server" "$context/"
  stand_in "$spire" spire
}

[ $# -gt 0 ] || set -- sigil node envoy
for name in "$@"; do
  case $name in
    node | sigil | release | envoy | mariadb | postgres | prometheus | services | spire) "build_$name" ;;
    *) fail "no such image: \"$name\"" ;;
  esac
  find "$context" -mindepth 1 -delete
done

cat <<VARIABLES
SIGIL_SERVER_IMAGE=$server
SIGIL_AGENT_IMAGE=$agent
SIGIL_0_2_SERVER_IMAGE=sigil-server:release-0.2.0
SIGIL_0_2_AGENT_IMAGE=sigil-agent:release-0.2.0
SIGIL_0_3_SERVER_IMAGE=sigil-server:release-0.3.0
SIGIL_0_3_AGENT_IMAGE=sigil-agent:release-0.3.0
SIGIL_0_4_SERVER_IMAGE=sigil-server:release-0.4.0
SIGIL_0_4_AGENT_IMAGE=sigil-agent:release-0.4.0
SIGIL_0_5_SERVER_IMAGE=sigil-server:release-0.5.0
SIGIL_0_5_AGENT_IMAGE=sigil-agent:release-0.5.0
SIGIL_NODE_IMAGE=$node
SIGIL_ENVOY_IMAGE=$envoy
SIGIL_MARIADB_IMAGE=$mariadb
SIGIL_POSTGRES_IMAGE=$postgres
SIGIL_PROMETHEUS_IMAGE=$prometheus
SIGIL_SPIRE_IMAGE=$spire
VARIABLES
