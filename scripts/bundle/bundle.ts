/**
 * Bundles each compiled program with the libraries that it always loads (ADR 0015). `import()`
 * still loads lazily. Also writes the SBOM.
 *
 * usage: bundle.ts FOLDER PROGRAM[+PROGRAM]…
 *
 * Programs that are joined by `+` share the bundle of the first.
 */
import {
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { runBundle } from '../../common/process/bytecode.ts';
import { bundledPackages } from './bundled-packages.ts';
import { createSbom } from './sbom.ts';

/**
 * Modules that the bundled packages need only for features that Sigil does not use, each with the stub
 * that replaces it.
 */
const stubbedModules = {
  '@fastify/ajv-compiler': '{}',
  '@fastify/fast-json-stringify-compiler': '{}',
  '@grpc/grpc-js/build/src/load-balancer-outlier-detection': '{ setup() {} }',
  '@grpc/grpc-js/build/src/load-balancer-weighted-round-robin': '{ setup() {} }',
  '@grpc/grpc-js/build/src/server': '{}',
  '@grpc/proto-loader': '{}',
  'light-my-request': '{}',
  'long/umd': '{}',
  'open/index': '{}',
  'pino/lib/multistream': '{}',
  'pino/lib/transport': '{}',
  'proxy-agent-negotiate': '{}',
  'sonic-boom': 'class {}',
  'thread-stream': '{}',
  undici: '{}',
};

const [folder, ...programs] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: see the top of this file');
const root = realpathSync(folder);
const groups = programs.map((group) => group.split('+') as [string, ...string[]]);
const bundled: string[] = [];
for (const group of groups) bundled.push(...(await bundle(group)));
const sbom = createSbom(join(import.meta.dirname, '../..'), bundled);
writeFileSync(join(root, 'sbom.cdx.json'), `${JSON.stringify(sbom)}\n`);
// Last, because one program may import modules of another.
for (const group of groups) for (const program of group) await bundleEntry(program, group[0]);

function entryNameOf(program: string, host: string): string {
  return program === host ? 'program' : program;
}

/** Resolves with the folders of the packages whose code is in the bundle. */
async function bundle(group: readonly [string, ...string[]]): Promise<string[]> {
  const dir = join(root, group[0], 'bundle');
  const { output } = await build({
    input: Object.fromEntries(
      group.map((program) => [entryNameOf(program, group[0]), join(root, program, 'program.js')]),
    ),
    // Removes the optional native addons of the WebSocket library.
    transform: {
      define: {
        'process.env.WS_NO_BUFFER_UTIL': 'true',
        'process.env.WS_NO_UTF_8_VALIDATE': 'true',
      },
    },
    platform: 'node',
    tsconfig: false,
    external: isExternal,
    // By default a library that is not installed becomes an import that fails for users.
    onLog: (level, log, handle) => handle(log.code === 'UNRESOLVED_IMPORT' ? 'error' : level, log),
    plugins: [preserveModulePaths(dir), ...Object.entries(stubbedModules).map(stubModule)],
    // Its generated API classes for every Kubernetes kind are not marked as free of side effects.
    treeshake: { moduleSideEffects: [{ test: /client-node\/dist\//, sideEffects: false }] },
    output: {
      dir,
      // Node's ES module loader is slower, and eagerly loads what built-in modules would load on
      // demand.
      format: 'cjs',
      strict: true,
      // Code that runs from bytecode cannot use `import()`.
      dynamicImportInCjs: false,
      entryFileNames: '[name].cjs',
      chunkFileNames: '[name]-[hash].cjs',
      comments: false,
      // V8 keeps all source text, at two bytes per character if any is not ASCII. Stack traces need
      // the names.
      minify: {
        compress: { keepNames: { function: true, class: true } },
        mangle: { keepNames: true },
        codegen: { asciiOnly: true },
      },
    },
  });
  const modules = output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
  const packages = packagesOf(modules);
  writeFileSync(join(dir, 'LICENSES'), packages.map(licenseOf).join('\n'));
  return packages;
}

/**
 * Turns `main.js` into one CommonJS file that runs the bundle, and removes the modules that were
 * bundled. Old Node versions must be able to parse it, so that it can report that they are too old.
 */
async function bundleEntry(name: string, host: string): Promise<void> {
  const program = join(root, name);
  const main = join(program, 'main.js');
  const starter = `import { ${runBundle.name} as run } from '../common/process/bytecode.js';
    run(__dirname + '/../${host}/bundle', '${entryNameOf(name, host)}.cjs');`;
  writeFileSync(join(program, 'program.js'), starter);
  await build({
    input: main,
    platform: 'node',
    tsconfig: false,
    transform: { target: 'node12' },
    output: {
      file: main,
      format: 'cjs',
      strict: true,
      comments: false,
      minify: { compress: false, mangle: false },
      codeSplitting: false,
      paths: (specifier) => specifier.replace(/^node:/, ''),
    },
  });
  for (const file of globSync(join(program, '**/*.{js,d.ts}'))) if (file !== main) rmSync(file);
  writeFileSync(join(program, 'package.json'), '{ "type": "commonjs" }\n');
}

function isExternal(specifier: string, importer = ''): boolean {
  const name = /^(@[^/]+\/)?\w[^/]*/.exec(specifier)?.[0];
  return name !== undefined && importer.startsWith(root) && !bundledPackages.includes(name);
}

function stubPattern(path: string): RegExp {
  return new RegExp(`/node_modules/${path}\\b`);
}

function stubModule([path, exports]: [string, string]): Plugin {
  const filter = { id: stubPattern(path) };
  return { name: 'leave-out', load: { filter, handler: () => `module.exports = ${exports};` } };
}

/**
 * Rewrites `import.meta` paths, so that a bundled module still finds the files next to its source.
 */
function preserveModulePaths(dir: string): Plugin {
  const handler = (code: string, id: string) => {
    if (!id.startsWith(root)) return null;
    const from = (path: string) => JSON.stringify(relative(dir, path));
    const at = (path: string) => `require('node:path').join(__dirname, ${from(path)})`;
    return code
      .replaceAll('import.meta.url', `new URL(${from(id)}, import.meta.url).href`)
      .replaceAll('import.meta.filename', at(id))
      .replaceAll('import.meta.dirname', at(dirname(id)));
  };
  return { name: 'keep-places', transform: { filter: { code: 'import.meta' }, handler } };
}

function packagesOf(modules: readonly string[]): string[] {
  const stubs = Object.keys(stubbedModules).map(stubPattern);
  const packages = modules
    .filter((id) => !stubs.some((stub) => stub.test(id)))
    .flatMap((id) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? [])
    .filter((path) => existsSync(join(path, 'package.json')));
  return [...new Set(packages)].sort();
}

function licenseOf(path: string): string {
  const read = (file: string) => readFileSync(join(path, file), 'utf8');
  const about = JSON.parse(read('package.json')) as Record<'name' | 'version' | 'license', string>;
  const texts = readdirSync(path).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  return [`# ${about.name} ${about.version}: ${about.license}\n`, ...texts.map(read)].join('\n');
}
