/**
 * Reads the MeshPolicy resource. The CRD refuses malformed policies, but a cluster may have another version of the CRD.
 * So parsing never throws and fails closed: whatever is not understood allows nobody, and is listed in `errors`.
 */
import { z } from 'zod';
import type { KubeObject, Labels } from '../../common/kube/kube-object.ts';
import { requirementsOf, type LabelRequirement } from '../../common/kube/label-selector.ts';
import { selectPolicies, type RequestRule } from './decision.ts';
import { ruleSchema, specSchema, type callerSchema } from './schema.ts';

export const policyGroup = 'sigil.dev';
export const policyApiVersion = `${policyGroup}/v1alpha1`;

export interface MeshPolicy {
  readonly namespace: string;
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

interface PolicyRule {
  readonly from: readonly PolicyCaller[];
  /** Empty for all ports. */
  readonly ports: readonly number[];
  /** Empty for a rule that allows whole connections. */
  readonly http: readonly RequestRule[];
}

/** Returns the API path of the policies of a namespace, or of all namespaces for the empty string. */
export function meshPoliciesPath(namespace: string): string {
  return `/apis/${policyApiVersion}${namespace && `/namespaces/${namespace}`}/meshpolicies`;
}

/** Returns true if one of the MeshPolicy objects is enforcing and selects a pod with these labels. */
export function isEnforcedOn(objects: readonly KubeObject[], labels: Labels): boolean {
  return selectPolicies(objects.map(readPolicy), labels).some(({ isEnforcing }) => isEnforcing);
}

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
  const given = parse(outlineSchema, spec, [], 'the policy allows nobody')?.rules ?? [];
  const rules = (selector === undefined ? [] : given).map((rule, index) => {
    const {
      from = [],
      ports = [],
      http = [],
    } = parse(ruleSchema, rule, ['rules', index], 'the rule allows nobody') ?? {};
    const requests = http.map(({ methods = [], pathPrefix = '' }) => ({
      methods,
      path_prefix: pathPrefix.replace(/\/$/, ''),
    }));
    return { from, ports, http: requests };
  });
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    generation: metadata.generation ?? 0,
    isEnforcing: spec['mode'] !== 'Audit',
    selector: selector === undefined ? [] : requirementsOf(selector),
    rules,
    errors,
  };
}

/** Leaves the selector and each rule to be parsed alone, so that an error in one of them has a consequence of its own. */
const outlineSchema = specSchema.extend({
  podSelector: z.unknown().optional(),
  rules: z.array(z.unknown()).default([]),
});
