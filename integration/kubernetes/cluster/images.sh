#!/usr/bin/env bash
# Makes image archives that a tier 2 cluster imports and prints their paths:
#
#   pause     every pod needs it          sigil     server and agent, by the Dockerfile from this tree
#   box       busybox and the tool peer   envoy, mariadb, postgres, spire     as scripts/build-images.sh makes them
#   kubectl   of the cluster's build      apps      unmodified programs of Debian, and conda-forge's Prometheus
#                                         release-0.2 to release-0.4   server and agent, under the names that their chart uses
#
#   images.sh KUBERNETES_BIN OUT_FOLDER NAME…
#
# An archive in OUT_FOLDER that was built from the same files is reused. If another run is building it, this one waits.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=common.sh
. "$here/common.sh"
cd "$here/../../.."
export PATH="$PWD/node_modules/.bin:$PATH"

bin=$1
mkdir -p "$2"
out=$(cd "$2" && pwd)
shift 2
root=''
trap '[ -z "$root" ] || rm -rf "$root"' EXIT

# archive NAME KEY COMMAND…: runs COMMAND with the output path as its last argument, unless the archive exists. A
# partial file never has the final name. That name contains KEY, a hash of the inputs; archives with other keys come
# from older trees.
archive() {
  local name=$1 key=$2 archive=$out/$1${2:+-$2}.tar
  shift 2
  exec 8>"$out/.lock-$name"
  flock 8
  if [ ! -e "$archive" ]; then
    root=$(mktemp -d "$out/.root-XXXXXX")
    "$@" "$root/made.tar" >&2
    mv "$root/made.tar" "$archive"
    rm -rf "$root"
    [ -z "$key" ] || find "$out" -maxdepth 1 -name "$name-*.tar" -mmin +60 ! -path "$archive" -delete
  fi
  touch "$archive"
  flock -u 8
  echo "$archive"
}

# from_files NAME TAG ENTRYPOINT_JSON OUT: an image of what the function root_NAME puts into a folder.
from_files() {
  mkdir "$root/$1"
  "root_$1" "$root/$1"
  node "$here/make-image.ts" "$4" "$2" "$root/$1" "$3"
}

# from_engine NAME TAG=VARIABLE… OUT: saves images of scripts/build-images.sh, which names them in variables, under new
# tags.
from_engine() {
  # shellcheck disable=SC2016 # It is the inner shell that expands.
  bash scripts/setup-docker.sh bash -euc '
    variables=$(bash scripts/build-images.sh "$1")
    eval "$variables"
    tags=()
    for pair in "${@:2:$#-2}"; do
      variable=${pair#*=}
      docker tag "${!variable}" "${pair%=*}"
      tags+=("${pair%=*}")
    done
    docker save --output "${!#}" "${tags[@]}"
  ' from_engine "$@" 8>&-
}

# Prints a hash of every file that a build of this tree may depend on.
tree_key() {
  {
    node --version
    find agent cli common docs/configuration envoy mesh proto sds server testcontainers package.json package-lock.json tsconfig*.json \
      scripts/build.sh scripts/bundle Dockerfile -type f ! -name '*.test.ts' -print0 | LC_ALL=C sort -z | xargs -0 sha256sum
  } | sha256sum | cut -c1-16
}

root_pause() {
  cp "$bin/pause" "$1/pause"
}

root_box() {
  local to=$1 applet
  mkdir -p "$to"/{bin,etc,tmp,proc,sys,dev,run,var/run,usr/bin}
  chmod 1777 "$to/tmp"
  cp -L "$(command -v busybox)" "$to/bin/busybox"
  for applet in $(busybox --list); do
    [ "$applet" = busybox ] || ln -sf busybox "$to/bin/$applet"
  done
  gcc -Os -static -s -o "$to/bin/peer" "$here/peer.c"
  echo 'root:x:0:0:root:/:/bin/sh' >"$to/etc/passwd"
  echo 'root:x:0:' >"$to/etc/group"
}

root_kubectl() {
  install -D -m 755 "$bin/kubectl" "$1/bin/kubectl"
  # The build of conda-forge needs no library, but the loader.
  install -D -m 755 /lib64/ld-linux-x86-64.so.2 "$1/lib64/ld-linux-x86-64.so.2"
}

# Debian's Prometheus lacks the discovery of Kubernetes.
root_apps() {
  command -v micromamba >/dev/null || fail 'micromamba is needed to get Prometheus from conda-forge'
  bash integration/images/debian.sh \
    --include=redis-server,postgresql-15,nginx-light,etcd-server,etcd-client,nats-server,rabbitmq-server,python3-pika,python3-minimal,libpython3-stdlib,curl,netcat-openbsd |
    tar -x -C "$1" --exclude=./dev/*
  micromamba create --quiet --yes --prefix "$root/conda" --channel conda-forge prometheus=2.34.0
  install "$root/conda/bin/prometheus" "$1/usr/local/bin/"
}

for name in "$@"; do
  case $name in
    pause) archive pause '' from_files pause registry.k8s.io/pause:3.10 '["/pause"]' ;;
    box) archive box '' from_files box localhost/testbed/box:1 '["/bin/sh"]' ;;
    kubectl) archive kubectl "$({ basename "$bin" && declare -f root_kubectl; } | cksum | cut -d' ' -f1)" from_files kubectl localhost/kubectl:test '["/bin/kubectl"]' ;;
    apps) archive apps "$(declare -f root_apps | cksum | cut -d' ' -f1)" from_files apps localhost/apps:1 '["/bin/sh"]' ;;
    sigil)
      archive sigil "$(tree_key)" from_engine sigil \
        localhost/sigil-server:test=SIGIL_SERVER_IMAGE localhost/sigil-agent:test=SIGIL_AGENT_IMAGE localhost/sigil:test=SIGIL_AGENT_IMAGE
      ;;
    release-0.2)
      archive "$name" '' from_engine release \
        sigil.invalid/sigil-server:0.1.0=SIGIL_0_2_SERVER_IMAGE sigil.invalid/sigil-agent:0.1.0=SIGIL_0_2_AGENT_IMAGE
      ;;
    release-0.[345])
      minor=${name#*.}
      archive "$name" '' from_engine release \
        "sigil.invalid/sigil-server:0.$minor.0=SIGIL_0_${minor}_SERVER_IMAGE" "sigil.invalid/sigil-agent:0.$minor.0=SIGIL_0_${minor}_AGENT_IMAGE"
      ;;
    envoy | mariadb | postgres | spire)
      tag=localhost/${name/spire/spire-server}:test
      key=$({ echo "$tag" && cat scripts/build-images.sh "integration/images/$name.Dockerfile"; } | cksum | cut -d' ' -f1)
      archive "$name" "$key" from_engine "$name" "$tag=SIGIL_${name^^}_IMAGE"
      ;;
    *) fail "no such image: $name" ;;
  esac
done
