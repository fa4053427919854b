#!/usr/bin/env bash
# Runs all static checks: format, types, lint of TypeScript, shell and Lua, unused exports, direction rules, generated code and the chart. Stops at
# the first check that fails. Works from any directory.
set -euo pipefail
cd "$(dirname "$0")/.."
export PATH="$PWD/node_modules/.bin:$PATH"

step() { printf '\n== %s\n' "$1"; }

step format
prettier --check . --log-level warn

step 'shell and Lua'
linters=$(bash scripts/setup-linters.sh)
git ls-files -z --cached --others --exclude-standard '*.sh' .ci/run 'mesh/cni/*' | xargs -0 "$linters/shellcheck" --severity=warning
"$linters/selene" --quiet --no-summary --config mesh/sidecar/lua/selene.toml mesh/sidecar/lua

step types
tsc --noEmit -p tsconfig.json

step lint
oxlint

step 'unused exports'
node scripts/checks/exports.ts

step 'direction rules'
cruised=$(mktemp)
trap 'rm -f "$cruised"' EXIT
depcruise --config .dependency-cruiser.cjs --output-type json agent cli common envoy mesh sds server testcontainers compose observability integration simulation testkit scripts >"$cruised"
# The exit code alone proves nothing: a tool that resolves no module finds no violation.
modules=$(node -p 'JSON.parse(require("node:fs").readFileSync(process.argv[1], "utf8")).modules.filter((m) => m.source.endsWith(".ts") && m.dependencies.length > 0).length' "$cruised")
if [ "$modules" -lt 50 ]; then
  echo "the direction rules saw only $modules modules of ours" >&2
  exit 1
fi
depcruise-fmt --exit-code --output-type err-long "$cruised"
node scripts/checks/folder-cycles.ts "$cruised"

step 'generated code'
bash scripts/generate-proto.sh --check

step 'golden files'
node integration/mesh/golden/write.ts --check

step 'reference pages'
node scripts/generate/reference.ts --check

step chart
node scripts/generate/manifests.ts --check
helm=$(bash scripts/setup-helm.sh)
for values in manifests/chart/values.yaml manifests/chart/values/*.yaml; do
  "$helm" lint --strict --quiet manifests/chart --values "$values"
done
