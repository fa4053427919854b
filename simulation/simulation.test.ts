import './determinism.ts';
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { simulate } from './run.ts';
import { hourMs } from './time.ts';
import type { World } from './world.ts';

// New seeds run in the scheduled workflow.
for (const seed of [1, 2, 77]) {
  test(`no identity is lost or given to the wrong workload in a simulated month with seed ${seed}`, () =>
    assertNoViolation(`--seed ${seed}`));
}

for (const [relapse, seed, violation] of [
  ['oneSelectorIsEnough', 1, /VIOLATION: .*(not its name|unasked)/],
  ['deletedEntryStays', 6, /VIOLATION: .*(without an entry|is not denied)/],
] as const) {
  test(`the month with seed ${seed} finds the relapse ${relapse} among all disturbances`, async () => {
    assert.match((await runAlone(`--seed ${seed} --relapse ${relapse}`)).output, violation);
  });
}

for (const seed of [1, 2]) {
  test(`pods get their identities and sidecars their destinations in a simulated day of a cluster with seed ${seed}`, () =>
    assertNoViolation(`--cluster --seed ${seed} --no-leaks`));
}

test('the same seed gives the same events and log in a world with a cluster', async () => {
  const run = async () => {
    const lines: string[] = [];
    // Authority IDs derive from keys, which the seed does not determine.
    const print = (line: string) => void lines.push(line.replace(/\b[0-9a-f]{40}\b/g, 'ID'));
    const options = { seed: 3, lengthMs: hourMs, hasCluster: true, checksLeaks: false, print };
    return { ...(await simulate(options)), lines };
  };
  const first = await run();
  assert.ok(first.lines.some((line) => line.includes('The registrar wrote an entry')));
  assert.deepEqual(await run(), first);
});

test('the leak check, whose length depends on the heap, does not change the reported events and time', async () => {
  const run = async (checksLeaks: boolean) => {
    const { events, simulatedMs, violation } = await simulate({
      seed: 2,
      lengthMs: hourMs,
      checksLeaks,
    });
    assert.equal(violation, undefined);
    return { events, simulatedMs };
  };
  assert.deepEqual(await run(true), await run(false));
});

test('the leak check finds a leak of ten objects per token', async () => {
  const leaked: object[] = [];
  const leak = ({ checker }: World) => {
    const token = checker.token.bind(checker);
    checker.token = (...args) => {
      leaked.push(...Array.from({ length: 10 }, () => ({})));
      token(...args);
    };
    return undefined;
  };
  const { violation } = await simulate({ seed: 2, lengthMs: hourMs, kinds: [leak] });
  assert.match(violation ?? '', /^memory grows/);
});

async function assertNoViolation(flags: string): Promise<void> {
  const { error, output } = await runAlone(flags);
  const hint = `${output}npm run simulate -- ${flags} --log`;
  assert.ok(error === null && output.includes(' 0 violations'), hint);
}

/** Uses a process of its own, because node:test tracks every promise, which makes a run take up to twice as long. */
function runAlone(flags: string): Promise<{ error: unknown; output: string }> {
  return new Promise((resolve) => {
    const args = [join(import.meta.dirname, 'simulate.ts'), ...flags.split(' ')];
    execFile(process.execPath, args, (error, stdout, stderr) =>
      resolve({ error, output: stdout + stderr }),
    );
  });
}
