#!/usr/bin/env bash
# Prints the path of Vault, for the tests of the Vault plugins. Installs conda-forge's build into a per-user cache.
set -euo pipefail

version=1.21.4
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/vault"
binary="$cache/$version/vault"

if [ ! -x "$binary" ]; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" Vault
  command -v micromamba >/dev/null || { echo "setup-vault: micromamba is needed to get Vault from conda-forge" >&2; exit 1; }
  mkdir -p "$cache/$version"
  exec 9>"$cache/.lock"
  flock 9
  if [ ! -x "$binary" ]; then
    staging=$(mktemp -d "$cache/.staging.XXXXXX")
    trap 'rm -rf "$staging"' EXIT
    # Use a separate package cache, to avoid waiting for another micromamba.
    CONDA_PKGS_DIRS="$staging/packages" micromamba create --quiet --yes --prefix "$staging/vault" --channel conda-forge "vault=$version" >&2
    mv "$staging/vault/bin/vault" "$binary"
  fi
fi
echo "$binary"
