# Sourced by the scripts of this folder: versions, cache paths and logging.
# shellcheck shell=bash disable=SC2034 # Those scripts use the variables.
default_version=${SIGIL_KUBERNETES_VERSION:-v1.37.2}
kubeadm_version=v1.34.3
coredns_version=v1.12.1
cache=${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/kubernetes
packages=$cache/deb/root
# version_like ''|kubeadm: prints the default Kubernetes version for that kind of cluster.
version_like() { [ "$1" = kubeadm ] && echo "$kubeadm_version" || echo "$default_version"; }
# Nodes are numbered from 1, which runs the control plane. All addresses are inside the cluster's network namespaces.
node_name_of() { echo "n$1"; }
node_ip_of() { echo "10.99.0.$1"; }
pod_subnet_of() { echo "10.88.$((76 + $1)).0/24"; }
most_nodes=2

has_only_cgroup2() { [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; }
# Under version 2, offers every controller of the root to its children.
delegate_controllers() { sed -E 's/\S+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control; }

log() {
  echo "kubernetes: $*" >&2
}

fail() {
  log "$@"
  exit 1
}

# True if the original process still runs. The start time guards against PID reuse.
is_running() {
  local pid=$1 start_time=$2
  [ "$(awk '{print $22}' "/proc/$pid/stat" 2>/dev/null)" = "$start_time" ]
}
