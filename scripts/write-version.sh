#!/usr/bin/env bash
# Copies the version of package.json into the files whose tools cannot read it from there. `npm version` runs this, and
# tests compare each copy with package.json.
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(node -p 'require("./package.json").version')
sed -i -E "s/(sigil-(server|agent)):[0-9][0-9A-Za-z.-]*/\1:$version/" docker-compose.yml testcontainers/containers.ts
sed -i -E "s/sigil-[0-9][0-9A-Za-z.-]*\.tgz/sigil-$version.tgz/" README.md
sed -i -E "s/^(version|appVersion): .*/\1: $version/" manifests/chart/Chart.yaml
node scripts/generate/manifests.ts
