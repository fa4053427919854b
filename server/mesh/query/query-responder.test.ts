import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { RecordedLog } from '../../../testkit/envoy/envoy-service.ts';
import { FakeClock } from '../../../testkit/fake-clock.ts';
import { QueryResponder } from './query-responder.ts';

/** Starts with these queries, and records each write as `SECOND VERB NAMESPACE/NAME`. */
function start(
  t: TestContext,
  keys: readonly string[],
  answer: (clock: FakeClock) => Promise<Uint8Array>,
) {
  const clock = new FakeClock();
  const startedMs = clock.monotonic();
  const items = keys.map((uid) => {
    const [namespace, name] = uid.split('/');
    return {
      metadata: { namespace, name, uid, resourceVersion: '7' },
      spec: { method: 'ListPods' },
    };
  });
  const keyIn = (path: string) =>
    /namespaces\/(\w+)\/meshqueries(\/\w+)/.exec(path)?.slice(1).join('');
  const [writes, bodies]: [string[], unknown[]] = [[], []];
  const record = (verb: string, path: string, body: unknown) => {
    writes.push(`${(clock.monotonic() - startedMs) / 1000} ${verb} ${keyIn(path)}`);
    return Promise.resolve(bodies.push(body));
  };
  const startServer = () =>
    void new QueryResponder({
      client: {
        get: (path) =>
          Promise.resolve(
            items.find((one) => one.metadata.uid === keyIn(path)) ?? {
              items,
              metadata: { resourceVersion: '7' },
            },
          ),
        async *watch(_, signal) {
          yield await clock.sleep(1e9, signal).then(() => ({}));
        },
        async mergePatch(path, patch) {
          if (path.endsWith('/status')) return record('answer', path, patch);
          const { metadata } =
            items.find((one) => one.metadata.uid === keyIn(path)) ?? assert.fail();
          assert.partialDeepStrictEqual(patch, { metadata: { resourceVersion: '7' } });
          return {
            metadata: Object.assign(metadata, (patch as KubeObject).metadata, {
              resourceVersion: '8',
            }),
          };
        },
        delete: (path, _, options) => record('delete', path, options),
      },
      answer: () => answer(clock),
      clock,
      log: new RecordedLog(),
    }).run(t.signal);
  startServer();
  return { clock, writes, bodies, startServer };
}

test('QueryResponder gives a namespace a tenth of its time, answers others meanwhile, and deletes only what it answered', async (t) => {
  const slow = (clock: FakeClock) => clock.sleep(1_000, t.signal).then(() => new Uint8Array());
  const { clock, writes, bodies } = start(t, ['busy/a', 'busy/b', 'shop/a'], slow);
  await clock.advance(12_500);
  assert.deepEqual(writes, [
    '1 answer busy/a',
    '2 answer shop/a',
    '11 answer busy/b',
    '11 delete busy/a',
    '12 delete shop/a',
  ]);
  assert.partialDeepStrictEqual(bodies, [
    { metadata: { resourceVersion: '8' } },
    { preconditions: { uid: 'shop/a' } },
  ]);
});

for (const [what, answer, error] of [
  ['an answer that etcd cannot hold', () => Promise.resolve(randomBytes(400_000)), /too large/],
  [
    'how to ask for less',
    () => Promise.reject(new SpiffeError('RESOURCE_EXHAUSTED', 'add -since')),
    /add -since/,
  ],
  [
    'its own failure, without the details',
    () => Promise.reject(new Error('db.internal')),
    /"the server cannot read .* says why"/,
  ],
] as const)
  test(`QueryResponder reports ${what}`, async (t) => {
    const { clock, bodies } = start(t, ['shop/a'], answer);
    await clock.advance(1);
    assert.match(JSON.stringify(bodies), error);
  });

test('QueryResponder pauses a namespace for at most 18 seconds after an answer that waited', async (t) => {
  const { clock, writes } = start(t, ['shop/a', 'shop/b'], (own) =>
    own.sleep(8_000, t.signal).then(() => new Uint8Array()),
  );
  await clock.advance(35_000);
  assert.ok(writes.includes('34 answer shop/b'), writes.join());
});

test('no other server computes a query during which a server has died, and one deletes it', async (t) => {
  let computed = 0;
  const { clock, writes, startServer } = start(t, ['shop/a'], () => new Promise(() => computed++));
  await clock.advance(1_000);
  startServer();
  await clock.advance(60_000);
  assert.deepEqual([computed, writes], [1, ['46 delete shop/a']]);
});
