import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { generateKeyPair, pkcs8Of } from '../../common/x509/keys.ts';
import { bundleOf } from '../../testkit/database/registration.ts';
import { FakeSecrets } from '../../testkit/kubernetes/fake-secrets.ts';
import { block, startStateStorage, stateSecretsOn } from '../../testkit/server/state-storage.ts';
import { unpack, type StoredState } from './state-format.ts';
import { keyFilesIn, readKeyFiles } from './stored-keys.ts';

const uuid = '0b1a7c52-3f0e-4d5a-9c1b-7e2f4a6d8c90';

function setUp(t: TestContext) {
  const api = new FakeSecrets();
  const start = async (keyManager: 'disk' | 'identifier' | 'none') => {
    const server = await startStateStorage(api, { keyManager });
    t.after(() => server.store.close());
    return server;
  };
  const stored = () =>
    unpack('', Buffer.from(api.dataOf('sigil-state')['state'] ?? '', 'base64')) as StoredState;
  return { start, stored };
}

for (const keyManager of ['none', 'identifier'] as const) {
  test(`a rollback finds the private keys after a key service (file: ${keyManager}) has written the state`, async (t) => {
    const { start } = setUp(t);
    const disk = await start('disk');
    writeFileSync(disk.keysPath, 'the keys');
    await block(disk.store, 'a');
    const service = await start(keyManager);
    assert.equal(existsSync(service.identifierPath), false);
    writeFileSync(service.identifierPath, uuid);
    await block(service.store, 'b');
    const again = await start('disk');
    assert.equal(readFileSync(again.keysPath, 'utf8'), 'the keys');
  });
}

test('the identifier stays where 0.5 reads it, and survives a time with the key manager disk', async (t) => {
  const { start, stored } = setUp(t);
  const service = await start('identifier');
  writeFileSync(service.identifierPath, uuid);
  await block(service.store, 'a');
  assert.equal(stored().keys, uuid);
  const disk = await start('disk');
  assert.equal(readFileSync(disk.keysPath, 'utf8'), '');
  await block(disk.store, 'b');
  assert.equal(readFileSync((await start('identifier')).identifierPath, 'utf8'), uuid);
});

test('a serving key service removes each earlier key once it is revoked or has expired', async (t) => {
  const { start, stored } = setUp(t);
  const disk = await start('disk');
  const nowMs = disk.clock.now();
  const names = ['expiring', 'revoked', 'unpublished'];
  const pairs = await Promise.all(names.map(() => generateKeyPair('ec-p256')));
  const encoded = pairs.map(({ privateKey }) =>
    Buffer.from(pkcs8Of(privateKey)).toString('base64'),
  );
  const keys = Object.fromEntries(names.map((name, at) => [name, encoded[at]]));
  writeFileSync(disk.keysPath, JSON.stringify({ keys }));
  const jwtAuthorities = pairs.slice(0, 2).map(({ publicKeyDer }, at) => {
    return { keyId: `${at}`, publicKeyDer, expiresAtMs: nowMs + 1000 * (at + 1), tainted: false };
  });
  const bundle = { ...bundleOf('zeta.test'), x509Authorities: [], jwtAuthorities };
  await disk.store.bundles.set(bundle, 0);

  const { store, writer, secrets, clock } = await start('none');
  const keysAfterRefresh = async () => {
    await writer.refresh();
    const file = JSON.parse(stored().keys ?? '{"keys":{}}') as { keys: object };
    return [Object.keys(file.keys), secrets.earlierKeysUntilMs];
  };
  assert.deepEqual(await keysAfterRefresh(), [names, undefined]);
  writer.noteServing();
  assert.deepEqual(await keysAfterRefresh(), [['expiring', 'revoked'], nowMs + 2000]);
  await store.bundles.set({ ...bundle, jwtAuthorities: jwtAuthorities.slice(0, 1) }, 0);
  await clock.advance(999);
  assert.deepEqual(await keysAfterRefresh(), [['expiring'], nowMs + 1000]);
  await clock.advance(1);
  assert.deepEqual(await keysAfterRefresh(), [[], undefined]);
});

test('keyFilesIn recognizes an identifier that is followed by a newline, but not by a digit', () => {
  assert.equal(keyFilesIn({ keys: `${uuid}\n` }).identifier, `${uuid}\n`);
  assert.equal(keyFilesIn({ keys: `${uuid}0` }).identifier, undefined);
});

test('readKeyFiles fails only if the file is missing and the state has keys', () => {
  const { config, keysPath } = stateSecretsOn(new FakeSecrets());
  assert.equal(readKeyFiles(config, {}).keys, undefined);
  assert.throws(() => readKeyFiles(config, { keys: 'old' }), { code: 'STORAGE_UNAVAILABLE' });
  writeFileSync(keysPath, 'new');
  assert.equal(readKeyFiles(config, { keys: 'old' }).keys, 'new');
});
