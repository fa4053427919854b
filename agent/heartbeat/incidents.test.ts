import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '../../common/log/logger.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { incidentKinds } from './incident-kinds.ts';
import { Incidents } from './incidents.ts';

test('a logged failure is an event until it is told, and again after five minutes', async () => {
  const clock = new FakeClock(0);
  let calls = 0;
  const incidents = new Incidents(clock).on('happened', () => calls++);
  const log = incidents.watch(silentLogger).child({});
  const fail = () =>
    log.error('Workload attestor failed', { plugin_name: 'k8s', pid: 7, error: new Error('away') });
  log.warn('Stream refused');
  fail();
  assert.deepEqual(incidents.untold(), [
    { at_ms: 0, kind: 'attestor_failed', text: 'Workload attestor failed: k8s: away' },
  ]);
  incidents.told('attestor_failed');
  fail();
  log.error('Envoy refused a secret');
  assert.deepEqual([calls, incidents.untold()], [2, []]);
  await clock.advance(300_000);
  fail();
  assert.equal(incidents.untold().length, 1);
});

test('each kind is in the manual, and each of its messages in the code', () => {
  const cwd = join(import.meta.dirname, '../..');
  const read = (path: string) => readFileSync(join(cwd, path), 'utf8');
  const code = globSync('{agent,sds,common}/**/*.ts', { cwd })
    .filter((path) => !/\.test\.|incident/.test(path))
    .map(read)
    .join('');
  for (const [kind, messages] of Object.entries(incidentKinds)) {
    assert.ok(read('docs/heartbeats.md').includes(`\`${kind}\``), kind);
    for (const message of messages) assert.ok(code.includes(`'${message}'`), message);
  }
});
