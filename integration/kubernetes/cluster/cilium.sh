#!/usr/bin/env bash
# Runs the real Cilium as the network of a tier 2 node, in place of the CNI bridge and kube-proxy. Run it on the node.
#
#   cilium.sh run NODE_FOLDER                 keeps the node's agent running; node-init.sh calls this
#   cilium.sh configure NODE_FOLDER VALUES    stores the ConfigMap that Cilium's chart renders for `--set VALUES`
#
# An agent reads the ConfigMap when it starts, so ending the process of /run/cilium/cilium.pid applies new values to a node.
# shellcheck disable=SC2154 # node.sh writes the variables into variables.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=common.sh
. "$here/common.sh"
# shellcheck disable=SC1091
. "$2/variables.sh"
export KUBECONFIG=$pki/admin-$node_name.conf KUBECACHEDIR=$node/kubectl-cache PATH=$bin:$PATH
cgroup=$(awk '$3 == "cgroup2" {found = $2} END {print found}' /proc/mounts)

# The nodes already route each other's pods. Virtual machines on the nodes' network call pods and ClusterIPs, so Cilium must not
# masquerade what goes there. The operator, Envoy and the health checks are not built.
configure() {
  "$(bash "$here/../../../scripts/setup-helm.sh")" template cilium "$cilium/chart" -n kube-system -s templates/cilium-configmap.yaml \
    --kube-version "$kubeadm_version" --set kubeProxyReplacement=true,cni.exclusive=false,ipam.mode=kubernetes \
    --set routingMode=native,ipv4NativeRoutingCIDR=10.0.0.0/8,devices=nodebr,bpf.lbExternalClusterIP=true \
    --set l7Proxy=false,envoy.enabled=false,hubble.enabled=false,healthChecking=false,endpointHealthChecking.enabled=false \
    --set "$1" | kubectl apply -f -
}

# Cilium attaches its socket load balancer to the root of the cgroups that it sees, and writes settings of the whole machine,
# such as kernel.unprivileged_bpf_disabled. So that root must be the node's, and all settings but those of the network
# namespace are read-only. Its BPF objects are pinned in a file system that ends with the node.
confine() {
  [ -e "$cgroup/cgroup.type" ] || fail "$cgroup is the root cgroup of the machine, so this is not a test node"
  ip link show nodebr >/dev/null || fail 'this is not the network namespace of a test node'
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  mount -t bpf bpf /run/cilium/bpffs
}

run_agent() {
  local config=/run/cilium/config key value
  rm -rf $config && mkdir $config
  kubectl -n kube-system get configmap cilium-config -o json | jq -r '.data | to_entries[] | "\(.key) \(.value)"' |
    while read -r key value; do printf %s "$value" >"$config/$key"; done
  PATH=/usr/lib/llvm-19/bin:$PATH K8S_NODE_NAME=$node_name CILIUM_K8S_NAMESPACE=kube-system "$cilium/cilium-agent" \
    --config-dir=$config --k8s-kubeconfig-path="$KUBECONFIG" --procfs=/proc --cgroup-root="$cgroup" --bpf-root=/run/cilium/bpffs \
    --write-cni-conf-when-ready=/etc/cni/net.d/05-cilium.conflist --enable-gops=false
}

case $1 in
  configure) configure "$3" ;;
  run)
    mkdir -p /run/cilium/bpffs /var/lib/cilium
    cp -r "$cilium/bpf" /var/lib/cilium/
    ln -s "$cilium/cilium-cni" /opt/cni/bin/
    if [ "$index" = 1 ]; then
      kubectl create -R -f "$cilium/crds" >/dev/null
      configure "$cilium_values"
    fi
    until kubectl patch node "$node_name" -p "{\"spec\":{\"podCIDR\":\"$(pod_subnet_of "$index")\"}}"; do sleep 1; done
    exec unshare --mount --propagation slave bash "$0" confined "$node"
    ;;
  confined)
    confine
    while sleep 1; do run_agent || true; done
    ;;
esac
