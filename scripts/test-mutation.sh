#!/usr/bin/env bash
# Changes one condition of a guard at a time, and prints each change that its tests do not notice.
#
#   npm run test:mutation [FILE[:FROM-TO] …]     by default, all of scripts/mutation/guards.ts
set -euo pipefail
cd "$(dirname "$0")/.."
export PATH="$PWD/node_modules/.bin:$PATH"

stryker=$(bash scripts/setup-stryker.sh)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Stryker edits files in place, so it gets a copy. Git also lists files that were just deleted.
mkdir "$work/tree"
git ls-files -z --cached --others --exclude-standard --exclude=node_modules |
  tar --create --null --ignore-failed-read --files-from=- | tar --extract --directory="$work/tree"
ln -s "$PWD/node_modules" "$work/tree/node_modules"

# Each mutant starts a process. One that is killed leaves its temporary files behind.
NODE_COMPILE_CACHE="$work/compile" TMPDIR="$work" node scripts/mutation/main.ts "$stryker" "$work/tree" "$@"
