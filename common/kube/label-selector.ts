import { z } from 'zod';
import type { Labels } from './kube-object.ts';

const name = '[A-Za-z0-9]([-\\w.]{0,61}[A-Za-z0-9])?';
const key = z.string().regex(new RegExp(`^([-a-z0-9.]{1,253}/)?${name}$`), 'must be a label key');
const value = z.string().regex(new RegExp(`^(${name})?$`), 'must be a label value');

const expression = z
  .object({
    key,
    operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist']),
    values: z.array(value).default([]),
  })
  .refine(({ operator, values }) => operator.endsWith('In') === values.length > 0, {
    path: ['values'],
    error: 'must be set for In and NotIn, and empty for Exists and DoesNotExist',
  });

/** Kubernetes' LabelSelector. An empty one selects everything. */
export const labelSelectorSchema = z.object({
  matchLabels: z.record(key, value).default({}),
  matchExpressions: z.array(expression).default([]),
});

export function matchesLabels(
  selector: z.output<typeof labelSelectorSchema>,
  labels: Labels = {},
): boolean {
  return (
    Object.entries(selector.matchLabels).every(([label, wanted]) => labels[label] === wanted) &&
    selector.matchExpressions.every(({ key: label, operator, values }) => {
      if (!Object.hasOwn(labels, label)) return operator === 'NotIn' || operator === 'DoesNotExist';
      if (operator === 'Exists' || operator === 'DoesNotExist') return operator === 'Exists';
      return values.includes(labels[label] ?? '') === (operator === 'In');
    })
  );
}
