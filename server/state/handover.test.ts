import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { FakeSecrets } from '../../testkit/kubernetes/fake-secrets.ts';
import { block, startStateStorage, stateSecretsOn } from '../../testkit/server/state-storage.ts';

const envOf = (pod: string) => ({ POD_NAME: pod, POD_UID: `uid-${pod}` });

/** Starts a ready server in the pod `old`. The later pod `new` runs, and its server has not started yet. */
async function setUp(t: TestContext) {
  const api = new FakeSecrets();
  const setPod = (name: 'old' | 'new', ready: 'True' | 'False', more = {}) =>
    api.objects.set(name, {
      metadata: {
        name,
        uid: `uid-${name}`,
        creationTimestamp: name === 'old' ? '2026-01-01T00:00:00Z' : '2026-01-01T00:00:01Z',
        ownerReferences: [{ kind: 'ReplicaSet', name: `set-${name}` }],
        ...more,
      },
      status: { conditions: [{ type: 'Ready', status: ready }] },
    });
  const setRevision = (name: string, revision: number) =>
    api.objects.set(`set-${name}`, {
      metadata: { annotations: { 'deployment.kubernetes.io/revision': `${revision}` } },
    });
  setPod('old', 'True');
  setPod('new', 'False');
  const old = await startStateStorage(api, { env: envOf('old') });
  t.after(() => old.store.close());
  await block(old.store, 'a');
  const processIn = (pod: string) => {
    const { secrets, clock } = stateSecretsOn(api, { env: envOf(pod) });
    return { secrets, clock, reason: async () => (await secrets.findReasonToWait(false)) ?? '' };
  };
  return { api, setPod, setRevision, old, processIn };
}

test('a new pod waits until the ready holder has written everything and stopped', async (t) => {
  const { api, old, processIn } = await setUp(t);
  const { secrets, reason } = processIn('new');
  assert.match(await reason(), /pod old is handing over/);
  assert.equal(await block(old.store, 'b'), true);
  await old.writer.refresh();
  assert.match(String(old.replaced), /new\/\S+ has asked for the state/);
  assert.match(await reason(), /pod old is handing over/);
  await old.writer.refresh(true);
  assert.equal(await reason(), '');
  await secrets.load();
  assert.equal(api.dataOf('sigil-state-primary')['successor'], undefined);
});

test('a new pod waits at most 35 seconds for a holder that does not answer', async (t) => {
  const { reason, clock } = (await setUp(t)).processIn('new');
  await reason();
  await clock.advance(34_999);
  assert.match(await reason(), /handing over/);
  await clock.advance(1);
  assert.equal(await reason(), '');
});

test('a new pod does not wait for a holder that is not ready, as on a dead node', async (t) => {
  const { setPod, processIn } = await setUp(t);
  setPod('old', 'False');
  assert.equal(await processIn('new').reason(), '');
});

test('a restarted server leaves the state to a newer pod from its request until it is deleted', async (t) => {
  const { setPod, processIn } = await setUp(t);
  const [successor, restarted] = [processIn('new'), processIn('old')];
  assert.equal(await restarted.reason(), '');
  await successor.reason();
  assert.match(await restarted.reason(), /newer pod new has taken over/);
  await successor.secrets.load();
  assert.match(await restarted.reason(), /newer pod new has taken over/);
  setPod('new', 'False', { deletionTimestamp: 'now' });
  assert.equal(await restarted.reason(), '');
});

test('a rollback gives the state back to the older pod', async (t) => {
  const { setRevision, processIn } = await setUp(t);
  setRevision('old', 8);
  setRevision('new', 9);
  await processIn('new').secrets.load();
  const restarted = processIn('old');
  assert.match(await restarted.reason(), /has taken over/);
  setRevision('old', 10);
  assert.equal(await restarted.reason(), '');
  await restarted.secrets.load();
  assert.match(await processIn('new').reason(), /pod old has taken over/);
});

test('a server does not claim a Secret that a forced upgrade from 0.5 has emptied, unless told to', async () => {
  const api = new FakeSecrets();
  api.objects.set('sigil-state', { metadata: { annotations: { 'sigil/held-state': 'true' } } });
  const { secrets } = stateSecretsOn(api);
  assert.match((await secrets.findReasonToWait(false)) ?? '', /sigil-state was emptied/);
  assert.equal(await secrets.findReasonToWait(true), undefined);
});
