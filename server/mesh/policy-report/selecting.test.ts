import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesRequirements } from '../../../common/kube/label-selector.ts';
import { selectPolicies } from '../../../mesh/policy/decision.ts';
import { seededRandom } from '../../../testkit/random.ts';
import { LabelIndex } from '../../cluster/label-index.ts';
import { selecting } from './selecting.ts';

test('the indexes of policies and of labels find what a full search finds, for random selectors', () => {
  const below = seededRandom(1);
  const some = <T>(max: number, make: () => T) => Array.from({ length: below(max + 1) }, make);
  const [key, value] = [() => `key${below(3)}`, () => `value${below(3)}`];
  const operator = () => ['In', 'In', 'NotIn', 'Exists', 'DoesNotExist'][below(5)] ?? '';
  const policies = Array.from({ length: 100 }, () => ({
    selector: some(3, () => ({ key: key(), operator: operator(), values: some(3, value) })),
  }));
  const pods = Array.from({ length: 100 }, (_, id) => ({
    id,
    labels: Object.fromEntries(some(3, () => [key(), value()] as const)),
  }));
  for (const { labels } of pods)
    assert.deepEqual(selecting(policies, labels), selectPolicies(policies, labels));
  const index = new LabelIndex(pods);
  for (const { selector } of policies)
    assert.deepEqual(
      index.matching(selector).sort((a, b) => a.id - b.id),
      pods.filter(({ labels }) => matchesRequirements(selector, labels)),
    );
});
