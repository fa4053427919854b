#!/usr/bin/env bash
# Prints the folder with ShellCheck and selene, a linter for Lua. Installs conda-forge's builds into a per-user cache.
set -euo pipefail

packages=(shellcheck=0.11.0 selene=0.29.0)
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/linters"
folder="$cache/$(cksum <<<"${packages[*]}" | cut -d' ' -f1)"

mkdir -p "$cache"
exec 9>"$cache/.lock"
flock 9
if [ ! -e "$folder/complete" ]; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" ShellCheck
  command -v micromamba >/dev/null || { echo "setup-linters: micromamba is needed to get ${packages[*]}" >&2; exit 1; }
  rm -rf "$folder"
  # Use a separate package cache, to avoid waiting for another micromamba.
  CONDA_PKGS_DIRS="$cache/packages" micromamba create --quiet --yes --prefix "$folder" --channel conda-forge "${packages[@]}" >&2
  rm -rf "$cache/packages"
  touch "$folder/complete"
fi
echo "$folder/bin"
