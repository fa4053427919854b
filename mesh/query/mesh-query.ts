// A MeshQuery asks the server for a report about one namespace. `sigil` creates it with its user's own rights, and the server
// answers in its status and then deletes it. docs/adr/0020-mesh-queries.md gives the reasons.
import { z } from 'zod';
import { policyApiVersion, policyGroup } from '../policy/resource.ts';

export const queryResource = `meshqueries.${policyGroup}`;

/** The only names that the CRD accepts. So the API server limits the number of queries, also while Sigil is down. */
export const queryNames = Array.from({ length: 8 }, (_, at) => `slot-${at}`);

/** The most characters of an answer. Together with the largest spec, it fits into etcd. */
export const maxAnswerLength = 512 * 1024;

const name = z.string().max(317).default('');

export const querySpecSchema = z.object({
  method: z
    .enum([
      'ListPods',
      'ListConnections',
      'ExplainCall',
      'SuggestPolicies',
      'CheckPolicies',
      'GetPolicyStatus',
    ])
    .describe('The method of sigil.server.v1.Mesh. The other fields are those of its request.'),
  cluster: name,
  from: name,
  to: name,
  workloads: z.boolean().default(false),
  complete: z.boolean().optional(),
  windowMs: z.int().min(0).default(0),
  policies: z
    .string()
    .max(512 * 1024, 'must be at most 512 KiB')
    .default('')
    .describe('MeshPolicy objects in JSON, one on each line.'),
});

export type QuerySpec = z.output<typeof querySpecSchema>;

export const queryStatusSchema = z.object({
  answer: z.string().optional().describe("The method's response in protobuf, gzip and base64."),
  error: z.string().optional(),
});

/** Returns the path of a namespace's queries, or of all for the empty string. */
export function queriesPath(namespace: string): string {
  return `/apis/${policyApiVersion}${namespace && `/namespaces/${encodeURIComponent(namespace)}`}/meshqueries`;
}
