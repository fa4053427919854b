#!/usr/bin/env bash
# Installs Stryker into a per-user cache, and prints the path of its program. `test:mutation` is no
# suite of .ci/run, so it may do this on first use.
set -euo pipefail

version=10.0.0
folder="${XDG_CACHE_HOME:-$HOME/.cache}/sigil/stryker/$version"
if [ ! -d "$folder" ]; then
  mkdir -p "$folder.$$"
  trap 'rm -rf "$folder.$$"' EXIT
  npm install --prefix "$folder.$$" --ignore-scripts --no-audit --no-fund \
    "@stryker-mutator/core@$version" "@stryker-mutator/tap-runner@$version" >&2
  mv -T "$folder.$$" "$folder"
fi
echo "$folder/node_modules/.bin/stryker"
