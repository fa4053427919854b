import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../common/log/logger.ts';
import { Directory } from '../destinations/directory.ts';
import { scopeKey, Table } from '../destinations/table.ts';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import { deltaListeners } from '../../common/rpc/services/envoy-mesh.ts';
import { envoy as extracted } from '../../proto/gen/envoy-mesh.js';
import { envoy } from '../../proto/gen/envoy-sds.js';
import { withCliFixture } from '../../testkit/cli-fixture.ts';
import { aNode } from '../../testkit/envoy/envoy-client.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { readAccessLog } from './access-log.ts';
import { listenerOf } from './legacy/listener.ts';
import { createSidecarServices } from './service.ts';

const { DeltaDiscoveryRequest, DeltaDiscoveryResponse } = envoy.service.discovery.v3;
const [own, foreign] = [
  rowOf('10.96.0.1', 80, ['orders']),
  rowOf('10.96.0.2', 80, ['pay'], 'bank'),
];

/** Opens a stream; each call of the result reads one response, with `-` before a removed name. */
type Open = (
  minor: number | undefined,
  held?: Record<string, string>,
) => Promise<() => Promise<string[]>>;

function withAgent(use: (table: Table, open: Open) => Promise<void>): Promise<void> {
  const table = new Table();
  const methods = createSidecarServices({
    trustDomain: 'example.test',
    table,
    podOf: async () => ({ key: 'shop/web', labels: () => ({}), watch: () => () => undefined }),
    tableAgeMs: () => 0,
    onStateChange: () => undefined,
    connections: new Set(),
    clock: new FakeClock(),
    log: silentLogger,
  });
  return withCliFixture([], methods, async ({ socketPath }) => {
    const channel = dialUnix(socketPath);
    await use(table, async (minor, held = {}) => {
      const stream = channel.open(deltaListeners);
      const node = aNode(minor === undefined ? undefined : { major: 1, minor });
      await stream.send(
        DeltaDiscoveryRequest.encode({ node, initial_resource_versions: held }).finish(),
      );
      const messages = stream.messages[Symbol.asyncIterator]();
      return async () => {
        const bytes = (await messages.next()).value as Uint8Array;
        const { resources, removed_resources: removed } = DeltaDiscoveryResponse.decode(bytes);
        assert.ok(resources.length > 1 || bytes.length < 1_000);
        return [...resources.map(({ name }) => name), ...removed.map((name) => `-${name}`)];
      };
    }).finally(() => channel.close());
  });
}

test('legacy LDS sends the whole table first, then one listener of under 1 kB per change', () =>
  withAgent(async (table, open) => {
    const next = await open(40);
    table.change([own, foreign]);
    assert.deepEqual(await next(), [own.key, foreign.key]);
    table.change([structuredClone(foreign), rowOf('10.96.0.1', 80, ['next', 'orders'])]);
    assert.deepEqual(await next(), [own.key]);
    table.change([{ key: own.key }]);
    assert.deepEqual(await next(), [`-${own.key}`]);
  }));

test("legacy LDS responds for an empty table, so that a cluster's first sidecar starts", () =>
  withAgent(async (table, open) => {
    table.change([]);
    assert.deepEqual(await (await open(40))(), []);
  }));

test('legacy LDS sends a reconnecting Envoy only the difference, and closes its older stream', () =>
  withAgent(async (table, open) => {
    table.change([own, foreign]);
    const older = await open(40);
    await older();
    const next = await open(41, {
      [own.key]: listenerOf(own.destination!).version,
      [foreign.key]: 'old',
      gone: 'old',
    });
    assert.deepEqual(await next(), [foreign.key, '-gone']);
    await assert.rejects(older, /a newer stream/);
  }));

test("legacy LDS applies adding and removing a namespace's scope", () =>
  withAgent(async (table, open) => {
    const limit = { key: scopeKey('shop'), scope: { namespaces: ['shop'] } };
    table.change([own, foreign, limit]);
    const next = await open(40);
    assert.deepEqual(await next(), [own.key]);
    table.change([{ key: limit.key }]);
    assert.deepEqual(await next(), [foreign.key]);
    table.change([limit]);
    assert.deepEqual(await next(), [`-${foreign.key}`]);
  }));

test('LDS rejects an Envoy older than 1.40 or of unknown version, with the reason', () =>
  withAgent(async (table, open) => {
    table.change([own]);
    for (const minor of [39, undefined])
      await assert.rejects(await open(minor), /before 1.40 it would accept every peer/);
  }));

test('listenerOf keeps its encoding across versions, so that an upgrade drains no connection', () => {
  assert.equal(listenerOf(own.destination!).version, 'mWnOHZepTGjK');
});

test('readAccessLog drops the public address of a plaintext client, and counts a long connection once', () => {
  const { AccessLogCommon } = extracted.extract;
  const read = (address: string, type: number) => {
    const bytes = AccessLogCommon.encode({
      downstream_remote_address: { socket_address: { address } },
      access_log_type: type,
    }).finish();
    const total = readAccessLog('in', AccessLogCommon.decode(bytes), 'shop/web', 0)!;
    return [total.address, total.count];
  };
  assert.deepEqual(
    [read('203.0.113.9', 1), read('2001:db8::1', 1), read('no address', 1), read('10.0.0.1', 2)],
    [
      ['', 1],
      ['', 1],
      ['', 1],
      ['10.0.0.1', 0],
    ],
  );
});

test('readAccessLog keeps the public address of a plaintext client in a network of pods', () => {
  const table = new Table();
  table.change([podRowOf('2600:1f14:a:b:1::5', 'orders')]);
  const directory = new Directory(table, () => undefined);
  const { AccessLogCommon } = extracted.extract;
  const read = (address: string) => {
    const entry = { downstream_remote_address: { socket_address: { address } } };
    const decoded = AccessLogCommon.decode(AccessLogCommon.encode(entry).finish());
    return readAccessLog('in', decoded, 'shop/web', 0, (one) => directory.isInPodNetwork(one))
      ?.address;
  };
  assert.deepEqual(['2600:1f14:a:b:2::9', '2600:1f14:a:c::9'].map(read), [
    '2600:1f14:a:b:2::9',
    '',
  ]);
});
