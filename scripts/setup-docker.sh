#!/usr/bin/env bash
# Runs a command with a Docker engine and Compose v2, also on machines that have neither, and leaves nothing running.
#
#   setup-docker.sh COMMAND [ARGUMENT …]     for example: setup-docker.sh bash
#
# A reachable engine (DOCKER_HOST, the current context or /var/run/docker.sock) is used as it is. Otherwise, as root on
# Debian or Ubuntu, this installs docker.io and starts it for the command only. That engine has its own sockets and its own
# network, mount and PID namespaces, so ports, bridges, firewall rules and processes end with the command. Containers
# reach the outside through slirp4netns. Images and build layers stay in the per-user cache, so only one command runs at
# a time. If `docker compose` is missing, Compose comes from conda-forge or from its Go module.
#
# The command gets DOCKER_HOST and DOCKER_CONFIG. If this script started the engine, it also gets SIGIL_DOCKERD: a
# program that takes `start` or `stop`, for tests that restart the engine.
set -euo pipefail

compose_version=v2.40.3
conda_compose_version=5.5.1
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/docker"

fail() {
  echo "setup-docker: $*" >&2
  exit 1
}

# engine_answers [SECONDS]
engine_answers() {
  command -v docker >/dev/null && timeout "${1:-60}" docker version --format '{{.Server.Version}}' >/dev/null 2>&1
}

# Debian 12 has no package of Compose v2. One caller installs or builds it, the others wait.
bring_compose() {
  mkdir -p "$cache"
  exec 9>"$cache/.lock"
  flock 9
  if command -v micromamba >/dev/null; then install_compose; else build_compose; fi
  exec 9>&-
}

install_compose() {
  local folder="$cache/compose-$conda_compose_version"
  compose="$folder/bin/docker-compose"
  [ ! -x "$compose" ] || return 0
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" Compose
  micromamba create --quiet --yes --prefix "$folder" --channel conda-forge "docker-compose=$conda_compose_version" >&2
}

build_compose() {
  local folder="$cache/compose-$compose_version" staging
  compose="$folder/docker-compose"
  if [ ! -x "$compose" ]; then
    bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" Compose
    command -v go >/dev/null || fail "docker compose is missing, and Go is needed to build it"
    echo "setup-docker: building Compose $compose_version into $folder; this takes minutes" >&2
    staging=$(mktemp -d "$cache/.staging.XXXXXX")
    (
      trap 'rm -rf "$staging"' EXIT
      mkdir "$staging/module" "$staging/tmp"
      cd "$staging/module"
      # Go ignores a go.mod in the folder for temporary files.
      export GOFLAGS=-buildvcs=false TMPDIR="$staging/tmp"
      printf 'module local/compose\n\ngo 1.25\n' >go.mod
      nice -n 10 go get -tool "github.com/docker/compose/v2/cmd@$compose_version" >&2
      nice -n 10 go build -trimpath -o docker-compose \
        -ldflags="-s -w -X github.com/docker/compose/v2/internal.Version=$compose_version" \
        github.com/docker/compose/v2/cmd >&2
      mkdir -p "$folder"
      mv docker-compose "$compose"
    )
  fi
}

# Uses a separate Docker configuration, because the user's may name credential helpers, contexts and proxies.
use_compose() {
  docker compose version >/dev/null 2>&1 && return
  bring_compose
  export DOCKER_CONFIG="$state/config"
  mkdir -p "$DOCKER_CONFIG/cli-plugins"
  ln -sf "$compose" "$DOCKER_CONFIG/cli-plugins/docker-compose"
}

install_engine() {
  # Only what is missing: docker.io and containerd conflict with the packages of Docker Inc., which GitHub's runners have.
  local pair missing='' tools=(dockerd:docker.io containerd runc iptables ip:iproute2 slirp4netns)
  # Where the kernel has AppArmor, Docker starts no container without loading a profile.
  ! grep -qs Y /sys/module/apparmor/parameters/enabled || tools+=(apparmor_parser:apparmor)
  for pair in "${tools[@]}"; do
    command -v "${pair%:*}" >/dev/null || missing=1
  done
  [ -n "$missing" ] || return 0
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" Docker
  [ "$(id -u)" = 0 ] || fail "no Docker engine answers, and only root can install one"
  command -v apt-get >/dev/null || fail "no Docker engine answers, and there is no apt-get to install one with"
  echo "setup-docker: installing the packages of Docker" >&2
  # Its service must not start: the engine runs for the command only.
  local policy=/usr/sbin/policy-rc.d
  (
    if [ ! -e "$policy" ]; then
      trap 'rm -f "$policy"' EXIT
      printf '#!/bin/sh\nexit 101\n' >"$policy"
      chmod +x "$policy"
    fi
    bash "$(dirname "${BASH_SOURCE[0]}")/apt-install.sh" "${tools[@]}"
    # Debian 13 has the client in a package of its own.
    bash "$(dirname "${BASH_SOURCE[0]}")/apt-install.sh" docker:docker-cli
  )
}

write_control() {
  cat >"$state/dockerd" <<SCRIPT
#!/bin/sh
# Starts or stops the engine of setup-docker.sh; containers outlive a stop.
case \${1:-} in
  start) touch "$state/wanted" ;;
  stop)
    rm -f "$state/wanted"
    kill "\$(cat "$state/dockerd.pid")"
    while [ -e "$state/dockerd.pid" ]; do sleep 0.1; done
    ;;
  *) exit 2 ;;
esac
SCRIPT
  chmod +x "$state/dockerd"
}

# Uses socket activation, as systemd does on Debian: the socket outlives the engine, so containers that mount it keep
# working across a restart. The socket is descriptor 3; see the end of this file.
supervise() {
  while :; do
    until [ -e "$state/wanted" ]; do sleep 0.1; done
    (
      export LISTEN_FDS=1 LISTEN_PID=$BASHPID
      # The driver `systemd` would give the machine's systemd the PIDs of another namespace.
      exec dockerd --config-file "$state/daemon.json" --exec-opt native.cgroupdriver=cgroupfs --host fd:// --data-root "$cache/data" --exec-root "$state/exec" \
        --pidfile "$state/dockerd.pid" --live-restore >>"$state/dockerd.log" 2>&1 </dev/null
    ) || true
  done
}

# Runs as PID 1 of the new PID namespace, so all other processes end with it. It stays in the host's network namespace,
# which slirp4netns needs to connect the engine's namespace to the outside.
connect() {
  local state=$1 engine
  unshare --net --mount bash "${BASH_SOURCE[0]}" --inside "$@" <&0 &
  engine=$!
  exec 3>&-
  until [ -e "$state/isolated" ]; do sleep 0.05; done
  slirp4netns --configure --mtu=65520 --disable-host-loopback "$engine" tap0 >"$state/slirp4netns.log" 2>&1 &
  wait "$engine"
}

# Removes the containers and volumes that a killed command left behind. Keeps images and layers for reuse.
tidy() {
  docker ps --all --quiet | xargs --no-run-if-empty docker rm --force --volumes
  docker volume prune --force
  docker network prune --force
  docker image prune --force --filter until=240h
}

inside() {
  state=$1
  shift
  ip link set lo up
  touch "$state/isolated"
  until ip -brief address show dev tap0 2>/dev/null | grep -q 10.0.2; do sleep 0.05; done
  export DOCKER_HOST="unix://$state/docker.sock" SIGIL_DOCKERD="$state/dockerd"
  # The engine must use neither the machine's settings nor its containerd, which runs outside these namespaces.
  echo '{}' >"$state/daemon.json"
  [ ! -d /run/containerd ] || mount -t tmpfs tmpfs /run/containerd
  # A resolver on the machine's loopback, such as systemd-resolved, is reachable only through slirp4netns.
  if grep -qs '^nameserver 127\.0\.0\.53' /etc/resolv.conf; then
    echo 'nameserver 10.0.2.3' >"$state/resolv.conf"
    mount --bind "$state/resolv.conf" /etc/resolv.conf
  fi
  supervise &
  exec 3>&-
  "$SIGIL_DOCKERD" start
  engine_answers 300 || fail "the engine did not start: $(tail -n 5 "$state/dockerd.log")"
  tidy >/dev/null
  use_compose
  local status=0
  "$@" || status=$?
  # Containers first: a cgroup can only be removed when it is empty.
  tidy >/dev/null 2>&1 || true
  timeout 20 "$SIGIL_DOCKERD" stop 2>/dev/null || true
  exit "$status"
}

case ${1:-} in
  --connect) shift; connect "$@"; exit ;;
  --inside) shift; inside "$@" ;;
esac

[ $# -gt 0 ] || fail "expected a command to run"
state=$(mktemp -d "${TMPDIR:-/tmp}/sigil-docker.XXXXXX")
trap 'rm -rf "$state"' EXIT
if engine_answers; then
  use_compose
  "$@"
  exit
fi
install_engine
[ "$(id -u)" = 0 ] || fail "no Docker engine answers, and only root can start one"
docker compose version >/dev/null 2>&1 || bring_compose
write_control
mkdir -p "$cache"
exec 8>"$cache/.engine"
flock --nonblock 8 || { echo 'setup-docker: waiting for another command with this engine' >&2; flock 8; }
listen='
import os, socket, sys
listener = socket.socket(socket.AF_UNIX)
listener.bind(sys.argv[1])
listener.listen(128)
os.dup2(listener.fileno(), 3)
os.set_inheritable(3, True)
os.execvp(sys.argv[2], sys.argv[2:])
'
python3 -c "$listen" "$state/docker.sock" \
  unshare --mount --pid --fork --kill-child --mount-proc bash "${BASH_SOURCE[0]}" --connect "$state" "$@"
