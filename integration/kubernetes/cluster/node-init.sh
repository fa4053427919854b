#!/usr/bin/env bash
# PID 1 of a tier 2 node; node.sh starts it in new namespaces. When it ends, everything on the node ends.
# shellcheck disable=SC2154 # node.sh writes the variables into variables.sh.
set -euo pipefail
node=$1
# shellcheck disable=SC1091
. "$node/variables.sh"
# shellcheck source=common.sh
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
logs=$node/logs

# The old /proc is still mounted: it shows this process's PID as the outside sees it.
read -ra stat </proc/self/stat
echo "${stat[0]} ${stat[21]}" >"$node/pids"
echo "${stat[0]}" >"$node/init.pid.tmp"
mv "$node/init.pid.tmp" "$node/init.pid"
mount -t proc proc /proc
hostname "$node_name"

bind() {
  mkdir -p "$2"
  mount --bind "$1" "$2"
}

# Redirects the paths that kubelet, containerd and CNI hard-code to folders of this run. An overlay is mounted first, so
# that the mount points are not created on the host: removing a folder there would undo its mounts in other namespaces.
mount_folders() {
  local folder
  for folder in lib log; do
    mkdir -p "$node/overlay/$folder" "$node/overlay/$folder.work"
    mount -t overlay overlay "/var/$folder" \
      -o "lowerdir=/var/$folder,upperdir=$node/overlay/$folder,workdir=$node/overlay/$folder.work"
  done
  bind "$node/kubelet" /var/lib/kubelet
  bind "$node/cni-state" /var/lib/cni
  bind "$node/containerd" /var/lib/containerd
  bind "$node/podlogs" /var/log/pods
  bind "$node/conlogs" /var/log/containers
  # These mount points stay on the machine.
  bind "$node/containerd-config" /etc/containerd
  bind "$node/cni" /etc/cni/net.d
  bind "$node/cni-bin" /opt/cni/bin
  mount -t tmpfs -o mode=755 tmpfs /run
  mkdir -p /run/containerd /run/netns /run/lock
}

# Remounts the cgroup hierarchies, with this namespace's cgroup as their root.
mount_cgroups() {
  local mounts folder type options kept
  if has_only_cgroup2; then
    umount --lazy /sys/fs/cgroup
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    delegate_controllers
    return
  fi
  mounts=$(awk '$2 ~ "^/sys/fs/cgroup/" {print $2" "$3" "$4}' /proc/mounts)
  mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
  while read -r folder type options; do
    mkdir -p "$folder"
    if [ "$type" = cgroup2 ]; then
      mount -t cgroup2 cgroup2 "$folder"
    else
      kept=$(tr , '\n' <<<"$options" | grep -vxE 'rw|ro|relatime|nosuid|nodev|noexec|xattr|release_agent=.*' | paste -sd,)
      mount -t cgroup -o "$kept" cgroup "$folder"
    fi
  done <<<"$mounts"
}

# As under systemd, the node's daemons share one weight. Otherwise each of their threads outweighs all pods together.
enter_system_slice() {
  local cpu
  cpu=$(awk '$3 == "cgroup" && $4 ~ /,cpu(,|$)/ {found = $2} END {print found}' /proc/mounts)
  [ -n "$cpu" ] || return 0
  mkdir "$cpu/system.slice"
  echo $$ >"$cpu/system.slice/cgroup.procs"
}

# The kubelet writes these sysctls. Mounting a scratch file over each protects the host.
hide_sysctls() {
  local name scratch
  for name in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops \
    kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    [ -e "/proc/sys/$name" ] || continue
    scratch=$node/fake/${name//\//_}
    cat "/proc/sys/$name" >"$scratch"
    mount --bind "$scratch" "/proc/sys/$name"
  done
}

# Without kube-proxy, the first node owns the address of the `kubernetes` Service. The kubelet requires a default route,
# so it gets one that leads nowhere.
make_network() {
  ip link set lo up
  ip link add nodebr type bridge
  ip addr add "$node_ip/24" dev nodebr
  ip link set nodebr up
  ip route add default via 10.99.0.254 dev nodebr
  echo 1 >/proc/sys/net/ipv4/ip_forward
  [ -z "$like" ] || ip route add unreachable 10.99.1.1
  if [ "$index" = 1 ]; then
    [ -n "$like" ] || ip addr add 10.96.0.1/32 dev nodebr
    return
  fi
  await ip link show uplink
  ip link set uplink master nodebr up
  [ -n "$like" ] || ip route add 10.96.0.1/32 via "$control_plane_ip"
  ip route add "$(pod_subnet_of 1)" via "$control_plane_ip"
}

api() {
  curl -sf --cacert "$pki/ca.crt" -H "Authorization: Bearer $(cat "$pki/admin.token")" "https://$control_plane_ip:443$1"
}

# Starts the kubelet, unless it is running or the file `kubelet-stay-down` exists. A kubelet exits if containerd is still
# loading its images, and tests kill it to restart it.
keep_kubelet_running() {
  if kill -0 "$(cat "$node/kubelet.inner-pid" 2>/dev/null)" 2>/dev/null || [ -e "$node/kubelet-stay-down" ]; then return 0; fi
  local access=(--kubeconfig="$pki/kubelet-$node_name.conf")
  [ -z "$only_pod" ] || access=(--enable-server=false --authentication-token-webhook=false --authorization-mode=AlwaysAllow)
  "$bin/kubelet" --config="$node/kubelet.yaml" "${access[@]}" --hostname-override="$node_name" \
    --node-ip="$node_ip" --root-dir=/var/lib/kubelet --cert-dir=/var/lib/kubelet/pki -v=2 >>"$logs/kubelet.log" 2>&1 &
  echo $! >"$node/kubelet.inner-pid"
}

# await COMMAND…: retries for two minutes, then fails the node.
await() {
  for _ in $(seq 600); do
    ! "$@" >/dev/null 2>&1 || return 0
    sleep 0.2
  done
  echo "gave up waiting: $*"
  touch "$node/failed"
  sleep 5
  exit 1
}

is_node_ready() {
  keep_kubelet_running
  api "/api/v1/nodes/$node_name" | jq -e '.status.conditions[]? | select(.type == "Ready" and .status == "True")'
}

# True when a sandbox and one more container have started.
is_pod_running() {
  keep_kubelet_running
  local started=(/run/containerd/io.containerd.runtime.v2.task/k8s.io/*/init.pid)
  [ ${#started[@]} -ge 2 ] || { sleep 1 && return 1; }
  [ "$(ctr -n k8s.io tasks list | grep -c RUNNING)" -ge 2 ]
}

start_api_server() {
  "$packages/usr/bin/etcd" --unsafe-no-fsync --data-dir "$cluster_folder/etcd" --listen-client-urls http://127.0.0.1:2379 \
    --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380 >"$logs/etcd.log" 2>&1 &
  "$bin/kube-apiserver" --etcd-servers=http://127.0.0.1:2379 --secure-port=443 --bind-address=0.0.0.0 \
    --advertise-address="$node_ip" "${apiserver_flags[@]}" >"$logs/kube-apiserver.log" 2>&1 &
}

start_controllers() {
  "$bin/kube-controller-manager" --kubeconfig="$pki/kcm.conf" --service-account-private-key-file="$pki/sa.key" \
    --root-ca-file="$pki/ca.crt" --use-service-account-credentials=true --leader-elect=false --bind-address=127.0.0.1 \
    >"$logs/kcm.log" 2>&1 &
  "$bin/kube-scheduler" --kubeconfig="$pki/scheduler.conf" --leader-elect=false --bind-address=127.0.0.1 \
    >"$logs/scheduler.log" 2>&1 &
}

start_proxy() {
  # While kube-proxy rewrites its rules, a SYN for a Service now and then leaves without translation. Conntrack would treat
  # its retransmissions alike, and the connection would fail. Dropped here, it leaves no entry, and the next SYN is translated.
  iptables -w -t mangle -A POSTROUTING -d 10.96.0.0/16 -j DROP
  "$bin/kube-proxy" --config="$node/proxy.yaml" >"$logs/kube-proxy.log" 2>&1 &
}

join_cluster() {
  [ "$index" != 1 ] || start_api_server
  await api /readyz
  [ "$index" != 1 ] || start_controllers
  if [ -n "$cilium" ]; then
    bash "$(dirname "${BASH_SOURCE[0]}")/cilium.sh" run "$node" >"$logs/cilium.log" 2>&1 &
  elif [ -n "$like" ]; then
    start_proxy
  fi
  await ctr version
  await is_node_ready
  await api /api/v1/namespaces/default/serviceaccounts/default
}

mount_folders
mount_cgroups
[ -z "$like" ] || enter_system_slice
hide_sysctls
mount --make-rshared /
make_network
containerd --config /etc/containerd/config.toml >"$logs/containerd.log" 2>&1 &
if [ -n "$only_pod" ]; then
  cp "$only_pod" "$node/manifests/"
  await ctr version
  await is_pod_running
else
  join_cluster
fi
touch "$node/ready"

while :; do
  keep_kubelet_running
  sleep 1 &
  wait $! || true
done
