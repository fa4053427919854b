/**
 * The fields of a MeshPolicy and a ClusterMeshPolicy. The server parses policies with this schema, and `scripts/chart/policy-crd.ts` generates the
 * CRD from it. Whatever stands in `meta` appears only in the CRD, so its limits do not apply to policies in files.
 */
import { z } from 'zod';
import { labelSelectorSchema } from '../../common/kube/label-selector.ts';
import { isCidr } from './networks.ts';

const selectorSchema = z.strictObject(labelSelectorSchema.shape);

/** The sets of fields that a caller may have. */
const callerForms = [
  ['serviceAccount'],
  ['namespace'],
  ['serviceAccount', 'namespace'],
  ['spiffeID'],
  ['plaintext'],
  ['plaintext', 'cidrs'],
  ['namespaceSelector'],
];

export const callerSchema = z
  .strictObject({
    serviceAccount: z
      .string()
      .regex(/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/, 'must be the name of a service account')
      .describe('A service account, in the namespace of the called pod unless namespace is set.'),
    namespace: z
      .string()
      .regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be the name of a namespace')
      .describe('Without serviceAccount, every service account of this namespace.'),
    namespaceSelector: selectorSchema.describe(
      'Every service account of the namespaces with these labels.',
    ),
    spiffeID: z
      .string()
      .max(2048)
      .regex(/^spiffe:\/\/[-a-z0-9._]+(\/[-\w.]+)+$/, 'must be an exact SPIFFE ID with a path')
      .describe('An exact SPIFFE ID.'),
    plaintext: z
      .literal(true)
      .describe('Every client without mTLS. Strict mode still refuses them.'),
    cidrs: z
      .array(
        z.string().refine(isCidr, 'must be a network such as 10.0.0.0/24').meta({ format: 'cidr' }),
      )
      .min(1)
      .meta({ description: 'Limits plaintext to the clients in these networks.', maxItems: 64 }),
  })
  .partial()
  .refine(
    (caller) => callerForms.some((form) => hasExactly(caller, form)),
    'must have exactly one of serviceAccount, namespace, namespaceSelector, spiffeID and plaintext, or serviceAccount with namespace, or plaintext with cidrs',
  )
  .meta({ forms: callerForms });

export const requestSchema = z
  .strictObject({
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
    path: z
      .string()
      .min(1, 'must start with a slash')
      .max(256)
      .regex(
        /^(\/[-\w~:@!$&'()+,=][-\w.~:@!$&'()+,=]*|\/\.[-\w~][-\w.~]*|\/\{\*\})*\/?$/,
        'must be a normalised path without %, ; or a query, and with * only as the segment {*}',
      )
      .optional()
      .describe('The whole path, instead of pathPrefix. {*} stands for one segment.'),
  })
  .refine(
    ({ path, pathPrefix }) => path === undefined || pathPrefix === undefined,
    'must not have both path and pathPrefix',
  )
  .meta({
    forms: [
      [],
      ['methods'],
      ['pathPrefix'],
      ['methods', 'pathPrefix'],
      ['path'],
      ['methods', 'path'],
    ],
  });

const portRule = 'must be a port from 1 to 65535, or a range such as "8000-8010"';
const portRangeSchema = z
  .string()
  .regex(/^[1-9]\d{0,4}-[1-9]\d{0,4}$/, portRule)
  .refine((text) => {
    const [first = 0, last = 0] = text.split('-').map(Number);
    return first <= last && last <= 65_535;
  }, portRule);
const portSchema = z.union([z.int().min(1).max(65_535), portRangeSchema], portRule);

export const ruleSchema = z.strictObject({
  from: z.array(callerSchema).min(1).meta({ description: 'The callers.', maxItems: 256 }),
  ports: z.array(portSchema).min(1).optional().meta({
    description:
      'TCP ports of the pod, not of its Service, or ranges such as "8000-8010". Absent means all.',
    maxItems: 128,
  }),
  http: z.array(requestSchema).min(1).optional().meta({
    description:
      "Limits the rule to these requests, on the ports of the pod's annotation sigil/http-ports.",
    maxItems: 128,
  }),
});

export const specSchema = z.strictObject({
  podSelector: selectorSchema.describe(
    'The pods of the namespace that the policy protects. {} selects all.',
  ),
  mode: z.enum(['Audit', 'Enforce']).describe('Audit reports the calls that Enforce would deny.'),
  rules: z.array(ruleSchema).default([]).meta({
    description: 'A call is allowed if any rule matches it. A policy without rules allows nobody.',
    maxItems: 128,
  }),
});

export const clusterSpecSchema = specSchema.extend({
  namespaceSelector: selectorSchema.describe(
    'The namespaces in each of which the policy acts as a MeshPolicy. {} selects all, also future ones.',
  ),
});

function hasExactly(object: object, fields: readonly string[]): boolean {
  return Object.keys(object).length === fields.length && fields.every((field) => field in object);
}
