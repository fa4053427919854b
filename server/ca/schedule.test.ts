import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  activateAtMs,
  bundleGraceMs,
  maxSvidTtlMs,
  prepareAtMs,
  publishDelayMs,
} from './schedule.ts';

const minute = 60_000;
const hour = 60 * minute;
const day = 24 * hour;

const rows = [
  { name: '1 minute', ttlMs: minute, prepare: 30_000, activate: 10_000, delay: 10_000 },
  { name: '15 seconds', ttlMs: 15_000, prepare: 7_500, activate: 2_500, delay: 5_000 },
  { name: '24 hours', ttlMs: day, prepare: 12 * hour, activate: 4 * hour, delay: 10_000 },
  { name: '1 year', ttlMs: 365 * day, prepare: 30 * day, activate: 7 * day, delay: 10_000 },
];
for (const { name, ttlMs, prepare, activate, delay } of rows) {
  test(`the schedule for a CA of ${name} matches SPIRE 1.15 and leaves time to publish`, () => {
    const lifetime = { issuedAtMs: 1_000, notAfterMs: 1_000 + ttlMs };
    assert.equal(lifetime.notAfterMs - prepareAtMs(lifetime), prepare);
    assert.equal(lifetime.notAfterMs - activateAtMs(lifetime), activate);
    assert.equal(publishDelayMs(lifetime, 10_000), delay);
    assert.ok(prepareAtMs(lifetime) + delay <= activateAtMs(lifetime));
    assert.equal(maxSvidTtlMs(ttlMs), activate);
  });
}

test('bundleGraceMs is the CA lifetime, but at most a day', () => {
  assert.equal(bundleGraceMs(minute), minute);
  assert.equal(bundleGraceMs(365 * day), day);
});

test('a CA of ten years is prepared 180 days before its expiry, and shortens no SVID of 90 days', () => {
  const lifetime = { issuedAtMs: 1_000, notAfterMs: 1_000 + 3650 * day };
  assert.equal(lifetime.notAfterMs - prepareAtMs(lifetime), 180 * day);
  assert.equal(lifetime.notAfterMs - activateAtMs(lifetime), 90 * day);
  assert.equal(maxSvidTtlMs(3650 * day), 90 * day);
});
