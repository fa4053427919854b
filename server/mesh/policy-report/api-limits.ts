// The limits that an API server puts on a policy, beyond what `readPolicy` checks. They come from
// the schemas that the CRDs are generated from, and do not apply to policies in folders.
import { z } from 'zod';
import { labelSelectorSchema } from '../../../common/kube/label-selector.ts';
import { isJsonObject } from '../../../common/text/json-object.ts';
import { clusterSpecSchema } from '../../../mesh/policy/schema.ts';

interface Limits {
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly items?: Limits;
  readonly properties?: Readonly<Record<string, Limits>>;
}

/** Returns the field and the rule for which an API server would refuse a policy of either kind. */
export function findApiRefusal(policy: { metadata: unknown; spec: unknown }): string | undefined {
  const [issue] = metadataSchema.safeParse(policy.metadata).error?.issues ?? [];
  if (issue !== undefined)
    return `${z.core.toDotPath(['metadata', ...issue.path])}: ${issue.message}`;
  specLimits ??= z.toJSONSchema(clusterSpecSchema, { io: 'input' }) as Limits;
  return exceededLimits(policy.spec, specLimits, 'spec')[0];
}

function exceededLimits(value: unknown, limits: Limits, field: string): string[] {
  const { maxItems = Infinity, maxProperties = Infinity, items = {}, properties = {} } = limits;
  if (Array.isArray(value)) {
    if (value.length > maxItems) return [`${field}: must have at most ${maxItems} items`];
    return value.flatMap((item, index) => exceededLimits(item, items, `${field}[${index}]`));
  }
  if (!isJsonObject(value)) return [];
  if (Object.keys(value).length > maxProperties)
    return [`${field}: must have at most ${maxProperties} keys`];
  return Object.entries(properties).flatMap(([key, inner]) =>
    exceededLimits(value[key], inner, `${field}.${key}`),
  );
}

function bytesOf(annotations: Readonly<Record<string, string | null>>): number {
  return Buffer.byteLength(Object.entries(annotations).flat().join(''));
}

let specLimits: Limits | undefined;
const { keyType: labelKey, valueType: labelValue } = labelSelectorSchema.shape.matchLabels.unwrap();
const nameRule =
  'must be at most 253 lower-case letters, digits, dashes and dots, with a letter or digit at each end and beside each dot';
const metadataSchema = z.object({
  name: z
    .string()
    .max(253, nameRule)
    .regex(/^[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/, nameRule),
  labels: z.record(labelKey, labelValue.nullable()).nullish(),
  annotations: z
    .record(z.string(), z.string().nullable())
    .refine((all) => bytesOf(all) <= 256 * 1024, 'must be at most 256 KiB')
    .nullish(),
});
