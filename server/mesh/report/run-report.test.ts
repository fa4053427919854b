import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { silentLogger } from '../../../common/log/logger.ts';
import { svidService } from '../../../common/rpc/services/svid.ts';
import { createCsr } from '../../../common/x509/csr.ts';
import { generateKeyPair } from '../../../common/x509/keys.ts';
import { FakeClock } from '../../../testkit/fake-clock.ts';
import { startTestServer } from '../../../testkit/server/running-server.ts';
import { runReport } from './run-report.ts';
import { mapSteps, waitFor, type Steps } from './steps.ts';

const request = { method: 'Planted', namespace: 'shop', advice: 'ask for less' };

function createHost() {
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (_: string, fields?: object) => void warnings.push(fields) };
  return { clock: new FakeClock(), log, warnings };
}

/** Compares each of a million items with each other one. */
function* quadraticReport(): Steps<void> {
  for (let left = 0; left < 1e6; left++) for (let right = 0; right < 1e6; right++) yield;
}

test('a server keeps signing during a quadratic report, which fails alone and is logged', async (t) => {
  const { admin } = await startTestServer(t);
  const host = createHost();
  let usedMs = 0;
  let msPerStep = 0;
  host.clock.monotonic = () => (usedMs += msPerStep);
  const report = runReport(host, request, quadraticReport());
  const csr = createCsr({ ...(await generateKeyPair('ec-p256')), uri: 'spiffe://zeta.test/web' });
  for (let signed = 0; signed < 3; signed++)
    assert.ok((await admin.unary(svidService.MintX509SVID, { csr }, { timeoutMs: 60_000 })).svid);
  assert.deepEqual(host.warnings, []);

  msPerStep = 50;
  await assert.rejects(report, {
    code: 'RESOURCE_EXHAUSTED',
    message: /takes over 20 s; ask for less/,
  });
  assert.partialDeepStrictEqual(host.warnings, [{ method: 'Planted', namespace: 'shop' }]);
  assert.deepEqual(await runReport(host, request, mapSteps([1, 2], String)), ['1', '2']);
});

test('runReport ends a report that fills the heap, and the process lives on', async () => {
  const script = `
    import { systemClock as clock } from '${import.meta.resolve('../../../common/clock/clock.ts')}';
    import { runReport } from '${import.meta.resolve('./run-report.ts')}';
    function* greedy() {
      for (const kept = []; ; ) yield void kept.push(Array.from({ length: 100 }, Math.random));
    }
    const request = ${JSON.stringify(request)};
    await runReport({ clock, log: { warn() {} } }, request, greedy()).catch(({ message }) => console.log(message));`;
  const flags = ['--max-old-space-size=128', '--max-semi-space-size=2', '--input-type=module'];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--eval', script]);
  assert.match(stdout, /needs more memory than the server has free; ask for less/);
});

test('runReport does not charge the time for which a report waits', async (t) => {
  const host = createHost();
  function* patient() {
    yield* waitFor(host.clock.sleep(60_000, t.signal));
    return yield* waitFor(Promise.resolve('done'));
  }
  const report = runReport(host, request, patient());
  await host.clock.advance(60_000);
  assert.equal(await report, 'done');
});

test('runReport stops computing when its caller has left', async () => {
  const leaving = new AbortController();
  const report = runReport(createHost(), { ...request, signal: leaving.signal }, quadraticReport());
  await nextTurn();
  leaving.abort();
  await assert.rejects(report, { name: 'AbortError' });
});
