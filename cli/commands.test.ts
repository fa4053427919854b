import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { delimiter, join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { meshCommands } from '../server/cli/mesh/mesh-commands.ts';
import { runCaptured } from '../testkit/cli-fixture.ts';
import { temporaryFolder } from '../testkit/temporary-folder.ts';
import { loadCommands, runSigil, withFlagsLast } from './commands.ts';
import { remoteCommand } from './server-commands.ts';
import type { Server } from './server.ts';

const { commands, guide } = await loadCommands();

/** Runs a line against a server whose `run` is given, in the namespace `current`. */
function runWith(run: Server['run'], line: string) {
  const server = { namespace: 'current', run, openConsole: () => assert.fail() };
  const remote = meshCommands.map((one) => remoteCommand(one, one.path, async () => server, '9.0'));
  return runCaptured(remote, ['mesh', ...withFlagsLast(line.split(' '), commands)], {
    stdin: 'kind: MeshPolicy',
  });
}

const echo: Server['run'] = async (words, { input = [], stdout }) => {
  stdout([...words, Buffer.from(input).toString()].join(' ').trim());
  return 3;
};

for (const [line, expected] of Object.entries({
  status: 'mesh status -namespace=current',
  '-n shop status -ojson': 'mesh status -output=json -namespace=shop',
  '-A connections --workloads': 'mesh connections -workloads=true',
  '--workloads connections': 'mesh connections -workloads=true -namespace=current',
  'explain web billing/api -n shop': 'mesh explain -from=shop/web -to=billing/api',
  'prove web -to orders --wait 1m30s':
    'mesh prove -from=current/web -to=current/orders -wait=1m30s',
  'policy check -f -': 'mesh policy check -f=- -namespace=current {"kind":"MeshPolicy"}',
})) {
  test(`sigil ${line} runs ${expected}, and exits as that does`, async () => {
    const { code, out } = await runWith(echo, line);
    assert.deepEqual([code, new Set(out.split(' '))], [3, new Set(expected.split(' '))]);
  });
}

test('sigil policy check sends the policies of every file, and names what it skipped', async () => {
  const path = join(temporaryFolder(), 'chart.yaml');
  writeFileSync(path, 'kind: ClusterMeshPolicy\n---\nkind: Meshpolicy\n---\na: 1\n---\n');
  const { out, err } = await runWith(echo, `policy check -f ${path} -f -`);
  assert.ok(out.endsWith(' {"kind":"ClusterMeshPolicy"}\n---\n{"kind":"MeshPolicy"}'), out);
  assert.equal(
    err,
    `Note: ${path}: skipped what is not a policy: 1 Meshpolicy, 1 without a kind\n`,
  );
});

test('a repeated flag warns only if it loses a value', async () => {
  const { out, err } = await runWith(echo, 'status -n a -n b -o json -o json');
  assert.equal(out, 'mesh status -output=json -namespace=b');
  assert.equal(err, 'Warning: -n is given more than once; only its last value counts\n');
  assert.match((await runWith(echo, 'status -n a -namespace b')).err, /only -n counts/);
});

test('sigil refuses a missing name and an invalid value before it reaches a server', async () => {
  assert.match((await runWith(echo, 'explain web')).err, /^TO is required\nUsage: .* FROM TO\n/);
  assert.match((await runWith(echo, 'prove a b -wait soon')).err, /^invalid value "soon"/);
});

test('sigil prints requested help and its version on standard output, and the usage after a mistake on standard error', async () => {
  const streamsOf = async (line: string) => {
    const used = new Set<string>();
    const stream = (name: string) => ({ write: () => used.add(name) });
    const io = { env: {}, stdin: Readable.from([]), stdout: stream('out'), stderr: stream('err') };
    await runSigil(line.split(' '), io);
    return [...used].join();
  };
  for (const line of ['--version', '--help', 'help explain', 'policy -h', 'status --help'])
    assert.equal(await streamsOf(line), 'out', line);
  for (const line of ['policy', 'nothing', 'help nothing', 'status --nothing'])
    assert.equal(await streamsOf(line), 'err', line);
});

async function runLine(line: string, env = {}) {
  let output = '';
  const stream = { write: (text: string) => (output += text) };
  const io = { env, stdin: Readable.from([]), stdout: stream, stderr: stream };
  return `${await runSigil(line.split(' '), io)} ${output}`;
}

test('sigil names the program that has a command which it lacks', async () => {
  for (const [line, program] of Object.entries({
    'entry show': 'sigil-server',
    'help entry': 'sigil-server',
    'envoy lint envoy.yaml': 'sigil-agent',
    'mesh install': 'sigil-agent',
    'run -config a.conf': 'sigil-server and sigil-agent',
  }))
    assert.match(await runLine(line), new RegExp(`^127 unknown .* belongs to ${program}; .*\n$`));
  assert.match(
    await runLine('stats'),
    /^127 .*did you mean "status"[^]*sigil-server[^]*sigil-agent/,
  );
});

test('sigil version prints what --version prints', async () => {
  assert.equal(await runLine('version'), await runLine('--version'));
});

test('sigil status names both a kubeconfig and a Compose project when it finds neither', async (t) => {
  const [before, folder] = [process.cwd(), temporaryFolder()];
  t.after(() => process.chdir(before));
  process.chdir(folder);
  const env = { PATH: folder, KUBECONFIG: join(folder, 'none') };
  assert.match(await runLine('status', env), /^1 .*no kubeconfig .*"sigil compose up --wait"/);
  assert.doesNotMatch(await runLine('status --context a', env), /Compose/);
});

test('sigil names both versions when the server lacks a flag', async () => {
  const old = meshCommands.map((one) => ({ ...one, flags: {} }));
  const run: Server['run'] = async (words, { stderr }) => {
    const { code, err } = await runCaptured(old, words);
    stderr(err);
    return code;
  };
  assert.match((await runWith(run, 'status')).err, /^Error: this is sigil 9.0, .* is 1 and .*\n$/);
});

test('sigil merges kubeconfig files as kubectl does, and says in one sentence why it reaches no cluster', async (t) => {
  const folder = temporaryFolder();
  const listener = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  t.after(() => listener.close());
  await once(listener, 'listening');
  const server = `https://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const paths = ['first', 'second'].map((name) => {
    const config = {
      'current-context': name,
      clusters: [{ name: 'same', cluster: { server: name === 'first' ? server : `${server}/b` } }],
      users: [{ name: 'same', user: { token: 'secret' } }],
      contexts: [{ name, context: { cluster: 'same', user: 'same' } }],
    };
    writeFileSync(join(folder, name), JSON.stringify(config));
    return join(folder, name);
  });
  const broken = join(folder, 'broken');
  writeFileSync(broken, 'users: [{ token: secret\n');
  const env = { KUBECONFIG: [join(folder, 'none'), ...paths].join(delimiter) };
  const errorOf = async (...flags: string[]) => {
    const { code, out, err } = await runCaptured(commands, ['k8s', 'check', ...flags], { env });
    assert.deepEqual([code, out], [1, '']);
    assert.match(err, /^Error: (?!.*secret).*\n$/);
    return err;
  };
  assert.ok((await errorOf()).includes(`context first is unreachable at ${server}: `));
  assert.match(await errorOf('--context', 'third'), /no context third; .* first, second/);
  assert.match(await errorOf('--kubeconfig', join(folder, 'none')), /there is no kubeconfig at/);
  assert.match(await errorOf('--kubeconfig', broken), /broken is not a valid kubeconfig/);
});

test('the modules of sigil load without native addons', () => {
  const paths = ['server-commands', 'cluster-server', 'compose/run-compose'];
  const script = paths.map((path) => `import '${import.meta.resolve(`./${path}.ts`)}';`).join('');
  const { status, stderr } = spawnSync(process.execPath, ['--no-addons', '-e', script]);
  assert.equal(status, 0, String(stderr));
});

test('every example in the help, and every sigil command in the manual, parses', async () => {
  const root = join(import.meta.dirname, '..');
  const inManual = globSync(['README.md', 'docs/**/*.md'], { cwd: root }).flatMap(
    (page) =>
      readFileSync(join(root, page), 'utf8').match(/(?<=^ *sigil |`sigil )[a-z][^`\n|>#]*/gm) ?? [],
  );
  assert.deepEqual(
    new Set(Object.keys(guide.examples)),
    new Set(commands.map(({ path }) => path.join(' '))),
  );
  const examples = Object.entries(guide.examples).map((pair) => pair.join(' ').replace(/>.*/, ''));
  const idle = commands.map((command) => ({ ...command, run: async () => 0 }));
  for (const line of [...examples, ...inManual].filter((one) => !/^compose(?! generate)/.test(one)))
    assert.equal((await runCaptured(idle, line.trim().split(/ +/))).code, 0, line);
});
