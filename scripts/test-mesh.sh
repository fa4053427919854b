#!/usr/bin/env bash
# Runs the tests of the mesh that need no cluster. Each file builds a node, so each gets a network namespace of its own.
set -euo pipefail
cd "$(dirname "$0")/.."

# Installs what is missing, so that two files do not try it at once.
bash scripts/mesh-lab.sh true

# A file needs less than one core, so two run at a time. Each prints its output at its end, in one piece.
printf '%s\n' integration/mesh/{failures,machines,destinations,sidecar,differential,balancers,plaintext,signals,http,http-lifecycle,pooled,policy,outdated-table,ways-in,release-0.3,release-0.4,release-0.5,inspection,cni,cni-folder,authorization-cases,reports,probes,two-servers,sizing,golden}.test.ts |
  xargs -P 2 -n 1 bash -c 'output=$(bash scripts/mesh-lab.sh bash scripts/test.sh "$0" 2>&1); status=$?; printf "%s\n" "$output"; exit $((status != 0))'
