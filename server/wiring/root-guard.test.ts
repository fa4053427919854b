import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { noMetrics } from '../../common/telemetry/metrics.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { bundleOf, zetaTest } from '../../testkit/database/registration.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { startTestServer } from '../../testkit/server/running-server.ts';
import type { ServerContext } from '../context.ts';
import { formatBundle } from '../publication/bundle-format.ts';
import { lastExpiryMs } from '../publication/published-root.ts';
import type { ServerCache } from './cache.ts';
import { guardPublishedRoot } from './root-guard.ts';

const pluginOf = (type: string, name: string, enabled = true) => ({
  type,
  name,
  enabled,
  data: {},
});
const diskKeys = pluginOf('KeyManager', 'disk');

/** A published root that is valid for another minute. */
async function setUp(t: TestContext) {
  const { admin } = await startTestServer(t);
  const { x509_authorities: roots } = await admin.unary(
    bundleService.GetBundle,
    {},
    { timeoutMs: 20_000 },
  );
  const published = bundleOf(zetaTest, roots[0]?.asn1);
  const clock = new FakeClock(lastExpiryMs(published.x509Authorities) - 60_000);
  const api = { get: async () => ({ data: { key: formatBundle(published, 'pem') } }) };
  const copy = { api, namespace: 'sigil', name: 'sigil-bundle', key: 'key' };
  /** Starts the guard of a server. `hasPassed` lets time pass, and says whether that may continue. */
  const guard = (config: object = {}, bundles = new Map()) => {
    const context = {
      clock,
      log: silentLogger,
      metrics: noMetrics,
      ending: t.signal,
      config: { trustDomain: zetaTest, plugins: [diskKeys], ...config },
      plugins: { findPublishedCopies: async () => [copy] },
    };
    let isDone = false;
    guardPublishedRoot(context as unknown as ServerContext, { bundles } as ServerCache).then(
      () => (isDone = true),
      () => undefined,
    );
    return { hasPassed: (afterMs = 0) => clock.advance(afterMs).then(() => isDone) };
  };
  return { guard, published, clock, api };
}

test('a server without a root waits until the published one has expired', async (t) => {
  const server = (await setUp(t)).guard();
  assert.equal(await server.hasPassed(), false);
  assert.equal(await server.hasPassed(59_000), false);
  assert.equal(await server.hasPassed(4_000), true);
});

test('a waiting server continues once its database has a root', async (t) => {
  const { guard, published } = await setUp(t);
  const bundles = new Map();
  const server = guard({}, bundles);
  assert.equal(await server.hasPassed(), false);
  bundles.set(zetaTest, published);
  assert.equal(await server.hasPassed(3_000), true);
});

test('only an enabled upstream authority or replace_published_root spares a server the wait', async (t) => {
  const { guard } = await setUp(t);
  const withUpstream = (enabled: boolean) => ({
    plugins: [diskKeys, pluginOf('UpstreamAuthority', 'disk', enabled)],
  });
  assert.equal(await guard(withUpstream(true)).hasPassed(), true);
  assert.equal(await guard(withUpstream(false)).hasPassed(), false);
  assert.equal(await guard({ replacePublishedRoot: true }).hasPassed(), true);
});

test('a server that cannot see the published root waits from the millisecond at which its own expires', async (t) => {
  const { guard, published, clock, api } = await setUp(t);
  api.get = () => Promise.reject(new KubeApiError(503, 'etcd is down'));
  const bundles = new Map([[zetaTest, published]]);
  await clock.advance(59_999);
  assert.equal(await guard({}, bundles).hasPassed(), true);
  await clock.advance(1);
  assert.equal(await guard({}, bundles).hasPassed(), false);
});
