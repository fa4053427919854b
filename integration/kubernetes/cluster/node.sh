# Sourced by up.sh and join.sh. Starts a tier 2 node: one process tree in its own namespaces, with node-init.sh as PID
# 1. The first node uses the cluster's folder, and other nodes use subfolders of it.
# shellcheck shell=bash disable=SC2154 # Those scripts set the variables.

# start_node FOLDER INDEX: returns when the node is ready.
start_node() {
  local node=$1 index=$2 node_name node_ip pod_subnet
  node_name=$(node_name_of "$index") node_ip=$(node_ip_of "$index") pod_subnet=$(pod_subnet_of "$index")
  local images=$bin/images
  mkdir -p "$node"/{logs,kubelet,cni-state,cni,cni-bin,containerd,containerd-config,podlogs,conlogs,fake,manifests,fv}
  [ -e "$images/box.tar" ] || "$here/images.sh" "$bin" "$images" pause box >/dev/null
  local basic=("$images/pause.tar")
  if [ -z "$only_pod" ]; then
    [ -z "$like" ] || "$here/addon-images.sh" "$images"
    basic=("$images"/*.tar)
  fi
  "$here/unpack-images.sh" "$node/containerd" "${basic[@]}" "${archives[@]}"
  ln -s "$packages"/usr/lib/cni/* "$node/cni-bin/"
  write_containerd_config "$node"
  [ -n "$cilium" ] || write_network_config "$node" "$pod_subnet"
  write_kubelet_config "$node" "$node_name"
  write_proxy_config "$node" "$node_name"
  local cluster_folder=$run control_plane_ip
  control_plane_ip=$(node_ip_of 1)
  declare -p node like only_pod cilium cilium_values cluster_folder bin packages pki index node_name node_ip control_plane_ip archives apiserver_flags |
    sed 's/^declare -- /declare -g /; s/^declare -a /declare -ga /' >"$node/variables.sh"
  make_cgroups "$node"
  (enter_node "$node") &
  await_init "$node"
  write_nsexec "$node" "$node_name"
  [ "$index" = 1 ] || link_to_first "$node" "$index"
  await_ready "$node"
}

write_containerd_config() {
  local node=$1
  cat >"$node/containerd-config/config.toml" <<TOML
version = 2
root = "/var/lib/containerd"
state = "/run/containerd"
disabled_plugins = ["io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.aufs",
  "io.containerd.tracing.processor.v1.otlp", "io.containerd.internal.v1.tracing"]
[grpc]
  address = "/run/containerd/containerd.sock"
[plugins."io.containerd.internal.v1.opt"]
  path = "$node/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.k8s.io/pause:3.10"
  disable_apparmor = true
  # Without CAP_SYS_RESOURCE an oom_score_adj below the parent's is refused.
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "$node/cni-bin"
    conf_dir = "$node/cni"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
TOML
}

write_network_config() {
  local node=$1 subnet=$2
  cat >"$node/cni/10-bridge.conflist" <<JSON
{"cniVersion": "0.4.0", "name": "tests", "plugins": [
  {"type": "bridge", "bridge": "cni0", "isGateway": true, "ipMasq": false, "hairpinMode": true,
   "ipam": {"type": "host-local", "ranges": [[{"subnet": "$subnet"}]], "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "loopback"}]}
JSON
}

# Kubernetes 1.35 and later refuse cgroup version 1 unless failCgroupV1 is false. The host's disk must not matter: when it
# is 85 % full, a kubelet by default deletes unused images, and there is no registry to pull them from again.
write_kubelet_config() {
  local node=$1 name=$2
  cat >"$node/kubelet.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 0.0.0.0
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: true, cacheTTL: 5s}
  x509: {clientCAFile: $pki/ca.crt}
authorization: {mode: Webhook, webhook: {cacheAuthorizedTTL: 5s, cacheUnauthorizedTTL: 2s}}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
cgroupRoot: /
failCgroupV1: false
failSwapOn: false
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
enforceNodeAllocatable: []
evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
oomScoreAdj: 0
serializeImagePulls: false
registerNode: true
staticPodPath: $node/manifests
volumePluginDir: $node/fv
nodeStatusUpdateFrequency: 4s
syncFrequency: 3s
YAML
  if [ -n "$like" ]; then
    # The node's resolver for names outside the cluster. Its address is unreachable, so lookups fail immediately.
    echo 'nameserver 10.99.1.1' >"$node/resolv.conf"
    echo "resolvConf: $node/resolv.conf" >>"$node/kubelet.yaml"
  else
    cat >>"$node/kubelet.yaml" <<YAML
tlsCertFile: $pki/kubelet-server-$name.crt
tlsPrivateKeyFile: $pki/kubelet-server-$name.key
resolvConf: ""
makeIPTablesUtilChains: false
readOnlyPort: 10255
YAML
  fi
  [ -z "${kubelet_config:-}" ] || cat "$kubelet_config" >>"$node/kubelet.yaml"
}

# The conntrack limits belong to the host, and a network namespace cannot change them.
write_proxy_config() {
  local node=$1 name=$2
  cat >"$node/proxy.yaml" <<YAML
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: iptables
hostnameOverride: $name
clusterCIDR: 10.88.0.0/16
clientConnection: {kubeconfig: $pki/proxy-$name.conf}
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
YAML
}

# Creates a child of this shell's cgroup in each hierarchy, as the root of the node's cgroup namespace. Pods appear as
# /kubepods/… inside it, and two clusters do not collide.
make_cgroups() {
  local node=$1 controllers path base cgroup
  : >"$node/cgroups"
  if has_only_cgroup2; then
    # A cgroup with processes, such as this shell's, cannot pass controllers on. Only the root is exempt.
    delegate_controllers || fail 'cannot enable the controllers of /sys/fs/cgroup; in a container, move its processes into a child cgroup first'
    cgroup=/sys/fs/cgroup/kubernetes-tests-$$-$RANDOM
    echo "$cgroup" >"$node/cgroups"
    mkdir -p "$cgroup/system.slice"
    return
  fi
  while IFS=: read -r _ controllers path; do
    case $controllers in
      '') base=/sys/fs/cgroup/unified ;;
      name=*) base=/sys/fs/cgroup/${controllers#name=} ;;
      *) base=/sys/fs/cgroup/$controllers ;;
    esac
    [ -d "$base" ] || continue
    cgroup=$base${path%/}/kubernetes-tests-$$-$RANDOM
    mkdir "$cgroup"
    echo "$cgroup" >>"$node/cgroups"
    if [ "$controllers" = cpuset ]; then
      cat "$base${path%/}/cpuset.cpus" >"$cgroup/cpuset.cpus"
      cat "$base${path%/}/cpuset.mems" >"$cgroup/cpuset.mems"
    fi
    # Absent on newer kernels, where it is always enabled.
    [ "$controllers" != memory ] || echo 1 >"$cgroup/memory.use_hierarchy" 2>/dev/null || true
  done </proc/self/cgroup
}

# Prints the cgroup of version 2 that holds the node's daemons.
unified_leaf_of() {
  if has_only_cgroup2; then echo "$(cat "$1/cgroups")/system.slice"; else grep /unified/ "$1/cgroups"; fi
}

enter_node() {
  local node=$1 cgroup to_leaf=()
  while read -r cgroup; do echo "$BASHPID" >"$cgroup/cgroup.procs"; done <"$node/cgroups"
  # Under version 2 the root of the node's cgroups must be empty, so the process moves on once the namespace exists.
  # shellcheck disable=SC2016 # It is the inner shell that expands.
  ! has_only_cgroup2 || to_leaf=(sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$(unified_leaf_of "$node")")
  exec setsid unshare --cgroup "${to_leaf[@]}" unshare --net --mount --pid --uts --ipc --fork --propagation private \
    bash "$here/node-init.sh" "$node" </dev/null >"$node/logs/node-init.log" 2>&1
}

await_init() {
  local node=$1
  for _ in $(seq 600); do
    [ ! -s "$node/init.pid" ] || return 0
    sleep 0.1
  done
  cat "$node/logs/node-init.log" >&2
  fail "no first process within 60 s: $node"
}

write_nsexec() {
  local node=$1 name=$2 join_cgroup=''
  # Cilium translates ClusterIPs only for the processes of the node's cgroup.
  [ -z "$cilium" ] || join_cgroup="echo \$\$ >$(unified_leaf_of "$node")/cgroup.procs"
  cat >"$node/nsexec" <<SH
#!/usr/bin/env bash
# Runs a command on the node: its network, mounts, PIDs and cgroup root.
[ \$# -gt 0 ] || set -- bash
export KUBECONFIG=$pki/admin-$name.conf KUBECACHEDIR=$run/kubectl-cache PATH=$bin:\$PATH
$join_cgroup
exec nsenter -t $(cat "$node/init.pid") -n -m -p -C -u -i --wdns="\$PWD" -- "\$@"
SH
  chmod +x "$node/nsexec"
}

# Adds a veth pair to the first node's bridge, and a route to this node's pods.
link_to_first() {
  local node=$1 index=$2 first
  first=$(cat "$run/init.pid")
  nsenter -t "$first" -n ip link add "node$index" type veth peer name uplink netns "$(cat "$node/init.pid")"
  nsenter -t "$first" -n ip link set "node$index" master nodebr up
  nsenter -t "$first" -n ip route add "$(pod_subnet_of "$index")" via "$(node_ip_of "$index")"
}

await_ready() {
  local node=$1 init
  init=$(cat "$node/init.pid")
  for _ in $(seq 3000); do
    if [ -e "$node/ready" ] || [ -e "$node/failed" ] || ! kill -0 "$init" 2>/dev/null; then break; fi
    sleep 0.2
  done
  [ ! -e "$node/ready" ] || return 0
  tail -n 5 "$node"/logs/*.log >&2
  fail "the node did not become ready; see $node/logs"
}
