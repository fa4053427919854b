import { z } from 'zod';
import type { Labels } from './kube-object.ts';

const name = '[A-Za-z0-9]([-\\w.]{0,61}[A-Za-z0-9])?';
const keyPattern = `^([-a-z0-9.]{1,253}/)?${name}$`;
const key = z.string().regex(new RegExp(keyPattern), 'must be a label key');
const value = z.string().regex(new RegExp(`^(${name})?$`), 'must be a label value');

/** Returns a check that only an API server runs, for a CRD that is generated from this schema. `rule` is CEL. */
const crdRule = (rule: string, message: string) => ({
  'x-kubernetes-validations': [{ rule, message }],
});

const valuesRule = 'must be set for In and NotIn, and empty for Exists and DoesNotExist';
const expression = z
  .object({
    key,
    operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist']),
    values: z.array(value).default([]).meta({ maxItems: 64 }),
  })
  .refine(({ operator, values }) => operator.endsWith('In') === values.length > 0, {
    path: ['values'],
    error: valuesRule,
  })
  .meta(
    crdRule(
      "(self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)",
      `values ${valuesRule}`,
    ),
  );

const keysRule = crdRule(
  `self.all(key, key.matches(r'${keyPattern}'))`,
  'each key must be a label key',
);

/** Kubernetes' LabelSelector. An empty one selects everything. The limits in `meta` apply only in a generated CRD. */
export const labelSelectorSchema = z.object({
  matchLabels: z
    .record(key, value)
    .default({})
    .meta({ maxProperties: 16, ...keysRule }),
  matchExpressions: z.array(expression).default([]).meta({ maxItems: 16 }),
});

type LabelSelector = z.output<typeof labelSelectorSchema>;

/** One of `matchExpressions`. */
export interface LabelRequirement {
  readonly key: string;
  readonly operator: string;
  readonly values: readonly string[];
}

export function matchesLabels(selector: LabelSelector, labels: Labels = {}): boolean {
  return (
    Object.entries(selector.matchLabels).every(([label, wanted]) => labels[label] === wanted) &&
    matchesRequirements(selector.matchExpressions, labels)
  );
}

export function matchesRequirements(all: readonly LabelRequirement[], labels: Labels): boolean {
  return all.every(({ key: label, operator, values }) => {
    if (!Object.hasOwn(labels, label)) return operator === 'NotIn' || operator === 'DoesNotExist';
    if (operator === 'Exists' || operator === 'DoesNotExist') return operator === 'Exists';
    return values.includes(labels[label] ?? '') === (operator === 'In');
  });
}

/** Returns the same selector as one list of requirements. */
export function requirementsOf({
  matchLabels,
  matchExpressions,
}: LabelSelector): LabelRequirement[] {
  const equal = Object.entries(matchLabels).map(([label, wanted]) => ({
    key: label,
    operator: 'In',
    values: [wanted],
  }));
  return [...equal, ...matchExpressions];
}
