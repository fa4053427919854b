#!/usr/bin/env bash
# Setup scripts call `may-install.sh PEER` before they install. Under `npm test`, `test:*` and `gate:*`, which must
# install nothing, it fails and prints the setup command, also into the file that test.sh prints at its end.
case ${npm_lifecycle_event:-} in
  test) suite= ;;
  test:*) suite=" ${npm_lifecycle_event#test:}" ;;
  gate:*) suite=' gate' ;;
  *) exit 0 ;;
esac
echo "$1 is missing. Run: npm run setup$suite" | tee -a "${SIGIL_MISSING_PEERS:-/dev/null}" >&2
exit 1
