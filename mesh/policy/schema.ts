/**
 * The fields of a MeshPolicy. The server parses policies with this schema, and `scripts/chart/policy-crd.ts` generates the
 * CRD from it. Whatever stands in `meta` appears only in the CRD, so its limits do not apply to policies in files.
 */
import { z } from 'zod';
import { labelSelectorSchema } from '../../common/kube/label-selector.ts';

/** The sets of fields that a caller may have. */
const callerForms = [
  ['serviceAccount'],
  ['namespace'],
  ['serviceAccount', 'namespace'],
  ['spiffeID'],
  ['plaintext'],
];

export const callerSchema = z
  .strictObject({
    serviceAccount: z
      .string()
      .regex(/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/, 'must be the name of a service account')
      .describe("A service account, in the policy's namespace unless namespace is set."),
    namespace: z
      .string()
      .regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be the name of a namespace')
      .describe('Without serviceAccount, every service account of this namespace.'),
    spiffeID: z
      .string()
      .max(2048)
      .regex(/^spiffe:\/\/[-a-z0-9._]+(\/[-\w.]+)+$/, 'must be an exact SPIFFE ID with a path')
      .describe('An exact SPIFFE ID.'),
    plaintext: z
      .literal(true)
      .describe('Every client without mTLS. Strict mode still refuses them.'),
  })
  .partial()
  .refine(
    (caller) => callerForms.some((form) => hasExactly(caller, form)),
    'must have exactly one of serviceAccount, namespace, spiffeID and plaintext, or serviceAccount with namespace',
  )
  .meta({ forms: callerForms });

const requestSchema = z.strictObject({
  methods: z
    .array(z.string().regex(/^[A-Z-]{1,32}$/, 'must be an HTTP method in capitals'))
    .min(1)
    .optional()
    .meta({ description: 'Absent means all.', maxItems: 32 }),
  pathPrefix: z
    .string()
    .min(1, 'must start with a slash')
    .max(1024)
    .regex(
      /^(\/[-\w~:@!$&'()*+,=][-\w.~:@!$&'()*+,=]*|\/\.[-\w~][-\w.~]*)*\/?$/,
      'must be a normalised path without %, ; or a query',
    )
    .optional()
    .describe(
      'Matches whole segments, so /orders matches /orders/1 and not /orders2. Absent means all.',
    ),
});

export const ruleSchema = z.strictObject({
  from: z.array(callerSchema).min(1).meta({ description: 'The callers.', maxItems: 256 }),
  ports: z.array(z.int().min(1).max(65_535)).min(1).optional().meta({
    description: 'TCP ports of the pod, not of its Service. Absent means all.',
    maxItems: 128,
  }),
  http: z.array(requestSchema).min(1).optional().meta({
    description:
      "Limits the rule to these requests, on the ports of the pod's annotation sigil/http-ports.",
    maxItems: 128,
  }),
});

export const specSchema = z.strictObject({
  podSelector: z
    .strictObject(labelSelectorSchema.shape)
    .describe('The pods of this namespace that the policy protects. {} selects all.'),
  mode: z.enum(['Audit', 'Enforce']).describe('Audit reports the calls that Enforce would deny.'),
  rules: z.array(ruleSchema).default([]).meta({
    description: 'A call is allowed if any rule matches it. A policy without rules allows nobody.',
    maxItems: 128,
  }),
});

function hasExactly(object: object, fields: readonly string[]): boolean {
  return Object.keys(object).length === fields.length && fields.every((field) => field in object);
}
