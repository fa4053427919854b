// Reproduces problems that SPIRE users have reported, against our server over the network.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test, type TestContext } from 'node:test';
import type { Init } from '../common/rpc/contract.ts';
import type { RpcChannel } from '../common/rpc/client/rpc-channel.ts';
import { agentService } from '../common/rpc/services/agent.ts';
import { entryService } from '../common/rpc/services/entry.ts';
import { svidService } from '../common/rpc/services/svid.ts';
import { parseCertificate } from '../common/x509/certificate.ts';
import { createCsr } from '../common/x509/csr.ts';
import { generateKeyPair } from '../common/x509/keys.ts';
import { spire } from '../proto/gen/spire-api.js';
import type { Datastore } from './datastore/datastore.ts';
import { untilTrue } from '../integration/harness/poll.ts';
import { seededRandom } from '../testkit/random.ts';
import { entryOf } from '../testkit/database/registration.ts';
import {
  attestWithToken,
  startTestServer,
  type TestServer,
} from '../testkit/server/running-server.ts';

const trust_domain = 'zeta.test';
const parent_id = { trust_domain, path: '/node' };
const timeout = { timeoutMs: 60_000 };
const code = { ok: 0, invalidArgument: 3, notFound: 5, alreadyExists: 6 };
type EntryInit = Init<spire.api.types.Entry>;

// The agent also gets its own alias entry, hence 20,001.
test('an agent syncs 20,000 entries, and a later sync without changes is under 1 MB', async (t) => {
  const { server, agent } = await setUp(t);
  const numbers = Array.from({ length: 20_000 }, (_, at) => at);
  const selectors = ['a', 'b', 'c', 'd'].map((value) => ({ type: 'k8s', value: `label:${value}` }));
  for (let at = 0; at < numbers.length; at += 1000) {
    const entries = numbers
      .slice(at, at + 1000)
      .map((number) => entryFor(`e${number}`, { selectors }));
    const results = await create(server, entries);
    assert.ok(results.every(({ status }) => status?.code === code.ok));
  }
  const first = await sync(agent, (known) => known);
  assert.equal(first.entries.length, 20_001);
  assert.ok(first.largestPage <= 500);
  const later = await sync(agent, () => []);
  assert.equal(later.revisions.length, 20_001);
  assert.ok(later.bytes < 1_000_000, `${later.bytes} bytes`);
});

test("the server pages large entries to stay under the client's receive limit", async (t) => {
  const { server, agent } = await setUp(t);
  const selectors = Array.from({ length: 12 }, (_, at) => ({
    type: 'k8s',
    value: `label:${at}:${'v'.repeat(4000)}`,
  }));
  for (let at = 0; at < 120; at += 40) {
    const entries = Array.from({ length: 40 }, (_, more) =>
      entryFor(`e${at + more}`, { selectors }),
    );
    await create(server, entries);
  }
  const synced = await sync(agent, (known) => known);
  assert.equal(synced.entries.length, 121);
  assert.ok(synced.largestPage < 120);
  const listed: string[] = [];
  for (let page_token = ''; ;) {
    const request = { page_size: 500, page_token };
    const page = await server.admin.unary(entryService.ListEntries, request, timeout);
    if (page.next_page_token === '') break;
    listed.push(...page.entries.map(({ id }) => id));
    page_token = page.next_page_token;
  }
  assert.equal(listed.filter((id) => /^e\d{1,3}$/.test(id)).length, 120);
});

test('five agents converge on the store after random writes by ten clients, even with a lost notification', async (t) => {
  const silenced: { since: number | undefined } = { since: undefined };
  const { server, agent, store } = await setUp(t, silenced);
  const agents = [agent];
  while (agents.length < 5) agents.push(await attested(server));
  const writers = Array.from({ length: 10 }, (_, number) => writeAtRandom(server, number));
  const syncing = { stopped: false };
  const syncs = agents.map(async (each) => {
    while (!syncing.stopped) await sync(each, (known) => known);
  });
  await Promise.all(writers);
  syncing.stopped = true;
  await Promise.all(syncs);
  for (const each of agents) await assertEqualToStore(each, store());
  // The next poll of the change log makes up for a lost notification.
  silenced.since = 1;
  await store().entries.create([storedEntry('unannounced')], 1);
  silenced.since = undefined;
  await untilTrue('the agent has the entry', async () =>
    (await idsOf(agent)).includes('unannounced'),
  );
  await assertEqualToStore(agent, store());
});

test('BatchCreateEntry round-trips selector values that contain colons, and rejects malformed selectors', async (t) => {
  const { server } = await setUp(t);
  const values = [
    'pod-image:reg:5000/a@sha256:0a',
    'pod-label:app.kubernetes.io/name:web',
    'x: y ',
  ];
  const selectors = values.map((value) => ({ type: 'k8s', value }));
  const [created] = await create(server, [entryFor('web', { selectors })]);
  const sent = (created?.entry?.selectors ?? []).map(({ type, value }) => ({ type, value }));
  assert.deepEqual(new Set(sent.map(({ value }) => value)), new Set(values));
  const [again] = await create(server, [entryFor('again', { spiffe_id: webId, selectors: sent })]);
  assert.equal(again?.status?.code, code.alreadyExists);
  for (const selector of [
    { type: '', value: 'v' },
    { type: 't', value: '' },
    { type: 'a:b', value: 'v' },
  ]) {
    const [result] = await create(server, [entryFor('bad', { selectors: [selector] })]);
    assert.equal(result?.status?.code, code.invalidArgument);
  }
});

test('BatchCreateEntry returns a status per item, and the stored entry for a duplicate', async (t) => {
  const { server } = await setUp(t);
  const [a, b] = [
    { type: 'unix', value: 'uid:1' },
    { type: 'unix', value: 'uid:2' },
  ];
  const bad = entryFor('bad', { spiffe_id: { trust_domain, path: '/spire/server' } });
  const results = await create(server, [
    entryFor('one', { selectors: [a, b] }),
    bad,
    entryFor('other', { spiffe_id: { trust_domain, path: '/one' }, selectors: [b, a, b] }),
    entryFor('two'),
  ]);
  assert.deepEqual(
    results.map(({ status, entry }) => [status?.code, entry?.id]),
    [
      [code.ok, 'one'],
      [code.invalidArgument, undefined],
      [code.alreadyExists, 'one'],
      [code.ok, 'two'],
    ],
  );
});

test('BatchCreateEntry drops a repeated selector or DNS name, and returns ALREADY_EXISTS only for a stored entry', async (t) => {
  const { server } = await setUp(t);
  const selector = { type: 'unix', value: 'uid:1' };
  const entry = entryFor('a', { selectors: [selector, selector], dns_names: ['b.test', 'b.test'] });
  const [first] = await create(server, [entry]);
  assert.deepEqual(
    [first?.status?.code, first?.entry?.selectors.length, first?.entry?.dns_names],
    [0, 1, ['b.test']],
  );
  const [second] = await create(server, [entry]);
  assert.deepEqual(
    [second?.status?.code, second?.entry?.id],
    [code.alreadyExists, first?.entry?.id],
  );
});

test('100 SVIDs signed concurrently with masked list calls all have every DNS name', async (t) => {
  const { server, agent } = await setUp(t);
  const dns_names = ['*.a.test', 'b.test', 'xn--bcher-kva.test'];
  await create(server, [entryFor('web', { dns_names })]);
  const csr = createCsr(await generateKeyPair('ec-p256'));
  const masks = [{ dns_names: false }, { dns_names: true, selectors: true }, { hint: true }, null];
  await Promise.all(
    Array.from({ length: 100 }, async (_, at) => {
      const output_mask = masks[at % masks.length] ?? null;
      await server.admin.unary(entryService.ListEntries, { output_mask }, timeout);
      const [result] = await sign(agent, 'web', csr);
      const leaf = parseCertificate(Uint8Array.from(result?.svid?.cert_chain[0] ?? []));
      assert.deepEqual(leaf.dnsNames, dns_names);
    }),
  );
});

test("BatchNewX509SVID signs only the agent's own entries, and takes only the key from a CSR", async (t) => {
  const { server, agent } = await setUp(t);
  await create(server, [
    entryFor('mine'),
    entryFor('theirs', { parent_id: { trust_domain, path: '/spire/agent/x509pop/b' } }),
    entryFor('boss', {
      parent_id: { trust_domain, path: '/other' },
      admin: true,
      downstream: true,
    }),
  ]);
  const keyPair = await generateKeyPair('ec-p256');
  const csr = createCsr(keyPair);
  for (const id of ['theirs', 'boss', 'nowhere']) {
    const [result] = await sign(agent, id, csr);
    assert.equal(result?.status?.code, code.notFound, id);
  }
  const lying = createCsr({
    ...keyPair,
    uri: 'spiffe://zeta.test/boss',
    dnsNames: ['boss.test'],
  });
  const [overridden] = await sign(agent, 'mine', lying);
  const leaf = parseCertificate(Uint8Array.from(overridden?.svid?.cert_chain[0] ?? []));
  assert.equal(overridden?.svid?.id?.path, '/mine');
  assert.deepEqual(leaf.dnsNames, []);
  const forged = Uint8Array.from(csr);
  forged[forged.length - 1] = (forged[forged.length - 1] ?? 0) ^ 1;
  const short = shortRsaRequest();
  for (const [what, bad] of [
    ['a bad signature', forged],
    ['an RSA key of 512 bits', short],
    ['rubbish', Buffer.from('rubbish')],
  ] as const) {
    const [result] = await sign(agent, 'mine', bad);
    assert.equal(result?.status?.code, code.invalidArgument, what);
  }
});

const webId = { trust_domain, path: '/web' };

function entryFor(name: string, more: EntryInit = {}): EntryInit {
  return {
    id: name,
    spiffe_id: { trust_domain, path: `/${name}` },
    parent_id,
    selectors: [{ type: 'unix', value: `user:${name}` }],
    ...more,
  };
}

function storedEntry(id: string) {
  return entryOf(id, { parentId: 'spiffe://zeta.test/node' });
}

/**
 * Starts a server and an agent. While `silenced.since` is set, change notifications are dropped.
 */
async function setUp(
  t: TestContext,
  silenced: { since: number | undefined } = { since: undefined },
) {
  const opened: Datastore[] = [];
  const server = await startTestServer(t, {
    server: 'experimental { cache_reload_interval = "500ms" }',
    wrapStore(store) {
      opened.push(store);
      const { changes } = store;
      const silenceable = {
        revision: () => changes.revision(),
        since: (revision: number, limit: number) => changes.since(revision, limit),
        prune: (beforeMs: number) => changes.prune(beforeMs),
        subscribe: (listener: () => void) =>
          changes.subscribe(() => {
            if (silenced.since === undefined) listener();
          }),
      };
      return { ...store, changes: silenceable, close: () => store.close() };
    },
  });
  const agent = await attested(server);
  const store = () => {
    const [first] = opened;
    assert.ok(first !== undefined);
    return first;
  };
  return { server, agent, store };
}

/** Attests an agent for the node that is the parent of all test entries. */
async function attested(server: TestServer): Promise<RpcChannel> {
  const request = { ttl: 600, agent_id: parent_id };
  const { value } = await server.admin.unary(agentService.CreateJoinToken, request, timeout);
  return server.dial(await attestWithToken(server, value));
}

async function create({ admin }: TestServer, entries: EntryInit[]) {
  return (await admin.unary(entryService.BatchCreateEntry, { entries }, timeout)).results;
}

async function sign(agent: RpcChannel, entry_id: string, csr: Uint8Array) {
  const request = { params: [{ entry_id, csr }] };
  return (await agent.unary(svidService.BatchNewX509SVID, request, timeout)).results;
}

/** Runs SPIRE's delta protocol. `wanted` picks which of the listed IDs to request. */
async function sync(agent: RpcChannel, wanted: (ids: readonly string[]) => readonly string[]) {
  const stream = agent.open(entryService.SyncAuthorizedEntries, timeout);
  const pages = stream.messages[Symbol.asyncIterator]();
  const none: string[] = [];
  const seen = {
    revisions: [...none],
    entries: [...none],
    hints: [...none],
    bytes: 0,
    largestPage: 0,
  };
  const read = async () => {
    for (;;) {
      const { value, done } = await pages.next();
      if (done === true) return;
      seen.bytes +=
        spire.api.server.entry.v1.SyncAuthorizedEntriesResponse.encode(value).finish().length;
      seen.revisions.push(...value.entry_revisions.map(({ id }) => id));
      seen.entries.push(...value.entries.map(({ id }) => id));
      seen.hints.push(...value.entries.map(({ id, hint }) => `${id} ${hint}`));
      seen.largestPage = Math.max(seen.largestPage, value.entries.length);
      if (!value.more) return;
    }
  };
  await stream.send({});
  await read();
  const ids = wanted(seen.revisions);
  for (let at = 0; at < ids.length; at += 500) {
    await stream.send({ ids: ids.slice(at, at + 500) });
    await read();
  }
  stream.end();
  return seen;
}

async function idsOf(agent: RpcChannel): Promise<string[]> {
  return (await sync(agent, (known) => known)).entries.sort();
}

/**
 * Asserts that the agent has the node's stored entries with their latest hints, ignoring its alias.
 */
async function assertEqualToStore(agent: RpcChannel, store: Datastore): Promise<void> {
  const stored: string[] = [];
  for (let token = ''; ;) {
    const page = await store.entries.list({}, { size: 500, token });
    if (page.items.length === 0) break;
    const ofNode = page.items.filter(({ parentId }) => parentId === 'spiffe://zeta.test/node');
    stored.push(...ofNode.map(({ id, hint }) => `${id} ${hint}`));
    token = page.nextToken;
  }
  const { hints } = await sync(agent, (known) => known);
  assert.deepEqual(hints.filter((one) => !isAlias(one)).sort(), stored.sort());
}

/** Tests use short entry IDs, whereas aliases have UUIDs. */
function isAlias(idAndHint: string): boolean {
  return /^[0-9a-f]{8}-/.test(idAndHint);
}

async function writeAtRandom({ admin }: TestServer, writer: number): Promise<void> {
  const below = seededRandom(writer);
  for (let round = 0; round < 60; round++) {
    const ids = Array.from({ length: 1 + below(4) }, () => `w${writer}-${below(20)}`);
    const entries = ids.map((id) => entryFor(id, { hint: String(round) }));
    const kinds = [
      () => admin.unary(entryService.BatchCreateEntry, { entries }, timeout),
      // A rejected item must not affect the others.
      () =>
        admin.unary(
          entryService.BatchCreateEntry,
          { entries: [entryFor('bad', { selectors: [] }), ...entries] },
          timeout,
        ),
      () => admin.unary(entryService.BatchUpdateEntry, { entries }, timeout),
      () => admin.unary(entryService.BatchDeleteEntry, { ids }, timeout),
    ];
    await kinds[below(kinds.length)]?.();
  }
}

function shortRsaRequest(): Uint8Array {
  const args = ['req', '-new', '-newkey', 'rsa:512', '-nodes', '-keyout', '/dev/null'];
  return execFileSync('openssl', [...args, '-subj', '/O=x', '-outform', 'DER'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
}
