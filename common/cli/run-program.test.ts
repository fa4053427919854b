import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { telemetrySchema } from '../telemetry/telemetry-schema.ts';
import { healthChecksSchema } from '../http/health.ts';
import { runProgram, type Program } from './run-program.ts';

function createFixture(start: Program['start'], file?: string) {
  const stdout = new PassThrough();
  const ending = new AbortController();
  const errors: string[] = [];
  const program: Program = {
    name: 'tester',
    config: {
      trustDomain: 'example.org',
      log: { level: 'INFO', format: 'json', ...(file === undefined ? {} : { file }) },
      telemetry: telemetrySchema('test').parse({}),
      healthChecks: healthChecksSchema().parse({}),
      warnings: ['x has no effect'],
    },
    warning: 'Ignored',
    starting: ['Starting tester', { data_dir: '/data' }],
    stopped: 'Tester stopped gracefully',
    crashed: 'Tester crashed',
    stdout,
    start,
  };
  const io = {
    stdout: { write: () => true },
    stderr: { write: (text: string) => errors.push(text) },
    stdin: (async function* () {})(),
    env: {},
    signal: ending.signal,
  };
  const messages = async (last: string) => {
    const logged: string[] = [];
    for await (const line of createInterface({ input: stdout })) {
      logged.push((JSON.parse(line) as { msg: string }).msg);
      if (logged.at(-1) === last) break;
    }
    return logged;
  };
  return { run: () => runProgram(program, io), program, io, ending, errors, messages };
}

test('runProgram stops the program and exits with 0 when shutdown is requested', async () => {
  const stops: string[] = [];
  const fixture = createFixture(() => {
    fixture.ending.abort();
    return Promise.resolve({
      checks: {},
      reconfigure: () => Promise.resolve(),
      stop: () => Promise.resolve(void stops.push('stopped')),
    });
  });
  assert.equal(await fixture.run(), 0);
  assert.deepEqual(stops, ['stopped']);
  assert.deepEqual(await fixture.messages('Tester stopped gracefully'), [
    'Ignored',
    'Starting tester',
    'Shutting down',
    'Tester stopped gracefully',
  ]);
  assert.deepEqual(fixture.errors, []);
});

test('runProgram logs the error and exits with 1 when the program fails to start', async () => {
  const cause = new Error('the disk is full');
  const fixture = createFixture(() => Promise.reject(new Error('cannot write', { cause })));
  assert.equal(await fixture.run(), 1);
  assert.deepEqual(await fixture.messages('Tester crashed'), [
    'Ignored',
    'Starting tester',
    'Tester crashed',
  ]);
  assert.deepEqual(fixture.errors, []);
});

test('runProgram also prints a startup error to stderr when logging to a file', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sigil-run-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'log');
  const cause = new Error('the disk is full');
  const fixture = createFixture(() => Promise.reject(new Error('cannot write', { cause })), file);
  assert.equal(await fixture.run(), 1);
  assert.deepEqual(fixture.errors, ['cannot write: the disk is full\n']);
  assert.match(readFileSync(file, 'utf8'), /"msg":"Tester crashed"/);
});

test('runProgram removes its signal handlers when it returns', async () => {
  const before = process.listenerCount('SIGUSR1') + process.listenerCount('SIGUSR2');
  const fixture = createFixture(() => Promise.reject(new Error('cannot write')));
  await fixture.run();
  assert.equal(process.listenerCount('SIGUSR1') + process.listenerCount('SIGUSR2'), before);
});

test('runProgram exits with 0 when shutdown is requested during startup', async () => {
  const fixture = createFixture(({ ending }) => {
    const { promise, reject } = Promise.withResolvers<never>();
    ending.addEventListener('abort', () => reject(ending.reason as Error));
    fixture.ending.abort();
    return promise;
  });
  assert.equal(await fixture.run(), 0);
  assert.deepEqual(await fixture.messages('Tester stopped gracefully'), [
    'Ignored',
    'Starting tester',
    'Shutting down',
    'Tester stopped gracefully',
  ]);
  assert.deepEqual(fixture.errors, []);
});

for (const [shutdownLimitMs, expectedMs] of [
  [undefined, 8_000],
  [25_000, 25_000],
] as const)
  test(`after SIGTERM, runProgram gives ${expectedMs} ms to a program whose limit is ${shutdownLimitMs}`, async (t) => {
    const timeout = t.mock.method(AbortSignal, 'timeout', () => new AbortController().signal);
    const { program, io } = createFixture(async () => {
      process.emit('SIGTERM');
      return { checks: {}, reconfigure: async () => {}, stop: async () => {} };
    });
    const { stdin, stdout, stderr, env } = io;
    await runProgram({ ...program, shutdownLimitMs }, { stdin, stdout, stderr, env });
    assert.deepEqual(
      timeout.mock.calls.map((call) => call.arguments),
      [[expectedMs]],
    );
  });
