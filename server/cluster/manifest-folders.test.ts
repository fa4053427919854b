import assert from 'node:assert/strict';
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { silentLogger as log } from '../../common/log/logger.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { ManifestFolders } from './manifest-folders.ts';

const policy = (name: string, more = '') => `apiVersion: sigil.dev/v1alpha1
kind: MeshPolicy
metadata: { name: ${name} }
spec: { podSelector: {}, mode: Enforce${more} }
`;
const workload = (spec = '', metadata = '') => `apiVersion: sigil.dev/v1alpha1
kind: MeshWorkload
metadata: { name: report${metadata} }
spec: { serviceAccount: report, agent: 'spiffe://zeta.test/vm', selectors: ['unix:uid:1337']${spec} }
`;

function folderOf(isKubernetes = false, folder = temporaryFolder()) {
  const objects = new Map<string, KubeObject>();
  const clock = new FakeClock();
  const manifests = new ManifestFolders({
    ...{ folders: [folder], cluster: 'shop', trustDomain: 'zeta.test', version: '1', isKubernetes },
    ...{ clock, log },
  });
  const poll = () =>
    manifests.poll((kind, key, object) => {
      if (object === undefined) objects.delete(`${kind} ${key}`);
      else objects.set(`${kind} ${key}`, object);
    });
  const put = (name: string, content: string | Buffer | undefined) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    if (content === undefined) rmSync(join(folder, name));
    else writeFileSync(join(folder, name), content);
  };
  /** Writes or removes a file, and returns the keys of all objects once it counts. */
  const write = async (name: string, content: string | Buffer | undefined) => {
    put(name, content);
    await poll();
    await poll();
    return [...objects.keys()].filter((key) => !key.startsWith('Node ')).sort();
  };
  return { manifests, clock, objects, poll, put, write };
}

test('ManifestFolders follows files that are added, changed and removed, also in subfolders', async () => {
  const { write } = folderOf();
  assert.deepEqual(await write('a.yaml', `${policy('a')}---\n${policy('b')}---\n`), [
    'MeshPolicy shop/a',
    'MeshPolicy shop/b',
  ]);
  await write('team/c.yml', policy('c'));
  assert.deepEqual(await write('a.yaml', policy('b')), ['MeshPolicy shop/b', 'MeshPolicy shop/c']);
  assert.deepEqual(await write('team/c.yml', undefined), ['MeshPolicy shop/b']);
});

test('ManifestFolders keeps the last policies and fails when a mounted folder is deleted, but not when it is emptied', async (t) => {
  const folder = temporaryFolder();
  // Like a bind mount, a descriptor outlives the folder's name.
  const descriptor = openSync(folder, 'r');
  t.after(() => closeSync(descriptor));
  const { manifests, objects, poll, write } = folderOf(false, `/proc/self/fd/${descriptor}`);
  await write('a.yaml', policy('a'));
  assert.deepEqual(await write('a.yaml', undefined), []);
  await write('a.yaml', policy('a'));
  rmSync(folder, { recursive: true });
  mkdirSync(folder);
  await poll();
  await poll();
  assert.ok(objects.has('MeshPolicy shop/a'));
  assert.match(String(manifests.failure), /was deleted or replaced/);
  assert.equal(await manifests.hasUnreadChanges(), false);
});

test('ManifestFolders reads lists, CRLF and a byte order mark, and skips hidden files and other products', async () => {
  const { manifests, write } = folderOf();
  await write('.a.yaml', '[');
  await write('notes.txt', '[');
  await write('web.yaml', 'apiVersion: apps/v1\nkind: Deployment\n');
  await write('list.yaml', `kind: List\nitems:\n- ${policy('a').replaceAll('\n', '\n  ')}`);
  assert.deepEqual(await write('b.yaml', `\ufeff${policy('b').replaceAll('\n', '\r\n')}`), [
    'MeshPolicy shop/a',
    'MeshPolicy shop/b',
  ]);
  assert.equal(manifests.failure, undefined);
});

test('ManifestFolders does not take a file that an editor has only emptied for a removal', async () => {
  const { objects, poll, put, write } = folderOf();
  await write('a.yaml', policy('a'));
  put('a.yaml', '');
  await poll();
  assert.deepEqual([...objects.keys()], ['MeshPolicy shop/a']);
});

for (const [content, reason] of [
  ['kind: MeshPolicy\nspec: [\n', /bad\.yaml:3: Flow sequence/],
  [
    policy('b').replace('MeshPolicy', 'MeshPolicies'),
    /bad\.yaml:1: kind: must be MeshPolicy, ClusterMeshPolicy or/,
  ],
  [policy('b').replace('sigil.dev', 'sigil.io'), /apiVersion: must be sigil.dev\/v1alpha1/],
  [policy('b').replace('kind', 'Kind'), /kind: is required/],
  [policy('b').replace('spec', 'Spec'), /spec: is required/],
  [
    policy('b', ', rules: [{ from: [{ namespace: a }], port: [80] }]'),
    /bad\.yaml:1: spec.rules\[0\]: .*"port"$/,
  ],
  [policy('a'), /metadata.name: shop\/a is also in .*a\.yaml:1/],
  [
    `${policy('b')}---\n${workload(', addresses: [web]')}`,
    /bad\.yaml:6: spec.addresses\[0\]: must be an IP/,
  ],
  [workload().replace('zeta.test', 'other.test'), /spec.agent: must be in the trust domain/],
  [workload('', ', annotations: { sigil/http-ports: web }'), /annotation sigil\/http-ports/],
  [workload('', ', labels: { sigil/mesh: disabled }'), /must be permissive or strict/],
  [Buffer.from([0xff, 0x41]), /bad\.yaml: is not UTF-8/],
] as const) {
  test(`ManifestFolders keeps the last good state and reports ${reason.source}`, async () => {
    const { manifests, write } = folderOf();
    await write('a.yaml', policy('a'));
    assert.deepEqual(await write('bad.yaml', content), ['MeshPolicy shop/a']);
    assert.match(manifests.failure ?? '', reason);
    await write('bad.yaml', undefined);
    assert.equal(manifests.failure, undefined);
  });
}

test('ManifestFolders is incomplete until all files were read once', async () => {
  const { manifests, write } = folderOf();
  await write('a.yaml', '[');
  assert.equal(manifests.isComplete, false);
  await write('a.yaml', policy('a'));
  assert.equal(manifests.isComplete, true);
});

test('a MeshWorkload brings its namespace and account only where there is no Kubernetes', async () => {
  assert.deepEqual(await folderOf().write('vm.yaml', workload()), [
    'Namespace shop',
    'Pod shop/report',
    'ServiceAccount shop/report',
  ]);
  const { manifests, write } = folderOf(true);
  assert.deepEqual(await write('vm.yaml', workload()), ['Pod shop/external:report']);
  await write('a.yaml', policy('a'));
  assert.match(manifests.failure ?? '', /apply a MeshPolicy of this cluster with kubectl/);
});

test('ManifestFolders has unread changes until it has applied or refused the present files', async () => {
  const { manifests, put, poll, write } = folderOf();
  await write('a.yaml', policy('a'));
  for (const content of [policy('a', ', rulez: []'), policy('b')]) {
    assert.equal(await manifests.hasUnreadChanges(), false);
    put('a.yaml', content);
    await poll();
    assert.equal(await manifests.hasUnreadChanges(), true);
    await poll();
    assert.equal(/a\.yaml:1: .*rulez/.test(manifests.failure ?? ''), content.includes('rulez'));
  }
  assert.equal(await manifests.hasUnreadChanges(), false);
});

test('ManifestFolders reads a ClusterMeshPolicy without a namespace, and refuses a misspelt one', async () => {
  const { manifests, write } = folderOf();
  const text = policy('a', ', namespaceSelector: {}').replace('MeshPolicy', 'ClusterMeshPolicy');
  assert.deepEqual(await write('a.yaml', text), ['MeshPolicy a']);
  await write('a.yaml', text.replace(', namespaceSelector: {}', ''));
  assert.match(manifests.failure ?? '', /a\.yaml:1: spec\.namespaceSelector: /);
});

test('ManifestFolders keeps the policies of an emptied file for 15 s, while a command writes it', async () => {
  const { clock, objects, poll, write } = folderOf();
  await write('a.yaml', policy('a'));
  assert.deepEqual(await write('a.yaml', ''), ['MeshPolicy shop/a']);
  await clock.advance(15_000);
  await poll();
  assert.equal(objects.size, 0);
});
