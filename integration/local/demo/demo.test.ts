import assert from 'node:assert/strict';
import { globSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { warningsIn } from '../../harness/log-warnings.ts';
import type { ManagedProcess } from '../../harness/managed-process.ts';
import { Workspace } from '../../harness/workspace.ts';

let workspace: Workspace;
before(() => {
  workspace = new Workspace();
});
after(() => workspace.dispose());

test('the demo runs all its steps, fails no request, and leaves nothing behind', async () => {
  const demo = startDemo('told', '--json');

  const exit = await demo.ended();

  assert.deepEqual(exit, { code: 0, signal: null }, demo.output.slice(-3000));
  const last = JSON.parse(demo.output.trim().split('\n').at(-1) ?? '') as Record<string, unknown>;
  const { requests, rotations, seconds, denial, ...rest } = last;
  assert.deepEqual(rest, {
    failed: 0,
    identities: ['spiffe://demo.test/web', 'spiffe://demo.test/orders'],
    unregistered: 'refused',
  });
  assert.ok(Number(requests) >= 500, `${String(requests)} requests`);
  assert.ok(Number(rotations) >= 5, `${String(rotations)} rotations`);
  assert.ok(Number(seconds) > 0, `${String(seconds)} s`);
  assert.match(demo.output, /was called by +spiffe:\/\/demo\.test\/web\n/);
  assert.match(demo.output, /was answered by +spiffe:\/\/demo\.test\/orders\n/);
  const { reason, ...denied } = denial as { reason: string };
  assert.deepEqual(denied, { caller: 'spiffe://demo.test/reports', status: 403 });
  assert.match(reason, /no rule of policy shop\/orders allows it; .*serviceAccount: reports/);
  assert.ok(demo.output.includes(`denied: ${reason}\n`));
  assert.match(demo.output, /shop\/web -> shop\/orders:\d+: mtls/);
  assert.match(demo.output, /shop\/reports -> shop\/orders:\d+: denied/);
  assert.doesNotMatch(demo.output, /shop\/(web -> \S+ denied|orders ->)/);
  assert.deepEqual(readdirSync(temporaryFolder('told')), []);
});

test('Ctrl-C ends every process of the demo and removes its folder', async () => {
  const demo = startDemo('interrupted');
  await demo.printed(/The first request went through/);
  const pids = [...demo.output.matchAll(/ pid (\d+)/g)].map((match) => Number(match[1]));
  assert.equal(pids.length, 2);
  assert.equal(readdirSync(temporaryFolder('interrupted')).length, 1);

  // `stop` would kill the demo after the grace period that each of its four processes also has.
  demo.kill('SIGINT');
  const exit = await demo.ended();

  assert.deepEqual(exit, { code: 130, signal: null });
  for (const pid of pids) assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  assert.deepEqual(readdirSync(temporaryFolder('interrupted')), []);
  assert.ok(!demo.output.includes('failed:'), demo.output.slice(-2000));
});

test('the server, the agent and both Envoys of the demo start without a warning', async () => {
  const demo = startDemo('quiet');
  await demo.printed(/new serial/);
  const logs = globSync(`${temporaryFolder('quiet')}/*/logs/*`).map((path) =>
    readFileSync(path, 'utf8'),
  );
  demo.kill('SIGINT');
  await demo.ended();

  assert.match(logs.join('\n'), /The mesh table is complete/);
  assert.deepEqual(logs.flatMap(warningsIn), []);
});

test('an unknown option is refused before anything starts', async () => {
  const demo = startDemo('refused', '--fast');
  const exit = await demo.ended();
  assert.equal(exit.code, 1);
  assert.match(demo.output, /--fast/);
  assert.deepEqual(readdirSync(temporaryFolder('refused')), []);
});

function startDemo(name: string, ...flags: readonly string[]): ManagedProcess {
  mkdirSync(temporaryFolder(name));
  const command = [process.execPath, 'integration/local/demo/main.ts', ...flags];
  return workspace.start(`demo-${name}`, command, { TMPDIR: temporaryFolder(name) });
}

/** A separate TMPDIR for the demo, so that leftovers are visible. */
function temporaryFolder(name: string): string {
  return workspace.path(name);
}
