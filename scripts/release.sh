#!/usr/bin/env bash
# Writes the files of a release into a new folder: the npm tarball, the chart, the build's SBOM and checksums.
# The chart takes its images from REGISTRY.
#
#   release.sh [--push] TAG REGISTRY FOLDER     with --push: also build and push the images (amd64 and arm64) and the chart
set -euo pipefail

fail() {
  echo "release: $*" >&2
  exit 1
}

push=
if [ "${1:-}" = --push ]; then push=1 && shift; fi
[ $# = 3 ] || fail 'usage: release.sh [--push] TAG REGISTRY FOLDER'
tag=$1 registry=$2 folder=$(realpath -m "$3")
cd "$(dirname "$0")/.."
version=$(node -p 'require("./package.json").version')
[ "$tag" = "v$version" ] || fail "TAG must be v$version, the version of package.json; got \"$tag\""
[[ $registry =~ ^[a-z0-9][a-z0-9._:/-]*$ ]] || fail "REGISTRY must be a lower-case name such as registry.example.org/team; got \"$registry\""
mkdir "$folder"

helm=$(bash scripts/setup-helm.sh)
chart=$(mktemp -d)
trap 'rm -rf "$chart"' EXIT
cp -RL manifests/chart/. "$chart"
sed -i "s#^  registry: sigil.invalid\$#  registry: $registry#" "$chart/values.yaml"
"$helm" package "$chart" --destination "$folder"
# Helm and npm give their archives the same name.
mv "$folder/sigil-$version.tgz" "$folder/sigil-chart-$version.tgz"
bash scripts/pack.sh "$folder"
cp dist/sbom.cdx.json "$folder/sigil-$version.cdx.json"
(cd "$folder" && sha256sum sigil-* >SHA256SUMS)

[ -n "$push" ] || exit 0
for program in server agent; do
  docker buildx build --platform linux/amd64,linux/arm64 --target "$program" --sbom=true --push \
    --tag "$registry/sigil-$program:$version" .
done
"$helm" push "$folder/sigil-chart-$version.tgz" "oci://$registry/charts"
