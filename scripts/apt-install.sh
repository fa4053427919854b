#!/usr/bin/env bash
# Installs the Debian or Ubuntu packages of the programs and files that are missing.
#
#   apt-install.sh PROGRAM_OR_PATH[:PACKAGE]…
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
export PATH="$PATH:/usr/sbin" DEBIAN_FRONTEND=noninteractive
missing=()
for pair in "$@"; do
  found=$(command -v "${pair%:*}" || true)
  # Debian has a dynamic BusyBox by default, which cannot run in an image or initrd without libc.
  if [[ $pair == *-static ]] && ldd "$found" &>/dev/null; then found=''; fi
  [[ -n $found || ($pair == /* && -e ${pair%:*}) ]] || missing+=("${pair#*:}")
done
[ ${#missing[@]} != 0 ] || exit 0
bash "$here/may-install.sh" "${missing[*]}"
bash "$here/apt-get.sh" update -qq >&2
bash "$here/apt-get.sh" install -y -qq --no-install-recommends "${missing[@]}" >&2
