#!/usr/bin/env bash
# Prints the folder of Keycloak, built with its feature for SPIFFE. Unpacks Maven Central's distribution into a per-user cache.
set -euo pipefail

version=26.7.3
checksum=77657f30b7e90d70f727712ce1c967f430fd6a5e9f458d32d8c6df0635345f47
cache="${XDG_CACHE_HOME:-${HOME:?HOME or XDG_CACHE_HOME must be set}/.cache}/sigil/keycloak"
folder="$cache/keycloak-$version"

mkdir -p "$cache"
exec 9>"$cache/.lock"
flock 9
if [ ! -e "$folder/done" ]; then
  bash "$(dirname "${BASH_SOURCE[0]}")/may-install.sh" Keycloak
  cd "$cache"
  archive=keycloak-quarkus-dist-$version.tar.gz
  mvn -q -B -ntp org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy -DoutputDirectory=. \
    "-Dartifact=org.keycloak:keycloak-quarkus-dist:$version:tar.gz" >&2
  echo "$checksum  $archive" | sha256sum --quiet -c >&2
  rm -rf "$folder"
  tar -xzf "$archive" && rm "$archive"
  JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 "$folder/bin/kc.sh" build --features=spiffe --db=dev-mem >&2
  touch "$folder/done"
fi
echo "$folder"
