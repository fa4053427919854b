#!/usr/bin/env bash
# The command of cgroup2.test.ts inside the guest of boot-systemd.sh. Prints what it observes as `RESULT NAME VALUE`.
set -euo pipefail
[ "${TMPDIR:-}" = /guest-disk ] || { echo 'cgroup2-guest.sh runs only in the guest of boot-systemd.sh' >&2 && exit 2; }
cd "$(dirname "$0")/../.."
cluster=integration/kubernetes/cluster node=$TMPDIR/node
echo "RESULT machine $(cat /proc/1/comm) $(stat -fc %T /sys/fs/cgroup)"

# Image layers cannot lie on an overlay.
for folder in "$XDG_CACHE_HOME"/sigil/{docker/data,kubernetes/unpacked}; do
  mkdir -p "$folder"
  mount --bind "$(mktemp -d)" "$folder"
done

bash scripts/setup-docker.sh bash -c 'tar -C /usr/bin -c busybox | docker import - box &&
  docker run --network none box /busybox echo RESULT container runs'

echo '{ "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "static" },
  "spec": { "containers": [{ "name": "pause", "image": "registry.k8s.io/pause:3.10" }] } }' >"$TMPDIR/pod.json"
$cluster/up.sh --tier 2 --like kubeadm --run "$node" --only-pod "$TMPDIR/pod.json"
echo "RESULT pod $("$node/nsexec" sh -c 'grep -hs kubepods /proc/[0-9]*/cgroup | tail -n 1')"

cgroup=$(cat "$node/cgroups")
$cluster/cgroup.sh "$node" shares 2048
echo "RESULT weight $(cat "$cgroup/cpu.weight")"
$cluster/cgroup.sh "$node" freeze
until grep -qx 'frozen 1' "$cgroup/cgroup.events"; do sleep 0.2; done
$cluster/cgroup.sh "$node" thaw
echo "RESULT thawed $(grep frozen "$cgroup/cgroup.events")"
$cluster/down.sh "$node"
[ -e "$cgroup" ] || echo 'RESULT cgroups removed'
