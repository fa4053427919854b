import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { TransitKeys } from './transit-keys.ts';

test('TransitKeys.list leaves out a key that is deleted before it is read', async () => {
  const [gone, kept] = [`twins-${randomUUID()}-a`, `twins-${randomUUID()}-b`];
  const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const version = {
    public_key: publicKey.export({ type: 'spki', format: 'pem' }),
    creation_time: '2026-01-01T00:00:00Z',
  };
  const answers: Record<string, object> = {
    'transit/keys?list=true': { keys: [gone, kept] },
    [`transit/keys/${kept}`]: { keys: { 1: version } },
  };
  const session = {
    call: ({ path }: { path: string }) => Promise.resolve({ data: answers[path] }),
  };
  const keys = new TransitKeys({
    session,
    mount: 'transit',
    identifier: { value: 'twins' },
  } as never);
  assert.deepEqual(
    (await keys.list()).map(({ name }) => name),
    [kept],
  );
});
