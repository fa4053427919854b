// A sidecar's first request to a restarted agent, sent by grpc-js through the agent's real transport.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import { deltaClusters } from '../../common/rpc/services/envoy-mesh.ts';
import { envoy } from '../../proto/gen/envoy-sds.js';
import { withCliFixture } from '../../testkit/cli-fixture.ts';
import { aNode } from '../../testkit/envoy/envoy-client.ts';
import { RecordedLog } from '../../testkit/envoy/envoy-service.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { Table } from '../destinations/table.ts';
import { refusalMs } from './refusals.ts';
import { createSidecarServices } from './service.ts';
import { Sessions } from './session.ts';

const { DeltaDiscoveryRequest, DeltaDiscoveryResponse } = envoy.service.discovery.v3;
const fields = {
  identity: { stringValue: 'default' },
  trustDomain: { stringValue: 'example.test' },
  fetchTimeout: { stringValue: '0s' },
};

function anAgent() {
  const deps = {
    trustDomain: 'example.test',
    table: new Table(),
    podOf: async () => ({ key: 'shop/web', labels: () => ({}), watch: () => () => undefined }),
    tableAgeMs: () => 0,
    onStateChange: () => undefined,
    connections: new Set(),
    clock: new FakeClock(),
    log: new RecordedLog(),
  };
  deps.table.change([]);
  const sessions = new Sessions(deps);
  /** Returns the names in the first response. */
  const subscribe = async (names: readonly string[], minor = 40) => {
    const served: string[] = [];
    await withCliFixture([], createSidecarServices(deps, sessions), async ({ socketPath }) => {
      const channel = dialUnix(socketPath);
      const stream = channel.open(deltaClusters);
      const node = { ...aNode({ major: 1, minor }), metadata: { fields } };
      const request = DeltaDiscoveryRequest.encode({ node, resource_names_subscribe: names });
      // The response has the reason of a refusal.
      stream.send(request.finish()).catch(() => undefined);
      const first = await stream.messages[Symbol.asyncIterator]()
        .next()
        .finally(() => channel.close());
      served.push(
        ...DeltaDiscoveryResponse.decode(first.value as Uint8Array).resources.map(
          ({ name }) => name,
        ),
      );
    });
    return served;
  };
  return { ...deps, sessions, subscribe };
}

test('a sidecar that has fetched a million destinations gets those of its last two generations', async () => {
  const names = Array.from(
    { length: 1_000_000 },
    (_, at) => `10.${128 + (at >> 16)}.${(at >> 8) & 255}.${at & 255}:9090/${(at * 7919) % 5_000}`,
  );
  const expected = names.filter((name) => /\/499[89]$/.test(name));
  assert.deepEqual((await anAgent().subscribe(names)).sort(), expected.sort());
});

for (const [cause, names, minor, reason] of [
  [
    'names that would take too much memory',
    Array<string>(110_000).fill('x'.repeat(128)),
    40,
    /too many unread bytes/,
  ],
  ['an old Envoy', [], 39, /Envoy 1\.39/],
] as const)
  test(`the refusal of a sidecar with ${cause} is logged once, and reported while it retries`, async () => {
    const { subscribe, sessions, clock, log } = anAgent();
    for (let attempt = 0; attempt < 2; attempt++) {
      await assert.rejects(subscribe(names, minor), reason);
      await clock.advance(refusalMs - 1);
      assert.match(sessions.states()[0]?.refusal ?? '', reason);
    }
    assert.equal(log.lines.filter((line) => line.includes('Refused a sidecar')).length, 1);
    await clock.advance(1);
    assert.deepEqual(sessions.states(), []);
  });
