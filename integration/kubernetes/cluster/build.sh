#!/usr/bin/env bash
# Builds a real Kubernetes from its Go modules, which works without an image registry. Prints the folder with
# kube-apiserver, kubelet and the others (most are links to one binary). Builds once per version: 8 to 17 minutes on two
# cores, and 7 GB during the build.
#
#   build.sh [--version v1.37.2] [--like kubeadm] [--cached]
#
# With --like kubeadm: version 1.34 plus kube-proxy, prebuilt from conda-forge if micromamba is installed.
# With --cached: exit 3 instead of building.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=common.sh
. "$here/common.sh"

version='' like='' cached_only=''
while [ $# -gt 0 ]; do
  case $1 in
    --version) version=$2; shift 2 ;;
    --like) like=$2; shift 2 ;;
    --cached) cached_only=1; shift ;;
    *) fail "unknown argument $1" ;;
  esac
done
[[ $like =~ ^(kubeadm)?$ ]] || fail "expected --like kubeadm, got \"$like\""
[ -n "$version" ] || version=$(version_like "$like")
[[ $version =~ ^v1\.[0-9]+\.[0-9]+$ ]] || fail "expected a version such as v1.37.2, got \"$version\""
command -v go >/dev/null || fail 'Go is needed to build Kubernetes'

# Increment `recipe` when the flags or main.go below change: the cache key must cover everything that affects the
# result.
recipe=2
components='apiserver kcm scheduler kubelet kubectl'
[ -z "$like" ] || components+=' proxy'
export GOGC=400 GOTOOLCHAIN=local GOWORK=off CGO_ENABLED=0 GOFLAGS='-buildvcs=false -modcacherw'
key=$version-$(go env GOVERSION)-$(echo "$recipe $components" | sha256sum | cut -c1-8)
result=$cache/bin/$key

print_when_built() {
  if [ -x "$result/kubelet" ]; then
    echo "$result"
    exit 0
  fi
}

print_when_built
[ -z "$cached_only" ] || exit 3
bash "$here/../../../scripts/may-install.sh" "Kubernetes $version"
mkdir -p "$cache/bin"
exec 9>"$cache/$key.lock"
flock 9
print_when_built

work=$cache/src/$key
source=$work/module
programs=(kube-apiserver kube-controller-manager kube-scheduler kubelet kubectl ${like:+kube-proxy})
export GOMODCACHE=$work/gomod GOCACHE=$work/gobuild
rm -rf "$source" "$work/conda" "$result.tmp"
mkdir -p "$source" "$result.tmp"

finish() {
  gcc -Os -static -s -o "$result.tmp/pause" "$here/pause.c"
  rm -rf "$result"
  mv "$result.tmp" "$result"
  cd /
  rm -rf "$work"
  print_when_built
}

if [ "$version" = "$kubeadm_version" ] && command -v micromamba >/dev/null; then
  micromamba create --quiet --yes --prefix "$work/conda" --channel conda-forge \
    "kubernetes-server=${version#v}" "kubernetes-client=${version#v}" >&2
  for name in "${programs[@]}"; do cp "$work/conda/bin/$name" "$result.tmp/"; done
  finish
fi

cd "$source"
log "building Kubernetes $version into $result; this takes minutes"

# Use Kubernetes' own go.mod under another name, so that each third-party module has the version of the release. Replace
# its staging modules, which exist only in its source tree, with their published versions.
download=$(go mod download -json "k8s.io/kubernetes@$version")
install -m 644 "$(jq -r .GoMod <<<"$download")" go.mod
install -m 644 "$(jq -r .Dir <<<"$download")/go.sum" go.sum
go mod edit -module=kubernetes-for-tests
go mod edit -json | jq -r '.Replace // [] | .[].Old.Path' >staging
[ -s staging ] || go mod edit -json | jq -r '.Require[] | select(.Version == "v0.0.0") | .Path' >staging
while read -r module; do go mod edit -replace="$module=$module@v0.${version#v1.}"; done <staging
go mod edit -require="k8s.io/kubernetes@$version"

cat >main.go <<'GO'
// One binary; the name it is called by picks the component.
package main

import (
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"k8s.io/component-base/cli"
	_ "k8s.io/component-base/logs/json/register"
	_ "k8s.io/component-base/metrics/prometheus/clientgo"
	_ "k8s.io/component-base/metrics/prometheus/version"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	kcm "k8s.io/kubernetes/cmd/kube-controller-manager/app"
	scheduler "k8s.io/kubernetes/cmd/kube-scheduler/app"
	kubelet "k8s.io/kubernetes/cmd/kubelet/app"
)

var commands = map[string]func() *cobra.Command{
	"kube-apiserver":          apiserver.NewAPIServerCommand,
	"kube-controller-manager": kcm.NewControllerManagerCommand,
	"kube-scheduler":          func() *cobra.Command { return scheduler.NewSchedulerCommand() },
	"kubelet":                 func() *cobra.Command { return kubelet.NewKubeletCommand(context.Background()) },
}

func main() {
	name := filepath.Base(os.Args[0])
	if create, ok := commands[name]; ok {
		os.Exit(cli.Run(create()))
	}
	os.Stderr.WriteString("unknown component " + name + "\n")
	os.Exit(2)
}
GO

if [ -n "$like" ]; then
  cat >proxy.go <<'GO'
package main

import proxy "k8s.io/kubernetes/cmd/kube-proxy/app"

func init() { commands["kube-proxy"] = proxy.NewProxyCommand }
GO
fi

minor=${version#v1.}
package=k8s.io/component-base/version
# Without a build date and version the components refuse each other or call themselves v0.0.0-master.
stamp="-s -w -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=${minor%%.*}
  -X $package.gitTreeState=clean -X $package.gitCommit=0000000000000000000000000000000000000000
  -X $package.buildDate=1970-01-01T00:00:00Z"
build() { nice -n 10 go build -mod=mod -trimpath -gcflags=all=-dwarf=false -ldflags "${stamp//$'\n'/ }" -o "$result.tmp/$1" "$2"; }
build kube-all .
# The tests start kubectl thousands of times. In the common binary, each start would initialise all other components too.
build kubectl k8s.io/kubernetes/cmd/kubectl
for name in "${programs[@]}"; do [ "$name" = kubectl ] || ln -sf kube-all "$result.tmp/$name"; done
cp go.mod go.sum main.go "$result.tmp/"
finish
