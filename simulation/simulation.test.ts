import './determinism.ts';
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { simulate } from './run.ts';
import { dayMs, hourMs } from './time.ts';
import type { World } from './world.ts';

const fixedSeeds = [1, 2];

test('the same seed gives the same events and the same log', async () => {
  const run = async () => {
    const lines: string[] = [];
    // Authority IDs come from keys, which no seed decides.
    const print = (line: string) => void lines.push(line.replace(/\b[0-9a-f]{40}\b/g, 'ID'));
    return {
      ...(await simulate({ seed: 7, lengthMs: 3 * dayMs, print, seeksLeaks: false })),
      lines,
    };
  };
  const first = await run();
  assert.ok(first.lines.length > 100);
  assert.deepEqual(await run(), first);
});

for (const seed of [...fixedSeeds, seedOfSource()]) {
  test(`in a month of the world of seed ${seed} no identity is lost, and none is another's`, async () => {
    const { story, violation } = await simulate({ seed, lengthMs: 30 * dayMs });
    const hint = `npm run simulate -- --seed ${seed} --log`;
    assert.equal(violation, undefined, [...story, hint].join('\n'));
  });
}

test('a leak of ten objects for each token is found', async () => {
  const leaked: object[] = [];
  const leak = ({ judge }: World) => {
    const token = judge.token.bind(judge);
    judge.token = (...args) => {
      leaked.push(...Array.from({ length: 10 }, () => ({})));
      token(...args);
    };
    return undefined;
  };
  const { violation } = await simulate({ seed: 2, lengthMs: hourMs, kinds: [leak] });
  assert.match(violation ?? '', /^memory grows/);
});

/** Each change of the code gets a new world, and one tree always gets the same. */
function seedOfSource(): number {
  const cwd = join(import.meta.dirname, '..');
  const paths = globSync('{agent,common,sds,server,simulation}/**/*.ts', { cwd });
  const hash = createHash('sha256');
  for (const path of paths.filter((one) => !one.endsWith('.test.ts')).sort()) {
    hash.update(readFileSync(join(cwd, path)));
  }
  return hash.digest().readUInt32BE();
}
