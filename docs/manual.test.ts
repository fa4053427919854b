// Holds every link, path, command, configuration and metric of the manual to the code.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { findBuiltIn as findAgentPlugin } from '../agent/catalog/built-ins.ts';
import { loadCommands as loadAgentCommands } from '../agent/cli/commands.ts';
import { guide as agentGuide } from '../agent/cli/guide.ts';
import { agentFileSchema } from '../agent/config-schema.ts';
import { runCaptured } from '../testkit/cli-fixture.ts';
import { dataOf } from '../common/catalog/prepare-plugins.ts';
import { ConfigReport } from '../common/config/config-error.ts';
import { decode } from '../common/config/decode.ts';
import { readConfig } from '../common/config/load-config.ts';
import { decodePlugins } from '../common/config/plugins.ts';
import { findBuiltIn as findServerPlugin } from '../server/catalog/built-ins.ts';
import { loadCommands as loadServerCommands } from '../server/cli/commands.ts';
import { entriesFromYaml } from '../server/cli/entries/entry-yaml.ts';
import { guide as serverGuide } from '../server/cli/guide.ts';
import { serverFileSchema } from '../server/config-schema.ts';

const root = join(import.meta.dirname, '..');
const read = (path: string) => readFileSync(join(root, path), 'utf8');
const exists = (path: string) => existsSync(join(root, path));
const allPages = globSync(['*.md', 'docs/**/*.md'], { cwd: root });
/** The reference is generated from the code, so only its links can be wrong. */
const pages = allPages.filter((path) => !path.startsWith('docs/reference/'));
const sources = globSync('{agent,server,cli,sds,common,envoy,mesh}/**/*.ts', { cwd: root }).filter(
  (path) => !path.endsWith('.test.ts'),
);

/** The first group of each match, with its file. A pattern that finds nothing would check nothing. */
function find(pattern: RegExp, files = pages) {
  const found = files.flatMap((file) =>
    [...read(file).replaceAll('\\\n', '').matchAll(pattern)].map(([, text = '']) => ({
      file,
      text,
    })),
  );
  assert.notEqual(found.length, 0, String(pattern));
  return found;
}

test('every link leads to a file, and to a heading of it', () => {
  const slug = (heading: string) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-');
  const broken = find(/\]\((?!https?:)([^)]+)\)/g, allPages).filter(({ file, text }) => {
    const [name = '', anchor] = text.split('#');
    const path = name === '' ? file : join(dirname(file), name);
    if (!exists(path) || anchor === undefined) return !exists(path);
    return !find(/^#+ (.+)$/gm, [path]).some((heading) => slug(heading.text) === anchor);
  });
  assert.deepEqual(broken, []);
});

test('the index links every page', () => {
  const index = read('docs/README.md');
  const all = globSync('{,tutorials/,reference/}*.md', { cwd: join(root, 'docs') });
  assert.deepEqual(
    all.filter((page) => page !== 'README.md' && !index.includes(`(${page})`)),
    [],
  );
});

test('every path that a page names exists, and every page that code or configuration names', () => {
  const folders = globSync('*/', { cwd: root }).join('|');
  const configurations = globSync(['docs/configuration/*', 'manifests/**/*.{yaml,conf}'], {
    cwd: root,
  });
  const named = [
    ...find(new RegExp(`[\` ]((?:${folders})/[\\w./-]*\\w)[\`\\s]`, 'g')),
    ...find(/\b(docs\/[\w/-]+\.md)/g, [...sources, ...configurations]),
  ];
  assert.deepEqual(
    named.filter(({ text }) => !exists(text)),
    [],
  );
});

test('every npm script exists, and every dependency has its line', () => {
  const manifest = JSON.parse(read('package.json')) as Record<
    'scripts' | 'dependencies' | 'devDependencies',
    object
  >;
  assert.deepEqual(
    find(/npm run (?:-s )?([\w:-]+)/g).filter(({ text }) => !(text in manifest.scripts)),
    [],
  );
  const page = read('docs/adr/0002-dependencies.md');
  const packages = Object.keys({ ...manifest.dependencies, ...manifest.devDependencies });
  assert.deepEqual(
    packages.filter((name) => !name.startsWith('@types/') && !page.includes(`\`${name}\``)),
    [],
  );
});

for (const [program, load] of Object.entries({
  agent: loadAgentCommands,
  server: loadServerCommands,
})) {
  test(`every command of the ${program} exists, with its flags`, async () => {
    const commands = await load(undefined, process);
    const lines = find(
      new RegExp(`(?<![/\\w])sigil-${program} (?!sigil-|help )([a-z][^\`\\n|;>(]*)`, 'g'),
    );
    const unknown = lines.filter(({ text }) => {
      const flags = [...text.matchAll(/ -([\w-]+)/g)].map(([, flag = '']) => flag);
      const words = text.replace(/ -.*/, '').trim().split(' ');
      return !commands.some(
        (command) =>
          command.path.every((word, at) => words[at] === word) &&
          words.length <= command.path.length + (command.operand === undefined ? 0 : 1) &&
          flags.every((flag) => flag in command.flags),
      );
    });
    assert.deepEqual(unknown, []);
  });

  const { examples, groups, sections } = program === 'agent' ? agentGuide : serverGuide;

  test(`the help of the ${program} describes every group, and has an example of every command that parses`, async () => {
    const commands = await load(undefined, process);
    const keys = commands.map(({ path }) => path.join(' '));
    const parents = commands.flatMap(({ path }) =>
      path.map((_, at) => path.slice(0, at).join(' ')),
    );
    assert.deepEqual(new Set(Object.keys(examples)), new Set(keys));
    assert.deepEqual(new Set(Object.keys(groups)), new Set(parents).difference(new Set(keys)));
    assert.deepEqual(
      new Set(Object.values(sections).flat()),
      new Set(commands.map(({ path }) => path[0])),
    );
    const idle = commands.map((command) => ({ ...command, run: () => Promise.resolve(0) }));
    for (const [key, example] of Object.entries(examples)) {
      const words = `${key} ${example}`.replace(/>.*/, '').trim().split(' ');
      assert.equal((await runCaptured(idle, words)).err, '', key);
    }
  });
}

test('every configuration is accepted by the schema of its program or plugin', async () => {
  for (const { file: source, text } of find(/^```hcl\n([^]*?)^```$/gm)) {
    // test:clouds gives these to `validate`, where the library of a cloud has no network.
    if (source.startsWith('docs/plugins/') && /^# (agent|server)\.conf\n/.test(text)) continue;
    const isAgent = text.startsWith('agent') || source.includes('/agent_');
    const tree = readConfig(/^[A-Z]/.test(text) ? `plugins {\n${text}}` : text, { source });
    decode(tree, isAgent ? agentFileSchema() : serverFileSchema);
    if (!text.includes('plugin_data')) continue;
    const report = new ConfigReport(source);
    for (const block of decodePlugins(tree, report).filter((one) => !one.plugin_cmd)) {
      const load = (isAgent ? findAgentPlugin : findServerPlugin)(block.type, block.name);
      decode(dataOf(block), (await load!()).config, { source });
    }
    report.end();
  }
});

test('every block of commands parses, and names only services, profiles and variables that Compose has', () => {
  for (const { text } of find(/^ *```sh\n([^]*?)^ *```$/gm))
    execFileSync('bash', ['-n'], { input: text });
  const compose = read('docker-compose.yml');
  const page = ['docs/local-development.md'];
  const expected = [
    ...find(/docker compose (?:exec|up|restart) (\w+)/g, page).map(({ text }) => `\n  ${text}:`),
    ...find(/--profile (\w+)/g, page).map(({ text }) => `profiles: [${text}]`),
    ...find(/\b(SIGIL_\w+)/g, page).map(({ text }) => `\${${text}`),
  ];
  assert.deepEqual(
    expected.filter((text) => !compose.includes(text)),
    [],
  );
});

test('the sample file of entries is one that entry apply reads', async () => {
  for (const { file, text } of find(/^```yaml\n(entries:[^]*?)^```$/gm)) {
    assert.equal((await entriesFromYaml(text, file)).length, 1);
  }
});

test('every key in the table of a plugin is one that its code knows', () => {
  const code = sources
    .filter((path) => /plugins|datastore|sigstore|vault|keyservice/.test(path))
    .map(read)
    .join('\n');
  const cells = find(/^\| (`[a-z_`, ]+`) +\|/gm, globSync('docs/plugins/*.md', { cwd: root }));
  const keys = cells.flatMap(({ text }) => text.match(/\w+_\w+/g) ?? []);
  assert.deepEqual(
    keys.filter((key) => !new RegExp(`\\b${key}\\b`).test(code)),
    [],
  );
});

const metricsOf = (folders: RegExp) =>
  find(
    /\b(?:counter|gauge|histogram|level)\(\s*'([\w.]+)'/g,
    sources.filter((path) => folders.test(path)),
  ).map(({ text }) => text.replaceAll('.', '_'));

test('the page of metrics has each metric that the code names, and no other', () => {
  const registered = metricsOf(/./);
  const documented = find(/^\| (`[^|]+)\|/gm, ['docs/metrics.md'])
    .flatMap(({ text }) => text.match(/(?<=`)[\w*]+/g) ?? [])
    .map((name) => new RegExp(`^${name.replace('*', '.*')}$`));
  assert.deepEqual(
    registered.filter((name) => !documented.some((row) => row.test(name))),
    [],
  );
  assert.deepEqual(
    documented.filter((row) => !registered.some((name) => row.test(name))),
    [],
  );
});

test('every metric in an expression has the prefix of the program that serves it', () => {
  const served = [
    ...metricsOf(/^(agent|sds|common)/).map((name) => `spire_agent_${name}`),
    ...metricsOf(/^(server|common)/).map((name) => `spire_server_${name}`),
  ];
  const named = find(/\b(spire_(?:agent|server)_\w+)/g);
  assert.deepEqual(
    named.filter(({ text }) => !served.includes(text)),
    [],
  );
});
