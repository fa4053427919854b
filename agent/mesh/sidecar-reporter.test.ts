import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger as log } from '../../common/log/logger.ts';
import { sidecarReportMs } from '../../mesh/xds/sidecar-report.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { SidecarReporter } from './sidecar-reporter.ts';

function start(t: TestContext) {
  const clock = new FakeClock();
  const state = { digest: 'a' as string | undefined, failure: undefined as Error | undefined };
  const attempts: string[] = [];
  const reporter = new SidecarReporter({
    read() {
      if (state.digest === undefined) return undefined;
      const sidecar = { pod: 'shop/web', envoy_version: '', rejection: '' };
      return { sidecars: [{ ...sidecar, accepted_policies: state.digest }], is_table_stale: false };
    },
    async send({ sidecars }) {
      attempts.push(sidecars[0]!.accepted_policies);
      if (state.failure) throw state.failure;
    },
    clock,
    log,
  });
  const ending = new AbortController();
  reporter.run(ending.signal).catch(() => undefined);
  t.after(() => ending.abort());
  const attemptsWithin = async (ms: number) => {
    await clock.advance(ms);
    return attempts.splice(0);
  };
  return { reporter, state, attemptsWithin };
}

test('SidecarReporter sends a burst of changes once, confirms it, and repeats it on request and after five minutes', async (t) => {
  const { reporter, state, attemptsWithin } = start(t);
  assert.deepEqual(await attemptsWithin(1_000), ['a']);
  for (const digest of ['b', 'c']) {
    state.digest = digest;
    reporter.changed();
  }
  assert.deepEqual(await attemptsWithin(1_000), ['c']);
  reporter.changed();
  assert.deepEqual(await attemptsWithin(1_000), []);
  reporter.repeat();
  assert.deepEqual(await attemptsWithin(1_000), ['c']);
  assert.deepEqual(await attemptsWithin(60_000), ['c']);
  assert.deepEqual(await attemptsWithin(sidecarReportMs), ['c']);
});

test('SidecarReporter retries a failed report within seconds, unless the server lacks the method', async (t) => {
  const { state, attemptsWithin } = start(t);
  state.failure = new SpiffeError('UNAVAILABLE', 'down');
  assert.deepEqual(await attemptsWithin(5_000), ['a', 'a']);
  state.failure = new SpiffeError('UNIMPLEMENTED', 'old');
  assert.deepEqual(await attemptsWithin(60_000), ['a']);
});

test('SidecarReporter sends nothing for an agent without a mesh', async (t) => {
  const { state, attemptsWithin } = start(t);
  state.digest = undefined;
  assert.deepEqual(await attemptsWithin(2 * sidecarReportMs), []);
});
