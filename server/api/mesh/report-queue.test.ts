import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ReportQueue } from './report-queue.ts';

test('ReportQueue refuses reports while 20,000 totals wait, and takes them again after failures', async () => {
  const queue = new ReportQueue();
  const outage = Promise.withResolvers<never>();
  const waiting = Array.from({ length: 40 }, () => queue.run(500, () => outage.promise));
  const failures = Promise.allSettled([outage.promise, ...waiting]);
  const record = () => Promise.resolve('recorded');
  await assert.rejects(queue.run(1, record), { code: 'RESOURCE_EXHAUSTED' });
  outage.reject(new Error('down'));
  await failures;
  assert.equal(await queue.run(500, record), 'recorded');
});

test('ReportQueue records one report in each turn after all have waited for the same thing', async () => {
  const queue = new ReportQueue();
  const loading = Promise.withResolvers<undefined>();
  let recorded = 0;
  const reports = Array.from({ length: 3 }, () =>
    queue.run(500, () => loading.promise.then(() => recorded++)),
  );
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  loading.resolve(undefined);
  await reports[0];
  assert.equal(recorded, 1);
  await Promise.all(reports);
});
