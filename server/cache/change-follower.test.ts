import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { FakeClock, settle } from '../../testkit/fake-clock.ts';
import { ChangeFollower } from './change-follower.ts';

/** Starts a follower of a change log in memory. Its clock stands still, so it never polls again. */
async function follow(context: TestContext, onRefresh: (keys: readonly string[]) => unknown) {
  const log: { revision: number; kind: string; key: string }[] = [];
  let notify = () => {};
  const follower = new ChangeFollower({
    changes: {
      revision: () => Promise.resolve(log.length),
      since: (revision, limit) => Promise.resolve(log.slice(revision, revision + limit)),
      subscribe(listener) {
        notify = listener;
        return () => undefined;
      },
    },
    mirrors: {
      entry: {
        reload: () => Promise.resolve(),
        refresh: async (keys) => {
          await onRefresh(keys);
        },
      },
    },
    clock: new FakeClock(),
    pollMs: 1000,
    contact: { answered: () => undefined, failed: assert.ifError },
  });
  const stop = new AbortController();
  context.after(() => stop.abort());
  await follower.start(stop.signal);
  await settle();
  const store = (key: string) => log.push({ revision: log.length + 1, kind: 'entry', key });
  return { follower, store, notify: () => notify() };
}

for (const count of [999, 1000, 1001, 2500]) {
  test(`ChangeFollower.catchUp applies all of ${count} changes by another server`, async (context) => {
    const applied: string[] = [];
    const { follower, store } = await follow(context, (keys) => applied.push(...keys));
    const keys = Array.from({ length: count }, (_, at) => `entry-${at}`);
    for (const key of keys) store(key);
    await follower.catchUp();
    assert.deepEqual(applied, keys);
    assert.equal(follower.revision, count);
  });
}

test('ChangeFollower applies a change of its own process that is stored during a refresh', async (context) => {
  const applied: string[] = [];
  const { store, notify } = await follow(context, (keys) => {
    applied.push(...keys);
    if (applied.length > 1) return;
    store('second');
    notify();
  });
  store('first');
  notify();
  await settle();
  assert.deepEqual(applied, ['first', 'second']);
});

test('ChangeFollower never runs two refreshes at once, whenever it is asked to catch up', async (context) => {
  let running = 0;
  let mostAtOnce = 0;
  const { follower, store } = await follow(context, async () => {
    mostAtOnce = Math.max(mostAtOnce, ++running);
    await Promise.resolve();
    running--;
  });
  const calls = [];
  for (let microtask = 0; microtask < 100; microtask++) {
    store(`entry-${microtask}`);
    calls.push(follower.catchUp());
    await Promise.resolve();
  }
  await Promise.all(calls);
  assert.equal(mostAtOnce, 1);
  assert.equal(follower.revision, 100);
});
