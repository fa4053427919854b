// The boundaries of the rules that choose a copy. state-copy.test.ts has the scenarios with whole servers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { FakeSecrets } from '../../testkit/kubernetes/fake-secrets.ts';
import { stateSecretsOn } from '../../testkit/server/state-storage.ts';
import { chooseCopy } from './choose-copy.ts';
import { ReplacedError } from './claimed-secret.ts';
import { SecretPair } from './secret-pair.ts';
import { findCopy, isNewer, packLineage, type StateCopy } from './state-copy.ts';
import { pack } from './state-format.ts';

const [primary, mirror] = ['sigil-state-primary', 'sigil-state'];

/** Returns the state of an installation that has one CA for each expiry. */
function copyOf(name: string, expiriesMs = [Number.MAX_SAFE_INTEGER]): StateCopy {
  const x509 = expiriesMs.map((notAfterMs, at) => ({
    authorityId: `${name}-${at}`,
    notAfterMs,
    chainDer: [],
  }));
  const hex = Buffer.from(JSON.stringify({ version: 1, x509, jwt: [] })).toString('hex');
  const state = pack({ tables: { ca_journals: { data: [{ hex }] } } });
  return findCopy(name, { state }) ?? assert.fail();
}

async function claimPair(...forbidden: string[]) {
  const api = new FakeSecrets();
  for (const name of forbidden) api.forbidden.add(name);
  const { config, clock } = stateSecretsOn(api);
  const pair = new SecretPair(api, config, 'this server', clock, silentLogger);
  await pair.claim();
  return { api, pair };
}

const [ours, theirs] = [copyOf('ours'), copyOf('theirs')];
const holder = btoa('another server');
const stateOf = ({ values }: StateCopy) => values.state.toString('base64');

for (const [content, data] of Object.entries<Record<string, string>>({
  'another holder': { holder },
  'a state': { state: stateOf(theirs) },
}))
  test(`SecretPair without a state writes into an emptied mirror, but not one with ${content}`, async () => {
    const { api, pair } = await claimPair();
    api.create(mirror);
    await pair.write({}, undefined);
    api.create(mirror, data);
    await assert.rejects(pair.write({}, undefined), ReplacedError);
  });

test('SecretPair gives way to a successor that has only claimed the mirror', async () => {
  const { api, pair } = await claimPair();
  api.create(mirror, { holder, state: stateOf(ours) });
  await assert.rejects(pair.write(ours.values, ours), ReplacedError);
});

test('SecretPair gives way to another installation in the mirror only if the primary is forbidden', async () => {
  const { api, pair } = await claimPair();
  api.create(mirror, { holder, state: stateOf(theirs) });
  await pair.write(ours.values, ours);
  assert.equal(api.dataOf(mirror)['state'], stateOf(ours));
  api.forbidden.add(primary);
  api.create(mirror, { holder, state: stateOf(theirs) });
  await assert.rejects(pair.write(ours.values, ours), ReplacedError);
});

test('SecretPair drops a diverged copy that it may not store only if the primary is forbidden too', async () => {
  const slot = 'sigil-state-diverged-1';
  await (await claimPair(slot, primary)).pair.keepDiverged(theirs);
  const { pair } = await claimPair(slot);
  await assert.rejects(pair.keepDiverged(theirs), { code: 'STORAGE_UNAVAILABLE' });
});

test('SecretPair drops no diverged copy during an outage, even if the primary is forbidden', async () => {
  const { api, pair } = await claimPair(primary);
  api.onPatch = () => Promise.reject(new KubeApiError(503, 'etcd is down'));
  await assert.rejects(pair.keepDiverged(theirs), /etcd is down/);
});

test('chooseCopy prefers the first installation until its last CA expires', () => {
  const first = copyOf('first', [1, 1_000]);
  assert.equal(chooseCopy([first, theirs], 999).chosen, first);
  assert.equal(chooseCopy([first, theirs], 1_000).chosen, theirs);
});

test('findCopy counts a changed state as a continuation unless its revision is below that of the lineage', () => {
  const lineage = packLineage(ours, ours.values.state, 5);
  const changedAt = (revision: number) => {
    const source = pack({ folder: '', revision });
    return findCopy('changed', { ...theirs.values, lineage, source }) ?? assert.fail();
  };
  assert.equal(isNewer(changedAt(5), ours), true);
  assert.equal(isNewer(changedAt(4), ours), false);
});

test('packLineage keeps the last 100 of 101 writers', () => {
  const writers = Array.from({ length: 101 }, (_, at) => [`writer-${at}`, 1] as const);
  const lineage = packLineage({ writers }, ours.values.state, 0);
  assert.deepEqual(findCopy('ours', { ...ours.values, lineage })?.writers, writers.slice(1));
});
