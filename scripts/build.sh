#!/usr/bin/env bash
# Why: development runs the TypeScript sources as they are, but Node refuses type stripping below node_modules, so
# what is published is plain JavaScript. Emits the components into dist/, which mirrors the tree, with everything
# that tsc does not copy; runs with plain node: node dist/agent/main.js.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export PATH="$PWD/node_modules/.bin:$PATH"

# npm brings the tools itself when it installs from git, but not with -g (npm 7 to 11).
if [ ! -x node_modules/.bin/tsc ]; then
  echo 'build: no compiler here. In a checkout, run npm ci first. To install from git with -g, pack first:' >&2
  echo '  npm install -g "$(npm pack --silent git+URL)"' >&2
  exit 1
fi

components=(agent server cli sds common envoy mesh testcontainers)
programs=(agent/main.js server/main.js cli/main.js)

# Built beside and moved at the end: a failed build leaves the last good one.
mkdir -p node_modules/.cache
staging=$(mktemp -d "$PWD/node_modules/.cache/build.XXXXXX")
trap 'rm -rf "$staging"' EXIT
chmod 755 "$staging"

# Types are checked by `npm run check`; here that would slow down every install and image.
tsc --noCheck -p tsconfig.build.json --outDir "$staging"
# Only sigil/testing can be imported, so only it needs declarations.
tsc --noCheck -p tsconfig.declarations.json --outDir "$staging"

# Generated code is JavaScript already; a component's other files (schemas, samples) keep their place.
if [ -d proto/gen ]; then
  mkdir -p "$staging/proto"
  cp -R proto/gen "$staging/proto/gen"
fi
for component in "${components[@]}"; do
  [ -d "$component" ] || continue
  find "$component" -type f ! -name '*.ts' ! -path '*/testdata/*' -print0 |
    while IFS= read -r -d '' file; do
      mkdir -p "$staging/$(dirname "$file")"
      cp "$file" "$staging/$file"
    done
done

# npm leaves out the bundler's native code when npm itself runs on a Node before 20.19, or on 21 to 22.11. Here it runs
# on Node 24.
if ! compgen -G 'node_modules/@rolldown/binding-*' >/dev/null; then
  echo 'build: installing the bundler, which npm left out' >&2
  npm install --prefix "$PWD" --global=false --include=dev --include=optional --no-save --ignore-scripts --no-audit --no-fund >&2
fi
# The bundler must know the modules for ES modules, as Node does by the package.json above dist.
echo '{ "type": "module" }' >"$staging/package.json"
node scripts/bundle/bundle.ts "$staging" agent server+cli
node scripts/bundle/write-bytecode.ts "$staging/agent/bundle"
rm "$staging/package.json"

for program in "${programs[@]}"; do
  [ "$(head -n 1 "$staging/$program")" = '#!/usr/bin/env node' ] || {
    echo "build: ${program%.js}.ts must start with #!/usr/bin/env node" >&2
    exit 1
  }
  chmod 755 "$staging/$program"
done

rm -rf dist
mv "$staging" dist
trap - EXIT
