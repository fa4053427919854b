import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { nodeReportSchema } from '../../server/mesh/nodes/node-reports.ts';
import { eventually, when } from '../harness/poll.ts';

const folder = mkdtempSync(join(tmpdir(), 'sigil-cni-'));
const [bin, conf, started] = [join(folder, 'bin'), join(folder, 'net.d'), join(folder, 'started')];
const list = join(conf, '10-main.conflist');
const original = { cniVersion: '1.0.0', name: 'main', plugins: [{ type: 'bridge', mtu: 1400 }] };
const prevResult = { cniVersion: '1.0.0', ips: [{ address: '10.0.0.2/24' }] };
for (const path of [bin, conf]) mkdirSync(path);
writeFileSync(list, JSON.stringify(original));

const script = new URL('../../mesh/cni/sigil-cni-install', import.meta.url).pathname;
const installer = spawn(script, [bin, conf, '/bin/sh', started]);
const logLines: string[] = [];
createInterface(installer.stdout).on('line', (line) => logLines.push(line));
const reportOf = (line: unknown) => nodeReportSchema.parse(JSON.parse(String(line)));
const lastReport = (count: number) =>
  eventually(`the log has ${count} lines`, () =>
    logLines.length >= count ? reportOf(logLines.at(-1)) : undefined,
  );
const pod = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat']);
const netns = `/proc/${String(pod.pid)}/ns/net`;
const stored = () => JSON.parse(readFileSync(list, 'utf8')) as typeof original;
const chained = () =>
  eventually('the plugin is chained', () =>
    when(
      stored()
        .plugins.map(({ type }) => type)
        .join() === 'bridge,sigil-cni',
    ),
  );
const rules = () =>
  spawnSync('nsenter', [`--net=${netns}`, 'nft', 'list', 'ruleset'], { encoding: 'utf8' }).stdout;

/** Replaces the list atomically, so that the installer never logs a half-written one. */
function replaceList(text: string): void {
  writeFileSync(`${list}.next`, text);
  renameSync(`${list}.next`, list);
}

/** Calls the plugin's ADD as a container runtime does, on a node without any tools on PATH. */
function add(annotations: object) {
  const input = JSON.stringify({
    cniVersion: '1.0.0',
    prevResult,
    runtimeConfig: { 'io.kubernetes.cri.pod-annotations': annotations },
  });
  const env = { PATH: '/nowhere', CNI_COMMAND: 'ADD', CNI_NETNS: netns };
  const { status, stdout } = spawnSync(join(bin, 'sigil-cni'), { input, env, encoding: 'utf8' });
  return { status, answer: JSON.parse(stdout) as { details?: string } };
}

before(async () => {
  await once(pod.stdout, 'data');
  await eventually('the installer has started', () => when(existsSync(started)));
});
after(() => {
  for (const child of [installer, pod]) child.kill('SIGKILL');
  rmSync(folder, { recursive: true });
});

test("the plugin is not chained until the runtime's own plugin is in the same folder", async () => {
  assert.deepEqual(stored(), original);
  assert.partialDeepStrictEqual(await lastReport(1), { chained: false, rules: 'full' });
  writeFileSync(join(bin, 'bridge'), '', { mode: 0o755 });
  await chained();
  assert.equal((await lastReport(2)).chained, true);
});

test("the plugin is chained again when the list's owner rewrites it, and the log says when", async () => {
  const earlier = await lastReport(2);
  replaceList(JSON.stringify(original));
  await chained();
  const later = await lastReport(3);
  assert.ok(later.chained && later.time > earlier.time, logLines.join('\n'));
});

test('a pod without the annotation is passed through unchanged', () => {
  assert.deepEqual(add({ other: 'x' }), { status: 0, answer: prevResult });
  assert.equal(rules(), '');
});

test('an annotation that is not a valid list fails the pod and runs no command', () => {
  for (const text of [
    'in=1};flush',
    'in=$(id)',
    '*',
    '--target=1',
    'in=',
    'ip=example.test',
    'ip=cafe.de',
    'ip6=cafe',
    'in=cafe',
  ]) {
    const { status, answer } = add({ 'sigil/redirect': text });
    assert.equal(status, 1, text);
    assert.match(answer.details ?? '', /each argument must be/, text);
  }
  assert.equal(rules(), '');
});

test('a pod with the annotation gets the rules, and a second call replaces them', () => {
  assert.deepEqual(add({ 'sigil/redirect': 'in=9090' }), { status: 0, answer: prevResult });
  assert.match(rules(), /dport 9090 return\s+meta l4proto tcp redirect to :15006/);
  assert.equal(add({ 'sigil/redirect': '' }).status, 0);
  assert.match(rules(), /15022-15039 return\s+meta l4proto tcp redirect to :15006/);
});

test("a pod with a current sidecar gets the rules that keep client addresses, for the addresses of the runtime's result", () => {
  const annotations = { 'sigil/redirect': '', 'mesh.sigil/plaintext-ports': '1-65535' };
  assert.deepEqual(add(annotations), { status: 0, answer: prevResult });
  assert.match(rules(), /ip daddr 10.0.0.2 redirect to :15038/);
  assert.equal(add({ ...annotations, 'mesh.sigil/client-address': 'false' }).status, 0);
  assert.doesNotMatch(rules(), /10.0.0.2/);
  // The webhook sets both, so that a plugin without aliases passes on no address.
  const aliased = { 'mesh.sigil/client-address': 'false', 'mesh.sigil/client-alias': 'true' };
  assert.equal(add({ ...annotations, ...aliased }).status, 0);
  assert.match(rules(), /ct original ip daddr \^ 15.0.0.0[^]*10.0.0.2 redirect to :15038/);
  assert.match(
    add({ ...annotations, 'mesh.sigil/plaintext-ports': '1};flush' }).answer.details ?? '',
    /must be ports/,
  );
});

test('the plugin exempts only the probe ports that a pod names, and all of them for a pod of 0.3', () => {
  const annotations = { 'sigil/redirect': '', 'mesh.sigil/plaintext-ports': '0' };
  assert.equal(add(annotations).status, 0);
  assert.match(rules(), /dport 15022-15039 return/);
  assert.equal(add({ ...annotations, 'mesh.sigil/probe-ports': '15022' }).status, 0);
  assert.deepEqual(
    new Set(rules().match(/dport 15022\S* return/g)),
    new Set(['dport 15022 return']),
  );
  assert.notEqual(add({ ...annotations, 'mesh.sigil/probe-ports': '1};flush' }).status, 0);
});

test('the plugin passes on the plaintext networks and the switch of the mark, and refuses a malformed network', () => {
  const annotations = {
    'sigil/redirect': 'plaintext=192.0.2.0/24',
    'mesh.sigil/plaintext-ports': '0',
  };
  assert.equal(add(annotations).status, 0);
  assert.match(rules(), /urgptr[^]*daddr 192.0.2.0\/24 return/);
  assert.equal(add({ ...annotations, 'mesh.sigil/strict-mark': 'false' }).status, 0);
  assert.doesNotMatch(rules(), /urgptr/);
  for (const list of ['example.test', '10.0.0.0/8;flush', '::/0,cafe']) {
    const { answer } = add({ ...annotations, 'sigil/redirect': `plaintext=${list}` });
    assert.match(answer.details ?? '', /plaintext must be networks/);
  }
});

test('sigil-redirect falls back to the basic rules with a warning when the kernel refuses the full ones', () => {
  const nft = join(folder, 'old-nft');
  writeFileSync(nft, '#!/bin/sh\ncase $* in *socket*) exit 1 ;; esac\nexec nft "$@"\n', {
    mode: 0o755,
  });
  const env = { ...process.env, SIGIL_NFT: nft, SIGIL_PLAINTEXT_PORTS: '3306' };
  const { status, stderr } = spawnSync(
    'nsenter',
    [`--net=${netns}`, join(dirname(script), 'sigil-redirect')],
    { env, encoding: 'utf8' },
  );
  assert.deepEqual([status, /will not see client addresses/.test(stderr)], [0, true]);
  assert.match(rules(), /dport 3306 redirect to :15037\s+meta l4proto tcp redirect to :15006/);
});

test('a plugin that another program keeps removing is reported as not chained, once', async () => {
  const isContested = (line: string) => line.includes('another program removes it');
  for (let round = 0; round < 4; round++) {
    replaceList(JSON.stringify(original));
    await chained();
  }
  assert.deepEqual(logLines.filter(isContested), [logLines.at(-1)]);
  assert.equal(reportOf(logLines.at(-1)).chained, false);
});

test('the installer restores the original list when it stops', async () => {
  installer.kill('SIGTERM');
  assert.deepEqual(await once(installer, 'exit'), [0, null]);
  assert.deepEqual(stored(), original);
});

test('on a node that cannot run or store the plugin, nothing is chained and the CSI driver can start', async (t) => {
  symlinkSync('brush', join(folder, 'sh'));
  for (const [to, shell, reason] of [
    [bin, join(folder, 'none'), /no \/bin\/sh/],
    [bin, join(folder, 'sh'), /no \/bin\/sh/],
    [list, '/bin/sh', /could not be installed/],
  ] as const) {
    const own = join(mkdtempSync(join(folder, 'run-')), 'started');
    const other = spawn(script, [to, conf, shell, own]);
    t.after(() => other.kill('SIGKILL'));
    assert.match(String(await once(other.stdout, 'data')), reason);
    await eventually('the installer has started', () => when(existsSync(own)));
    assert.deepEqual(stored(), original);
  }
});

const realNft = execFileSync('sh', ['-c', 'command -v nft'], { encoding: 'utf8' }).trim();
for (const [condition, fakeNft, expected] of [
  [
    'without NAT',
    'case $2 in *"type nat"*) echo "Error: Not supported" >&2; exit 1 ;; esac',
    'none',
  ],
  ['without socket matches', 'case $2 in *socket*) exit 1 ;; esac', 'basic'],
  ['that it may not ask', `exec setpriv --bounding-set -all ${realNft} "$@"`, 'unknown'],
] as const) {
  test(`the installer reports the rules "${expected}" for a kernel ${condition}`, async (t) => {
    const tools = mkdtempSync(join(folder, 'run-'));
    writeFileSync(join(tools, 'nft'), `#!/bin/sh\n${fakeNft}\n`, { mode: 0o755 });
    const env = { ...process.env, PATH: `${tools}:${String(process.env['PATH'])}` };
    const other = spawn(script, [bin, conf, join(folder, 'none'), join(tools, 'started')], { env });
    t.after(() => other.kill('SIGKILL'));
    assert.equal(reportOf(await once(other.stdout, 'data')).rules, expected);
  });
}

test('the installer passes on what the rules lose on a kernel without conntrack zones', async (t) => {
  const tools = mkdtempSync(join(folder, 'run-'));
  const fakeNft = '#!/bin/sh\ncase $2 in *"zone set"*) echo Error >&2; exit 1 ;; esac\n';
  writeFileSync(join(tools, 'nft'), fakeNft, { mode: 0o755 });
  const env = { ...process.env, PATH: `${tools}:${String(process.env['PATH'])}` };
  const other = spawn(script, [bin, conf, join(folder, 'none'), join(tools, 'started')], { env });
  t.after(() => other.kill('SIGKILL'));
  const { rules, lost } = reportOf(await once(other.stdout, 'data'));
  assert.match(`${rules}: ${lost.join('\n')}`, /^full: the kernel has no conntrack zones, .*$/);
});

test("the installer's check of the kernel leaves no rules in its own pod", () => {
  assert.doesNotMatch(execFileSync('nft', ['list', 'tables'], { encoding: 'utf8' }), /sigil/);
});
