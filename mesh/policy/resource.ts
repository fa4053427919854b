/**
 * Reads the resources MeshPolicy and ClusterMeshPolicy. The CRD refuses malformed policies, but a cluster may have another version of the CRD.
 * So parsing never throws and fails closed: whatever is not understood allows nobody, and is listed in `errors`.
 */
import { z } from 'zod';
import type { KubeObject, Labels } from '../../common/kube/kube-object.ts';
import {
  matchesRequirements,
  requirementsOf,
  type LabelRequirement,
} from '../../common/kube/label-selector.ts';
import { noPathPrefix, selectPolicies, type ResolvedRule } from './decision.ts';
import { clusterSpecSchema, ruleSchema, specSchema, type callerSchema } from './schema.ts';

export const policyGroup = 'sigil.dev';
export const policyApiVersion = `${policyGroup}/v1alpha1`;

export interface MeshPolicy {
  /** Empty for a ClusterMeshPolicy. */
  readonly namespace: string;
  /** Set only for a ClusterMeshPolicy. */
  readonly namespaceSelector?: readonly LabelRequirement[];
  readonly name: string;
  readonly generation: number;
  /** False only for `mode: Audit`. */
  readonly isEnforcing: boolean;
  readonly selector: readonly LabelRequirement[];
  /** In the order of the resource. An invalid rule has no callers. */
  readonly rules: readonly PolicyRule[];
  /** Each names a field, what is wrong with it, and the consequence. */
  readonly errors: readonly string[];
}

export type PolicyCaller = z.output<typeof callerSchema>;

interface PolicyRule extends Omit<ResolvedRule, 'callers'> {
  readonly from: readonly PolicyCaller[];
}

export const clusterPoliciesPath = `/apis/${policyApiVersion}/clustermeshpolicies`;

/** Returns the API path of the policies of a namespace, or of all namespaces for the empty string. */
export function meshPoliciesPath(namespace: string): string {
  return `/apis/${policyApiVersion}${namespace && `/namespaces/${namespace}`}/meshpolicies`;
}

/** Returns true if one of the objects, of either kind, is enforcing and selects a pod with these labels. */
export function isEnforcedOn(
  objects: readonly KubeObject[],
  labels: Labels,
  namespaceLabels: Labels = {},
): boolean {
  return selectPolicies(objects.map(readPolicy), labels).some(
    ({ isEnforcing, namespaceSelector = [] }) =>
      isEnforcing && matchesRequirements(namespaceSelector, namespaceLabels),
  );
}

/** An object without a namespace is a ClusterMeshPolicy. */
export function readPolicy({ metadata, spec = {} }: KubeObject): MeshPolicy {
  const errors: string[] = [];
  const parse = <T>(
    schema: z.ZodType<T>,
    value: unknown,
    field: PropertyKey[],
    consequence: string,
  ) => {
    const { data, error } = schema.safeParse(value);
    for (const { path, message } of error?.issues.slice(0, 1) ?? [])
      errors.push(`${z.core.toDotPath(['spec', ...field, ...path])}: ${message}; ${consequence}`);
    return data;
  };
  const selector = parse(
    specSchema.shape.podSelector,
    spec['podSelector'],
    ['podSelector'],
    'the policy selects every pod of the namespace and allows nobody',
  );
  const isClusterWide = metadata.namespace === undefined;
  const namespaces = isClusterWide
    ? parse(
        clusterSpecSchema.shape.namespaceSelector,
        spec['namespaceSelector'],
        ['namespaceSelector'],
        'the policy selects every namespace and allows nobody',
      )
    : undefined;
  const outline = isClusterWide ? clusterOutlineSchema : outlineSchema;
  const given = parse(outline, spec, [], 'the policy allows nobody')?.rules ?? [];
  const selects = selector !== undefined && (!isClusterWide || namespaces !== undefined);
  const rules = (selects ? given : []).map((rule, index) =>
    ruleOf(parse(ruleSchema, rule, ['rules', index], 'the rule allows nobody') ?? { from: [] }),
  );
  return {
    namespace: metadata.namespace ?? '',
    ...(isClusterWide && { namespaceSelector: namespaces ? requirementsOf(namespaces) : [] }),
    name: metadata.name,
    generation: metadata.generation ?? 0,
    isEnforcing: spec['mode'] !== 'Audit',
    selector: selector === undefined ? [] : requirementsOf(selector),
    rules,
    errors,
  };
}

function ruleOf({ from, ports = [], http = [] }: z.output<typeof ruleSchema>): PolicyRule {
  const spans = ports.map((one) => {
    const [first = 0, last = first] = String(one).split('-').map(Number);
    return { first, last };
  });
  const ranges = spans.filter(({ first, last }) => first < last);
  const requests = http.map(({ methods = [], pathPrefix = '', path }) =>
    path === undefined
      ? { methods, path_prefix: pathPrefix.replace(/\/$/, '') }
      : { methods, path_prefix: noPathPrefix, path },
  );
  return {
    from,
    ports: [...new Set(spans.map(({ first }) => first))].sort((a, b) => a - b),
    ...(ranges.length > 0 && { port_ranges: ranges }),
    ...(requests.length > 0 && { http: requests }),
  };
}

/** Leaves the selectors and each rule to be parsed alone, so that an error in one of them has a consequence of its own. */
const outlineSchema = specSchema.extend({
  podSelector: z.unknown().optional(),
  rules: z.array(z.unknown()).default([]),
});
const clusterOutlineSchema = outlineSchema.extend({ namespaceSelector: z.unknown().optional() });
