import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { envoy as extracted } from '../../proto/gen/envoy-mesh.js';
import { envoy } from '../../proto/gen/envoy-sds.js';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import {
  blockedKey,
  destinationKey,
  podKey,
  scopeKey,
  Table,
  type Row,
} from '../destinations/table.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { maxResources, serveDelta, type DeltaSource, type DeltaStream } from './delta-stream.ts';
import { maxSurplusClusters } from './fetched-destinations.ts';
import { lingerMs, minGenerationMs, type OutboundSession } from './outbound-session.ts';
import { clusterKinds, Sessions } from './session.ts';
import { parseClusterVersion, parseDestinationsVersion } from './versions.ts';

const own = { identity: 'default', trustDomain: 'example.test', fetchTimeout: '0s' } as const;
const addressAt = (at: number) => `10.128.${at >> 8}.${at & 255}`;
const range = (length: number) => Array.from({ length }, (_, at) => at);
const block = (...names: string[]) => ({
  key: blockedKey,
  blocked_ids: names.map((name) => idOf(name)),
});

/** Starts an agent, to which a sidecar connects that holds these fetched clusters. */
function connect(
  t: TestContext,
  table = new Table(),
  clusters = new Map<string, string>(),
  ageMs = 0,
) {
  const [clock, age] = [new FakeClock(), { ms: ageMs }];
  const sessions = new Sessions({ table, clock, tableAgeMs: () => age.ms, onStateChange() {} });
  const ending = new AbortController();
  t.after(() => ending.abort());
  const requestOf = (names: Iterable<string>, held = new Map<string, string>()) =>
    new extracted.extract.DeltaDiscoveryRequest({
      resource_names_subscribe: [...names],
      initial_resource_versions: [...held].map(([key, value]) => ({ key, value })),
    });
  const open = (
    kind: string,
    create: (from: OutboundSession) => DeltaSource,
    held = new Map<string, string>(),
  ) => {
    let source!: DeltaSource;
    const send = ({ parts }: { parts: Uint8Array[] }) => {
      const response = envoy.service.discovery.v3.DeltaDiscoveryResponse.decode(
        Buffer.concat(parts),
      );
      for (const { name, version } of response.resources) held.set(name, version);
      for (const name of response.removed_resources) assert.ok(held.delete(name));
    };
    sessions
      .withStream('shop/web', kind, ending, ({ outbound }, alarm) => {
        source = create(outbound);
        const first = requestOf(held.keys(), held);
        source.onRequest?.(first);
        const desired: DeltaSource['desired'] = (versions) =>
          table.version === '' ? undefined : source.desired(versions);
        return serveDelta(
          { send } as unknown as DeltaStream,
          first,
          { ...source, desired },
          alarm,
          ending.signal,
        );
      })
      .catch((error: unknown) => assert.equal(error, ending.signal.reason));
    return { source, held };
  };
  const { destinations } = sidecar.filters;
  const fetched = open(clusterKinds.fetched, (from) => from.fetchedClusters(own), clusters);
  open(clusterKinds.prefetched, (from) => from.prefetchedClusters(own));
  const filter = open(destinations, (from) => from.destinationsFilter());
  return {
    ...{ table, clock, age, sessions, clusters },
    stop: () => ending.abort(),
    filter: () => parseDestinationsVersion(filter.held.get(destinations)),
    blocked: () => sessions.find('shop/web')!.outbound.findBlocked(),
    async fetch(...names: string[]) {
      fetched.source.onRequest!(requestOf(names));
      await nextTurn();
    },
    async change(...rows: Row[]) {
      table.change(rows);
      await nextTurn();
    },
  };
}

test('a replaced pod takes as many lookups among 1,000 fetched destinations as among 100', async (t) => {
  const lookupsAt = async (size: number) => {
    const agent = connect(t);
    await agent.change(
      block('other'),
      ...range(size).map((at) => podRowOf(addressAt(at), 'orders')),
    );
    await agent.fetch(...range(size).map((at) => `${addressAt(at)}:80/0`));
    const { mock } = t.mock.method(agent.sessions.directory, 'findPeers');
    await agent.change({ key: podKey(addressAt(0)) }, podRowOf(addressAt(size), 'orders'));
    await agent.fetch(`${addressAt(size)}:80/0`);
    assert.equal(agent.clusters.size, size + 1);
    assert.equal(agent.clusters.get(`${addressAt(0)}:80/0`), 'plaintext');
    return mock.callCount();
  };
  assert.equal(await lookupsAt(1_000), await lookupsAt(100));
});

test('after each random change, a sidecar holds what a new agent would send it', async (t) => {
  let seed = 1;
  const pick = <T>(...choices: T[]) =>
    choices[(seed = (seed * 48_271) % (2 ** 31 - 1)) % choices.length]!;
  for (let run = 0; run < 15; run++) {
    const agent = connect(t);
    await agent.change();
    for (let step = 0; step < 25; step++) {
      const [address, port, account] = [addressAt(pick(1, 2, 3)), pick(80, 81), pick('a', 'b')];
      const namespace = pick('shop', 'shop', 'bank');
      const row = pick<Row>(
        podRowOf(address, account, pick('', '81'), namespace),
        rowOf(address, port, [account], namespace),
        { key: pick(podKey(address), destinationKey(address, port)) },
        pick(block(), block(account), block(account)),
        { key: scopeKey('shop'), scope: { namespaces: ['shop', namespace] } },
      );
      await (pick(true, true, false) ? agent.change(row) : agent.fetch(`${address}:${port}/0`));
      await agent.clock.advance(lingerMs);
      const fresh = connect(t, agent.table);
      await fresh.fetch(...agent.clusters.keys());
      assert.deepEqual(
        [agent.clusters, agent.filter(), agent.blocked()],
        [fresh.clusters, fresh.filter(), fresh.blocked()],
      );
      fresh.stop();
    }
  }
});

test('a block finds the address of a freed cluster, although the sidecar reconnected before the table came', async (t) => {
  const agent = connect(t);
  await agent.fetch('10.0.0.1:80/0', '10.0.0.2:80/5');
  await agent.change(podRowOf('10.0.0.1', 'orders'), podRowOf('10.0.0.2', 'orders-2'));
  await agent.change(block('orders'));
  assert.deepEqual([...agent.clusters.keys()], ['10.0.0.2:80/5']);
  assert.deepEqual([...agent.blocked()], [['10.0.0.1', [idOf('orders')]]]);
});

test('a restarted agent lifts a block of a sidecar only once its table is current', async (t) => {
  const first = connect(t);
  await first.change(podRowOf('10.0.0.1', 'orders'), block('orders'));
  await first.fetch('10.0.0.1:80/0');
  first.stop();
  const agent = connect(t, new Table(), first.clusters, 1);
  const blockedIds = () => parseClusterVersion(agent.clusters.get('10.0.0.1:80/0')!).blockedIds;
  await agent.change(podRowOf('10.0.0.1', 'orders'));
  await agent.clock.advance(5_000);
  assert.deepEqual(blockedIds(), [idOf('orders')]);
  agent.age.ms = 0;
  await agent.clock.advance(1_000);
  assert.deepEqual(blockedIds(), []);
});

test('a restarted agent removes the clusters of old generations that a sidecar holds', async (t) => {
  const agent = connect(
    t,
    new Table(),
    new Map(range(3).map((at) => [`10.0.0.1:80/${at}`, 'plaintext'])),
  );
  await agent.change();
  assert.deepEqual([...agent.clusters.keys()], ['10.0.0.1:80/1', '10.0.0.1:80/2']);
  await agent.clock.advance(lingerMs);
  assert.deepEqual([...agent.clusters.keys()], ['10.0.0.1:80/2']);
});

test('a new generation starts exactly when enough of the fetched pods are gone', async (t) => {
  const agent = connect(t);
  const addresses = range(2 * maxSurplusClusters).map(addressAt);
  await agent.change(...addresses.map((address) => podRowOf(address, 'orders')));
  await agent.fetch(...addresses.map((address) => `${address}:80/0`));
  await agent.clock.advance(minGenerationMs);
  await agent.change(
    ...addresses.slice(1, maxSurplusClusters).map((address) => ({ key: podKey(address) })),
  );
  assert.equal(agent.filter().generation, 0);
  await agent.change({ key: podKey(addressAt(0)) });
  assert.deepEqual([agent.filter().generation, agent.clusters.size], [1, addresses.length]);
  await agent.clock.advance(lingerMs);
  assert.deepEqual([agent.filter().calledPrefixes, agent.clusters.size], [['10.128.0.'], 0]);
});

test('a strict sidecar gets no cluster for an unknown address until the table is current', async (t) => {
  const agent = connect(t, new Table(), new Map(), 1);
  await agent.change(podRowOf('10.0.0.1', 'orders'));
  await agent.fetch('10.0.0.1:80/0', '10.0.0.2:80/0');
  await agent.clock.advance(1_000);
  assert.deepEqual([...agent.clusters.keys()], ['10.0.0.1:80/0']);
  agent.age.ms = 0;
  await agent.clock.advance(1_000);
  assert.equal(agent.clusters.get('10.0.0.2:80/0'), 'plaintext');
});

test('a sidecar that holds the most destinations is reported as refused', async (t) => {
  const agent = connect(t);
  await agent.fetch(...range(maxResources - 1).map((at) => `${addressAt(at)}:80/0`));
  assert.equal(agent.sessions.states()[0]?.refusal, undefined);
  await agent.fetch('10.0.0.1:80/0');
  assert.match(agent.sessions.states()[0]?.refusal ?? '', /at most 30000 destinations/);
});

test('the clusters of the previous generation do not crowd out one of the current', async (t) => {
  const agent = connect(t);
  await agent.fetch(...range(maxResources).map((at) => `${addressAt(at)}:80/0`), '10.0.0.1:80/1');
  await agent.fetch('10.0.0.2:80/1');
  await agent.change();
  assert.deepEqual([...agent.clusters.keys()], ['10.0.0.1:80/1', '10.0.0.2:80/1']);
});
