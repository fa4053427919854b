import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { RecordedLog, RecordedMetrics } from '../../testkit/envoy/envoy-service.ts';
import { aBundle, anEmptyBundle } from '../../testkit/envoy/envoy-views.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { HorizonWatch } from './horizon-watch.ts';
import { outageHorizons, type OutageHorizon } from './outage-horizon.ts';

const used = (path: string, notAfterMs: number) => ({
  entryId: path,
  spiffeId: parseSpiffeId(`spiffe://domain.test/${path}`),
  notAfterMs,
});
/** Returns the expiry of a test authority, which is encoded in its name. */
const endOf = (der: Uint8Array) => Number(Buffer.from(der).toString().split(' ')[1]);

test('outageHorizons returns the earliest expiry in use and the latest authority expiry', () => {
  const horizons = outageHorizons(
    {
      own: aBundle('domain.test', '100', '900'),
      federated: [aBundle('zeta.test', '50'), aBundle('domain.test', '1'), anEmptyBundle('b.test')],
      used: [used('a', 30), used('b', 20), used('c', 40)],
    },
    endOf,
  );
  assert.deepEqual(
    horizons.map((one) => [
      one.trustDomain,
      one.firstLost?.entryId,
      one.trustLostAtMs,
      one.identities,
    ]),
    [
      ['domain.test', 'b', 900, 3],
      ['b.test', undefined, undefined, 0],
      ['zeta.test', undefined, 50, 0],
    ],
  );
});

test('outageHorizons is empty before the first bundle', () => {
  assert.deepEqual(outageHorizons({ own: undefined, federated: [], used: [] }, endOf), []);
});

function setUp() {
  const clock = new FakeClock();
  const log = new RecordedLog();
  const metrics = new RecordedMetrics();
  const world = { horizons: [] as readonly OutageHorizon[] };
  const horizons = () => world.horizons;
  const watch = new HorizonWatch({ horizons, clock, log, metrics });
  const facts = (...federated: string[]) => {
    world.horizons = outageHorizons(
      {
        own: aBundle('domain.test', '900000'),
        federated: federated.map((name) => aBundle(name, '500000')),
        used: [used('a', 30_000)],
      },
      endOf,
    );
  };
  return { clock, facts, log, metrics, watch };
}

test('HorizonWatch exports timestamps, and +Inf for a removed trust domain', () => {
  const { facts, metrics, watch } = setUp();
  facts('zeta.test');
  watch.update();
  assert.equal(metrics.value('outage_identity_horizon_timestamp_seconds domain.test'), 30);
  assert.equal(metrics.value('outage_trust_horizon_timestamp_seconds domain.test'), 900);
  assert.equal(metrics.value('outage_trust_horizon_timestamp_seconds zeta.test'), 500);
  facts();
  watch.update();
  assert.equal(metrics.value('outage_trust_horizon_timestamp_seconds zeta.test'), Infinity);
});

test('HorizonWatch warns every ten minutes during an outage and logs the recovery', async () => {
  const { clock, facts, log, watch } = setUp();
  facts();
  watch.synced();
  assert.equal(log.lines.length, 0);
  watch.failed();
  watch.failed();
  await clock.advance(599_000);
  watch.failed();
  assert.equal(log.lines.length, 1);
  assert.match(
    log.lines[0] ?? '',
    /"expires_at":"1970-01-01T00:00:30.000Z".*"spiffe_id":"spiffe:\/\/domain.test\/a"/,
  );
  await clock.advance(1_000.25);
  watch.failed();
  watch.synced();
  watch.synced();
  assert.deepEqual(
    log.lines.map((line) => (JSON.parse(line) as { message: string }).message),
    [
      'Server unreachable; workload SVIDs will start to expire at expires_at',
      'Server unreachable; workload SVIDs will start to expire at expires_at',
      'Server is reachable again',
    ],
  );
  assert.match(log.lines.at(-1) ?? '', /"duration_ms":600000[,}]/);
});

test('HorizonWatch updates its gauges until the agent stops', async () => {
  const { clock, facts, metrics, watch } = setUp();
  const controller = new AbortController();
  const running = watch.run(controller.signal);
  facts();
  await clock.advance(30_000);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(metrics.value('outage_identity_horizon_timestamp_seconds domain.test'), 30);
  controller.abort();
  await running;
  assert.equal(clock.pending, 0);
});

test('HorizonWatch keeps the time of a lost identity until the server is back', async () => {
  const { clock, log, metrics } = setUp();
  const svids = [used('a', clock.now() + 30_000)];
  const own = aBundle('domain.test', '900000');
  const horizons = () => outageHorizons({ own, federated: [], used: svids }, endOf);
  const watch = new HorizonWatch({ horizons, clock, log, metrics });
  const gauge = () => metrics.value('outage_identity_horizon_timestamp_seconds domain.test');
  watch.failed();
  await clock.advance(30_000);
  svids.pop();
  watch.update();
  assert.equal(gauge(), clock.now() / 1000);
  watch.synced();
  assert.equal(gauge(), Infinity);
});
