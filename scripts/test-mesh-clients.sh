#!/usr/bin/env bash
# Runs the tests of the mesh that need clients in other languages. Each file builds a node in a network namespace of its own.
set -euo pipefail
cd "$(dirname "$0")/.."

status=0
for file in integration/mesh/clients/*.test.ts; do bash scripts/mesh-lab.sh bash scripts/test.sh "$file" || status=1; done
exit "$status"
