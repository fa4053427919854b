import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostAndPort } from '../../common/text/host-port.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../testkit/random.ts';
import { addressPrefix, coveringPrefixes } from './address-prefixes.ts';
import { Directory, maxPools, maxPrefetched } from './directory.ts';
import { podKey, scopeKey, Table } from './table.ts';

function directoryOf(...rows: Parameters<Table['change']>) {
  const table = new Table();
  const changes: boolean[] = [];
  const directory = new Directory(table, (_, concernsAll) => changes.push(concernsAll));
  table.change(...rows);
  return { table, directory, changes };
}

test('coveringPrefixes covers every address with few prefixes, and no address of another network', () => {
  const below = seededRandom(1);
  const group = () => (1 + below(0xffff)).toString(16);
  const kinds = [
    () => `10.${96 + below(16)}.${below(256)}.${below(256)}`,
    () => `fd00:10:96::${group()}`,
    () => `fd00::${group()}:${group()}`,
    () => `2001:db8:1:${group()}:${group()}:${group()}:${group()}:${group()}`,
  ];
  for (const count of [1, 64, 65, 3_000]) {
    for (const kind of kinds) {
      const addresses = Array.from({ length: count }, kind);
      const prefixes = coveringPrefixes(addresses.map(addressPrefix));
      const covers = (address: string) =>
        prefixes.some((prefix) => hostAndPort(address, 80).startsWith(prefix));
      assert.ok(prefixes.length <= 64 && addresses.every(covers), String(prefixes));
      assert.deepEqual(
        ['10.9.6.1', '110.96.0.1', '2001:db8:11::1', 'fd00:10:9::1'].filter(covers),
        [],
      );
    }
  }
});

test("Directory.planFor prefetches all Services in a small cluster, and only the sidecar's namespace in a large one", () => {
  const foreign = Array.from({ length: maxPrefetched }, (_, at) =>
    rowOf(`10.96.1.${at}`, 80, ['pay'], 'bank'),
  );
  const { table, directory } = directoryOf(foreign);
  assert.deepEqual(
    [directory.planFor('shop').prefetched.length, directory.planFor('shop').onDemand],
    [maxPrefetched, []],
  );
  table.change([rowOf('fd00::1', 80, ['orders'])]);
  assert.deepEqual(directory.planFor('shop'), {
    prefetched: ['[fd00::1]:80'],
    onDemand: ['10.96.1.'],
    pooled: [],
  });
  table.change([{ key: scopeKey('shop'), scope: { namespaces: ['shop'] } }]);
  assert.deepEqual(directory.planFor('shop'), {
    prefetched: ['[fd00::1]:80'],
    onDemand: [],
    pooled: [],
  });
});

test('Directory.planFor prefetches a Service with very many SPIFFE IDs only for its own namespace', () => {
  const accounts = Array.from({ length: 65 }, (_, at) => `account-${at}`);
  const { directory } = directoryOf([rowOf('10.96.1.1', 80, accounts, 'bank')]);
  assert.deepEqual(directory.planFor('bank').prefetched, ['10.96.1.1:80']);
  assert.deepEqual(directory.planFor('shop'), {
    prefetched: [],
    onDemand: ['10.96.1.1:'],
    pooled: [],
  });
});

test("Directory.findPeers uses mTLS for a pod address in the caller's scope, except on its plaintext ports", () => {
  const { directory } = directoryOf([
    podRowOf('10.0.0.1', 'db', '25,90-99'),
    { key: scopeKey('front'), scope: { namespaces: ['front'] } },
  ]);
  assert.deepEqual(
    [80, 25, 95].map((port) => directory.findPeers('bank', '10.0.0.1', port)),
    [[idOf('db')], undefined, undefined],
  );
  assert.equal(directory.findPeers('front', '10.0.0.1', 80), undefined);
});

test('Directory notifies all sidecars of a pod only when it is the first or last in its network', () => {
  const { table, directory, changes } = directoryOf([podRowOf('10.0.0.1', 'db')]);
  table.change([podRowOf('10.0.0.2', 'db')]);
  table.change([podRowOf('fd00:1:2:3:4::5', 'db')]);
  assert.deepEqual(directory.podNetworks, ['10.0.0.', '[fd00:1:2:3:']);
  for (const address of ['10.0.0.1', '10.0.0.2']) table.change([{ key: podKey(address) }]);
  assert.deepEqual(
    [changes, directory.podNetworks],
    [[true, false, true, false, true], ['[fd00:1:2:3:']],
  );
});

test("Directory.planFor bounds the pools, and prefers those of the sidecar's own namespace", () => {
  const table = new Table();
  const pooledAt = (address: string, namespace: string) =>
    rowOf(address, 80, ['a'], namespace, { is_pooled: true });
  table.change([
    ...Array.from({ length: maxPools }, (_, at) => pooledAt(`10.96.0.${at}`, 'other')),
    pooledAt('10.96.1.1', 'shop'),
  ]);
  const { pooled } = new Directory(table, () => undefined).planFor('shop');
  assert.deepEqual([pooled.length, pooled.includes('10.96.1.1:80')], [maxPools, true]);
});

for (const size of [300, 3_000]) {
  test(`Directory computes no plan for a headless pod or a Service of another namespace, among ${size} Services`, () => {
    const { table, directory, changes } = directoryOf([
      podRowOf('10.0.0.1', 'db'),
      ...Array.from({ length: size }, (_, at) =>
        rowOf(`10.96.${at >> 7}.${at & 127}`, 80, ['a'], 'other'),
      ),
    ]);
    const plan = directory.planFor('bank');
    table.change([podRowOf('10.0.0.2', 'db'), rowOf('10.0.0.2', 80, ['db'])]);
    table.change([rowOf('10.96.0.200', 80, ['db'])]);
    assert.equal(directory.planFor('bank'), plan);
    assert.deepEqual(changes, [true, false, false]);
  });
}

test('Directory names the address of a changed Service, so that the sidecars that fetched it get the change', () => {
  const { table } = directoryOf([rowOf('10.96.0.1', 80, ['a'])]);
  const named: boolean[] = [];
  new Directory(table, (keys) => named.push(keys.includes(podKey('10.96.0.1'))));
  table.change([rowOf('10.96.0.1', 80, ['b'])]);
  table.change([{ key: '10.96.0.1_80' }]);
  assert.deepEqual(named, [true, true]);
});

test('Directory keeps a plan only while it prefetches the same as a new one and covers every Service, through random changes', () => {
  const below = seededRandom(2);
  const random = (at: number) =>
    rowOf(`10.96.${at % 90}.${Math.floor(at / 90)}`, 80, ['a'], below(2) === 0 ? 'shop' : 'bank', {
      is_pooled: below(20) === 0,
    });
  const { table, directory } = directoryOf(
    Array.from({ length: maxPrefetched }, (_, at) => random(at)),
  );
  for (let step = 0; step < 150; step++) {
    const row = random(below(400));
    table.change([below(5) < 2 ? { key: row.key } : row]);
    const rows = [...table.keys()].map((key) => table.get(key)!);
    const plan = directory.planFor('shop');
    assert.deepEqual(
      { ...directoryOf(rows).directory.planFor('shop'), onDemand: plan.onDemand },
      plan,
    );
    const prefixes = [...plan.prefetched, ...plan.onDemand];
    assert.ok(
      rows.every((one) =>
        prefixes.some((start) => `${one.destination?.address}:80`.startsWith(start)),
      ),
    );
  }
});
