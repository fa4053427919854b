import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { pack } from '../../state/state-format.ts';
import { trafficFindings } from './traffic-findings.ts';

for (const [what, value, expected] of [
  ['accepts a Secret with space', { dropped: 0, noise: 700 }, /^ok/],
  [
    'warns of a Secret that is nearly full',
    { dropped: 0, noise: 850 },
    /^warning it is 8\d % full/,
  ],
  ['warns of rows that do not fit', { dropped: 12, noise: 1 }, /^warning 12 rows do not fit/],
] as const)
  test(`trafficFindings ${what}`, async (t) => {
    const packed = pack({ ...value, noise: randomBytes(value.noise * 1024).toString('base64') });
    const get = () => Promise.resolve({ data: { traffic: packed.toString('base64') } });
    const [finding] = await trafficFindings({ get }, 'sigil', 'traffic', t.signal);
    assert.match(`${finding?.outcome} ${finding?.detail}`, expected);
  });

test('trafficFindings only warns if it cannot read the Secret', async (t) => {
  const get = () => Promise.reject(new Error('forbidden'));
  assert.partialDeepStrictEqual(await trafficFindings({ get }, 'sigil', 'traffic', t.signal), [
    { outcome: 'warning', detail: 'not checked: forbidden' },
  ]);
});
