#!/usr/bin/env bash
# Runs test files with node:test: `test.sh [--concurrency N] [--coverage] [GLOB … | --suite NAME]`. The suites are
# those of suites.ts, "unit" by default. An empty list is a failure. With SIGIL_TEST_COUNTS set, appends the
# counts of the run to that file for .ci/run.
set -euo pipefail
cd "$(dirname "$0")/.."
export PATH="$PWD/node_modules/.bin:$PATH"
# Hundreds of processes load the same modules, so strip types and compile only once.
export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$PWD/node_modules/.cache/compile}"
# Kubernetes, Docker and SPIRE are written in Go. Fewer garbage collections make them start about a quarter faster.
export GOGC="${GOGC:-400}"

# By default node:test leaves one core free, which on two cores means one file at a time. Most files mainly wait.
flags=("--test-concurrency=$(($(nproc) + 2))")
if [ "${1:-}" = --concurrency ]; then
  flags=("--test-concurrency=$2")
  shift 2
fi
if [ "${1:-}" = --coverage ]; then
  mkdir -p coverage
  # V8 reports less exact coverage for code from the compile cache.
  export NODE_DISABLE_COMPILE_CACHE=1
  flags+=(--experimental-test-coverage '--test-coverage-include={agent,cli,common,envoy,mesh,sds,server}/**/*.ts'
    '--test-coverage-exclude=**/*.test.ts' --test-reporter=lcov --test-reporter-destination=coverage/lcov.info)
  shift
fi
if [ "${1:---suite}" = --suite ]; then
  mapfile -t globs < <(node scripts/suites/suites.ts "${2:-unit}")
  [ ${#globs[@]} -gt 0 ] || { echo "scripts/suites/suites.ts has no file for the suite \"${2:-unit}\"" >&2 && exit 1; }
else
  globs=("$@")
fi

counts=$(mktemp)
SIGIL_MISSING_PEERS=$(mktemp)
export SIGIL_MISSING_PEERS
# Among the stack traces of many failed tests, the command that installs a missing peer is easy to overlook.
trap 'sort -u "$SIGIL_MISSING_PEERS" >&2; rm -f "$counts" "$SIGIL_MISSING_PEERS"' EXIT
# When .ci/run ends a suite that hangs, outlive node, whose counts name the files that still ran.
trap : TERM
status=0
node --import ./testkit/runner/loopback-only.ts --import ./testkit/runner/end-after-failure.ts --test "${flags[@]}" \
  --test-reporter=spec --test-reporter-destination=stdout \
  --test-reporter=./scripts/suites/count-reporter.js --test-reporter-destination="$counts" "${globs[@]}" || status=$?

if [ -n "${SIGIL_TEST_COUNTS:-}" ]; then cat "$counts" >>"$SIGIL_TEST_COUNTS"; fi
if ! grep -q '"passed":[1-9]' "$counts"; then
  echo "no test passed for: ${globs[*]}" >&2
  exit 1
fi
exit "$status"
