#!/usr/bin/env bash
# Installs the peers of the tests of clouds, then runs these without a network: `test-clouds.sh [GLOB …]`.
set -euo pipefail
cd "$(dirname "$0")/.."

bash scripts/setup-attestor-tools.sh
bash scripts/setup-spire.sh "${SIGIL_SPIRE:-v1.15.3}" >/dev/null
version=$({ python3 --version; cat scripts/requirements-moto.txt; } | sha256sum | cut -c 1-16)
export SIGIL_MOTO="${XDG_CACHE_HOME:-$HOME/.cache}/sigil/moto/$version"
if [ ! -d "$SIGIL_MOTO" ]; then
  PIP_USER=0 PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --no-input --no-deps \
    --no-compile --only-binary :all: --target "$SIGIL_MOTO.$$" --requirement scripts/requirements-moto.txt
  mv -T "$SIGIL_MOTO.$$" "$SIGIL_MOTO"
fi
bash scripts/loopback-only.sh bash scripts/test.sh --concurrency 2 "${@:-integration/attestors/clouds/*.test.ts}"
