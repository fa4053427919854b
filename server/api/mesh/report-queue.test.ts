import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReportQueue } from './report-queue.ts';

test('ReportQueue refuses reports while 20,000 totals wait, and takes them again afterwards', async () => {
  const queue = new ReportQueue();
  const waiting = Array.from({ length: 40 }, () => queue.enter(500));
  await assert.rejects(queue.enter(1), { code: 'RESOURCE_EXHAUSTED' });
  await waiting[0];
  await Promise.all([queue.enter(500), ...waiting]);
});
