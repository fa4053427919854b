#!/usr/bin/env bash
# Installs the Debian or Ubuntu packages of the programs and files that are missing.
#
#   apt-install.sh PROGRAM_OR_PATH[:PACKAGE]…
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
export PATH="$PATH:/usr/sbin" DEBIAN_FRONTEND=noninteractive
missing=()
for pair in "$@"; do
  [[ $pair == /* && -e ${pair%:*} ]] || command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}")
done
[ ${#missing[@]} != 0 ] || exit 0
bash "$here/may-install.sh" "${missing[*]}"
bash "$here/apt-get.sh" update -qq >&2
bash "$here/apt-get.sh" install -y -qq --no-install-recommends "${missing[@]}" >&2
