#!/usr/bin/env bash
# Prints the path of MariaDB's server, which the takeover tests start themselves. If it is missing, installs Debian's
# packages as root. The "core" packages have no service and no default database.
set -euo pipefail

find_program() {
  command -v mariadb >/dev/null && command -v mariadb-install-db >/dev/null && PATH="$PATH:/usr/sbin" command -v mariadbd
}

if ! find_program; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" MariaDB
  if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo 'setup-mariadb: no MariaDB; install the packages mariadb-server-core and mariadb-client-core' >&2
    exit 1
  fi
  echo "setup-mariadb: installing Debian's MariaDB" >&2
  export DEBIAN_FRONTEND=noninteractive
  apt_get="$(dirname "${BASH_SOURCE[0]}")/apt-get.sh"
  install=(bash "$apt_get" install -y --no-install-recommends mariadb-server-core mariadb-client-core)
  if ! "${install[@]}" >&2; then
    bash "$apt_get" update >&2
    "${install[@]}" >&2
  fi
  find_program
fi
