// The installer on nodes whose runtime may not find the plugin. integration/kubernetes/cni-folder.test.ts has a real runtime.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { test, type TestContext } from 'node:test';
import { nodeReportSchema } from '../../server/mesh/nodes/node-reports.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';

const script = join(import.meta.dirname, '../../mesh/cni/sigil-cni-install');
const list = 'net.d/10.conflist';
const config = 'etc/containerd/config.toml';
const listOf = (...types: string[]) => JSON.stringify({ plugins: types.map((type) => ({ type })) });
const debianConfig = '  bin_dir = "/usr/lib/cni"\n';
const debian = { [config]: debianConfig, 'usr/lib/cni/bridge': '' };

/** Starts the installer on a node with these files. A text that starts with `->` makes a link. */
function install(t: TestContext, files: Readonly<Record<string, string>>, trialSeconds = '0') {
  const root = temporaryFolder();
  const put = (name: string, text = '') => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    if (text.startsWith('->')) symlinkSync(text.slice(2), join(root, name));
    else writeFileSync(join(root, name), text, { mode: 0o755 });
  };
  const usual = { [list]: listOf('bridge'), 'bin/bridge': '', 'var/run/netns/cni-old': '' };
  for (const [name, text] of Object.entries({ ...usual, ...files })) put(name, text);
  const env = { ...process.env, SIGIL_NODE_ROOT: root, SIGIL_CNI_TRIAL_SECONDS: trialSeconds };
  const child = spawn(script, ['bin', 'net.d', '/bin/sh', 'started'], { cwd: root, env });
  t.after(() => child.kill('SIGKILL'));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    put,
    callPlugin: () => execFileSync(join(root, 'bin/sigil-cni'), { env: { CNI_COMMAND: 'DEL' } }),
    /** Waits for the next line of the log, and checks that the list agrees with it. */
    async nextMessage() {
      const { msg, chained } = nodeReportSchema.parse(
        JSON.parse(String((await lines.next()).value)),
      );
      assert.equal(readFileSync(join(root, list), 'utf8').includes('sigil-cni'), chained, msg);
      return msg;
    },
  };
}

for (const [condition, files] of Object.entries({
  'containerd uses another folder': debian,
  'an earlier release has chained it there': { ...debian, [list]: listOf('bridge', 'sigil-cni') },
  'an imported file has bin_dirs': {
    ...debian,
    [config]: '# bin_dir = "/opt/cni/bin"\n',
    'etc/containerd/conf.d/cni.toml': "bin_dir = ''\nbin_dirs = [\n  '/usr/lib/cni',\n]\n",
  },
}))
  test(`the installer keeps the plugin out and names the right folder when ${condition}`, async (t) => {
    assert.match(await install(t, files).nextMessage(), /^not chained.*binDir=\/usr\/lib\/cni$/);
  });

for (const [condition, files] of Object.entries<Record<string, string>>({
  'names no folder': { [config]: 'version = 2\n' },
  'names both folders': { ...debian, [config]: 'bin_dirs = ["/usr/lib/cni", "/opt/cni/bin"]' },
  'names a link to the folder': { [config]: debianConfig, 'usr/lib/cni': '->../../bin' },
  'names a link that leaves the mounts': { [config]: debianConfig, 'usr/lib/cni': '->/none' },
  'is an unused one': { ...debian, [list]: listOf('calico'), 'bin/calico': '' },
  'is missing, and the plugin was left in the list': { [list]: listOf('bridge', 'sigil-cni') },
}))
  test(`the installer chains the plugin when containerd's configuration ${condition}`, async (t) => {
    assert.match(await install(t, files).nextMessage(), /^chained/);
  });

test(
  'the installer removes the plugin when a new pod does not call it, and restores it after a late call',
  { timeout: 300_000 },
  async (t) => {
    const node = install(t, {});
    assert.match(await node.nextMessage(), /^chained/);
    node.put('var/run/netns/cni-new');
    assert.match(await node.nextMessage(), /^not chained: the runtime did not call the plugin/);
    node.callPlugin();
    assert.match(await node.nextMessage(), /^chained/);
  },
);

test(
  'the installer repeats a failed trial on a node whose runtime has called the plugin before',
  { timeout: 300_000 },
  async (t) => {
    const node = install(t, { 'bin/sigil-cni.d/called': '' }, '2');
    assert.match(await node.nextMessage(), /^chained/);
    node.put('var/run/netns/cni-new');
    assert.match(await node.nextMessage(), /^not chained: the runtime did not call the plugin/);
    assert.match(await node.nextMessage(), /^chained/);
  },
);
