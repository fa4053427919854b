import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { seededRandom } from '../../testkit/random.ts';
import { compactYaml } from './compact-yaml.ts';

const texts = [
  '',
  'on',
  'No',
  'null',
  '~',
  '1',
  '1:30',
  '0.2',
  '0.2s',
  '0.0.0.0',
  '/ready',
  '0x1',
  '*0',
  '&0',
  ': ',
  '# a',
  "it's",
  '"',
  '\\',
  'a\nb',
  'ü',
  ' a',
  '{a,b}',
  'a_long_key',
  '<<',
];

test('compactYaml writes random data so that YAML 1.1 and 1.2 read it back', () => {
  const random = seededRandom(1);
  const text = () => texts[random(texts.length)];
  const made: unknown[] = [true, 0, 2_147_483_647];
  const valueOf = (depth: number): unknown => {
    if (depth === 0)
      return random(3) === 0 ? structuredClone(made[random(Math.min(made.length, 9))]) : text();
    const items = Array.from({ length: random(5) }, () => valueOf(random(depth)));
    made.push(random(2) === 0 ? items : Object.fromEntries(items.map((one) => [text(), one])));
    return made.at(-1);
  };
  for (let round = 0; round < 200; round++) {
    const data = [valueOf(4), valueOf(4)];
    for (const version of ['1.1', '1.2'] as const)
      assert.deepEqual(parse(compactYaml(data), { version, maxAliasCount: -1 }), data);
  }
});

test('compactYaml writes equal parts and keys once, and leaves out undefined fields', () => {
  const data = [{ cluster_name: 'a' }, { cluster_name: 'a', b: undefined }, { cluster_name: 'b' }];
  assert.equal(compactYaml(data), '[&1 {&0 cluster_name: a},*1,{*0 : b}]');
});
