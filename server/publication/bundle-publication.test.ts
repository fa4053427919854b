import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { FakeClock, settle } from '../../testkit/fake-clock.ts';
import { k8sConfigMap } from '../plugins/BundlePublisher/k8s_configmap/k8s-configmap.ts';
import { k8sBundle } from '../plugins/Notifier/k8sbundle/k8sbundle.ts';
import { startPublication } from './bundle-publication.ts';

const ca = await createTestCa({ trustDomain: 'example.org' });

function bundleNo(sequenceNumber: number): Bundle {
  return {
    trustDomain: parseTrustDomain('example.org'),
    x509Authorities: [],
    jwtAuthorities: [],
    refreshHintSeconds: 0,
    sequenceNumber,
  };
}

function setUp(more = {}) {
  const fixture = {
    clock: new FakeClock(),
    bundle: undefined as Bundle | undefined,
    published: [] as number[],
    attempts: 0,
    failing: false,
    listeners: new Set<() => void>(),
    ending: new AbortController(),
    change(number: number) {
      fixture.bundle = bundleNo(number);
      for (const listener of fixture.listeners) listener();
    },
  };
  const publisher = {
    name: 'p',
    ...more,
    async publish({ sequenceNumber }: Bundle) {
      fixture.attempts++;
      await Promise.resolve();
      if (fixture.failing) throw new SpiffeError('UNAVAILABLE', 'the API server is unreachable');
      fixture.published.push(sequenceNumber);
    },
  };
  const start = () =>
    startPublication(
      {
        publishers: [publisher],
        bundle: () => fixture.bundle,
        listeners: fixture.listeners,
        clock: fixture.clock,
        log: silentLogger,
      },
      fixture.ending.signal,
    );
  return { fixture, start };
}

test('startPublication publishes at startup and after changes, skipping superseded bundles', async () => {
  const { fixture, start } = setUp();
  fixture.bundle = bundleNo(1);
  start();
  await settle();
  fixture.change(2);
  fixture.change(3);
  await settle();
  assert.deepEqual(fixture.published, [1, 3]);
});

test('startPublication fills an emptied ConfigMap within ten seconds', async () => {
  const { fixture, start } = setUp({ copies: [] });
  fixture.bundle = bundleNo(1);
  start();
  await settle();
  await fixture.clock.advance(10_000);
  assert.deepEqual(fixture.published, [1, 1]);
});

test('startPublication republishes an unchanged bundle every five minutes', async () => {
  const { fixture, start } = setUp();
  fixture.bundle = bundleNo(1);
  start();
  await fixture.clock.advance(301_000);
  assert.deepEqual(fixture.published, [1, 1]);
});

test('startPublication retries a failure until it succeeds', async () => {
  const { fixture, start } = setUp();
  fixture.failing = true;
  start();
  fixture.change(1);
  await settle();
  await fixture.clock.advance(10_000);
  assert.ok(fixture.attempts > 2, String(fixture.attempts));
  fixture.failing = false;
  await fixture.clock.advance(10_000);
  assert.deepEqual(fixture.published, [1]);
});

test('startPublication stops on abort and leaves no timer or listener', async () => {
  const { fixture, start } = setUp();
  start();
  await settle();
  fixture.ending.abort();
  await settle();
  assert.deepEqual([fixture.listeners.size, fixture.clock.pending], [0, 0]);
});

/** Records calls in place of an API server. */
function recorder(refuses = '') {
  const calls: unknown[][] = [];
  const call = async (...args: readonly unknown[]) => {
    await Promise.resolve();
    if (refuses !== '' && String(args[0]).includes(refuses)) {
      throw new SpiffeError('INTERNAL', 'configmaps "b" is forbidden');
    }
    calls.push(args.slice(0, -1));
  };
  return {
    calls,
    host: { clock: new FakeClock(), connect: () => ({ get: call, apply: call, mergePatch: call }) },
  };
}

const { signal } = new AbortController();
const pem = /^-----BEGIN CERTIFICATE-----/;

test('k8s_configmap applies one key of one ConfigMap, in each format', async () => {
  const target = { configmap_name: 'b', configmap_key: 'k', namespace: 'n' };
  const rows = [
    ['pem', pem],
    ['spiffe', /"use": "x509-svid"[^]*"spiffe_sequence": 7/],
    ['jwks', /"keys"/],
  ] as const;
  for (const [format, expected] of rows) {
    const { calls, host } = recorder();
    const config = k8sConfigMap.config.parse({ clusters: { c: { ...target, format } } });
    const publisher = await k8sConfigMap.create(config, host);
    await publisher.publish({ ...ca.bundle, sequenceNumber: 7 }, signal);
    const [[path, fields, manager] = []] = calls;
    const { data, metadata } = fields as { data: { k: string }; metadata: unknown };
    assert.equal(path, '/api/v1/namespaces/n/configmaps/b');
    assert.equal(manager, 'spire-bundlepublisher-k8s_configmap');
    assert.deepEqual(metadata, { name: 'b', namespace: 'n' });
    assert.match(data.k, expected);
    assert.equal(/spiffe_sequence/.test(data.k), format === 'spiffe');
  }
});

test('k8s_configmap names a failing cluster and still publishes to the others', async () => {
  const { calls, host } = recorder('/namespaces/bad/');
  const target = { configmap_name: 'b', configmap_key: 'k', format: 'pem' };
  const clusters = {
    bad: { ...target, namespace: 'bad' },
    good: { ...target, namespace: 'good' },
  };
  const publisher = await k8sConfigMap.create(k8sConfigMap.config.parse({ clusters }), host);
  await assert.rejects(publisher.publish(ca.bundle, signal), {
    message: 'failed to update cluster "bad": configmaps "b" is forbidden',
  });
  assert.equal(calls.length, 1);
});

test('k8sbundle patches the same ConfigMap as SPIRE', async () => {
  const { calls, host } = recorder();
  const publisher = await k8sBundle.create(k8sBundle.config.parse({}), host);
  await publisher.publish(ca.bundle, signal);
  const [[path, patch] = []] = calls;
  assert.equal(path, '/api/v1/namespaces/spire/configmaps/spire-bundle');
  assert.match((patch as { data: Record<string, string> }).data['bundle.crt'] ?? '', pem);
});

test('k8sbundle rejects the settings that it does not support', () => {
  for (const config of [{ webhook_label: 'a' }, { api_service_label: 'a' }, { clusters: [{}] }]) {
    assert.equal(k8sBundle.config.safeParse(config).success, false, JSON.stringify(config));
  }
});
