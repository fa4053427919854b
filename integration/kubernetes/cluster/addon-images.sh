#!/usr/bin/env bash
# Builds the add-on images of a kubeadm-like cluster, because none can be pulled. They contain the real programs and
# carry the names that the manifests use, including digests.
#
#   addon-images.sh OUT_FOLDER
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=common.sh
. "$here/common.sh"
out=$1
PATH="$here/../../../node_modules/.bin:$PATH"
addons=$("$here/build-addons.sh")

# image NAME PROGRAM [FOLDER]: FOLDER is where the official image has the program.
image() {
  local name=$1 program=$2 folder=${3:-} root archive
  archive=$out/$(basename "$program")-$(echo "$name $program" | cksum | cut -d' ' -f1).tar
  [ ! -e "$archive" ] || return 0
  root=$(mktemp -d "$out/.root-XXXXXX")
  install -D -m 755 "$program" "$root/root$folder/$(basename "$program")"
  node "$here/make-image.ts" "$root/made.tar" "$name" "$root/root" "[\"$folder/$(basename "$program")\"]"
  mv "$root/made.tar" "$archive"
  rm -rf "$root"
}

# Prints an image's name and digest from the manifests. containerd omits the tag when there is a digest.
named_in_manifests() {
  sed -nE "s|^ +image: ($1):[^@]+(@sha256:[0-9a-f]{64})\$|\\1\\2|p" "$here/../../../manifests/csi-driver/driver.yaml"
}

image "registry.k8s.io/coredns/coredns:$coredns_version" "$addons/coredns"
image "$(named_in_manifests ghcr.io/spiffe/spiffe-csi-driver)" "$addons/spiffe-csi-driver"
image "$(named_in_manifests registry.k8s.io/sig-storage/csi-node-driver-registrar)" "$addons/csi-node-driver-registrar"
