/**
 * Writes the policies of a namespace from its observed calls. The result can be applied at any time: it repeats each
 * existing policy with its mode and rules, and only adds.
 */
import { isDeepStrictEqual } from 'node:util';
import { asEnforcing } from '../../../mesh/access/pod-access.ts';
import { selectPolicies } from '../../../mesh/policy/decision.ts';
import { readPolicy } from '../../../mesh/policy/resource.ts';
import { meshLabel } from '../../../mesh/webhook/pod-spec.ts';
import type { MeshView } from '../mesh-view.ts';
import { foreignDomainsOf } from '../model/federation.ts';
import { omittedCallers } from './blocks.ts';
import { findClosedPorts, observedWorkloads, type ObservedWorkload } from './observed-workloads.ts';
import { selectsAll } from './policy-mistakes.ts';
import { resolvePolicy, type Policy } from './resolve-policy.ts';
import { commentOf, policyText, type PolicyDraft, type RuleDraft } from './policy-text.ts';
import { suggestRules } from './suggested-rules.ts';
import { callerOf, accessTo } from './verdict.ts';
import { readOwnerSelectors, selectorFor } from './workload-selector.ts';

export interface SuggestOptions {
  readonly namespace: string;
  /** Older calls are ignored. */
  readonly sinceMs: number;
  readonly keepsPublishedPorts: boolean;
  readonly signal: AbortSignal;
}

/** Returns YAML documents. Those that select every pod come last, so that kubectl enforces them after the others. */
export async function suggestPolicies(mesh: MeshView, options: SuggestOptions): Promise<string[]> {
  const { namespace, sinceMs, signal } = options;
  const workloads = observedWorkloads(mesh, namespace, sinceMs);
  const ownerSelectors = await readOwnerSelectors(mesh.client, namespace, workloads, signal);
  // A ClusterMeshPolicy in mode Audit may never be enforced, so the file must not depend on it.
  const policies = mesh.policies
    .of(namespace)
    .filter((one) => one.isEnforcing || !one.isClusterWide);
  const own = policies.filter(({ isClusterWide }) => !isClusterWide);
  const { valid = [], invalid = [] } = Object.groupBy(own, ({ name }) =>
    hasValidSpec(mesh, namespace, name) ? 'valid' : 'invalid',
  );
  const existing = new Map(valid.map((policy) => [policy, draftOf(mesh, namespace, policy)]));
  const warnings = invalid.map(
    ({ name }) => `policy ${name} is invalid, and is left out; see its status`,
  );
  warnings.push(
    ...omittedCallers(
      mesh,
      workloads.flatMap(({ calls }) => calls),
    ),
  );
  const names = new Set(own.map(({ name }) => name));
  const created: PolicyDraft[] = [];

  for (const workload of workloads) {
    const [, kind = '', name = ''] = workload.name.split('/');
    const selection = selectorFor(workload, workloads, ownerSelectors.get(workload.name));
    const found = suggestRules(mesh, workload, { ...options, workloads, policies });
    const isEnforced = workload.members.every((pod) => accessTo(mesh, pod).isEnforced);
    // Rules in mode Audit have no effect beside an enforcing policy, so they go into one that enforces.
    const [target, repeated] =
      [...existing].find(
        ([policy, { podSelector }]) =>
          policy.isEnforcing === isEnforced &&
          (isOnlyFor(policy, workload, workloads) ||
            isDeepStrictEqual(podSelector, selection?.podSelector)),
      ) ?? [];
    let draft = repeated;
    if (target !== undefined && draft !== undefined) {
      const others = isOnlyFor(target, workload, workloads) ? [] : (selection?.alsoSelected ?? []);
      const added = others.length > 0 && isEnforced ? found.rules.map(withhold) : found.rules;
      draft.rules.push(...added.map(markAsAdded));
      draft.notes.push(...others.map(overlapWarning));
    } else if (selection === undefined) {
      warnings.push(
        `no policy for ${kind} ${name}: its pods share no label to select them by, so the last policy denies their callers`,
      );
      continue;
    } else {
      const { podSelector, alsoSelected, isGuess } = selection;
      const isUnique = workloads.filter((one) => one.name.endsWith(`/${name}`)).length === 1;
      // Beside an enforcing policy, another one only allows more.
      const mode = isEnforced && alsoSelected.length === 0 ? 'Enforce' : 'Audit';
      draft = {
        metadata: {
          name: claim(names, isUnique ? name : `${name}-${kind.toLowerCase()}`),
          namespace,
        },
        podSelector,
        mode,
        rules: found.rules,
        notes: [
          `${kind} ${name}`,
          ...(workload.calls.length === 0
            ? ['No call was seen, so this policy allows no other workload.']
            : []),
          ...alsoSelected.map(overlapWarning),
          ...(isGuess
            ? [
                `WARNING: the ${kind} could not be read; check that the selector also matches its next release.`,
              ]
            : []),
          ...(mode === 'Enforce'
            ? ['An enforcing policy already selects its pods, so this one only allows more.']
            : []),
        ],
      };
      created.push(draft);
    }
    const more = [...found.warnings, ...warningsFor(mesh, workload, draft, policies)];
    draft.notes.push(...more.map((warning) => `WARNING: ${warning}.`));
  }

  const { all = [], some = [] } = Object.groupBy(existing, ([policy]) =>
    selectsAll(policy) ? 'all' : 'some',
  );
  const needsDefault = workloads.length > 0 && !policies.some(selectsAll);
  // A file that the output replaces may have held these.
  const notes = mesh.policies
    .of(namespace)
    .filter(({ isClusterWide }) => isClusterWide)
    .map(
      ({ name }) =>
        `ClusterMeshPolicy ${name} also applies, and is not repeated here. Keep it in a file of its own.`,
    );
  return [
    ...notes.map((note) => `${commentOf(note)}\n`),
    ...warnings.map((warning) => `${commentOf(`WARNING: ${warning}.`)}\n`),
    ...[
      ...created,
      ...[...some, ...all].map(([, draft]) => draft),
      ...(needsDefault ? [defaultDeny(mesh, namespace, claim(names, 'default-deny'))] : []),
    ].map(policyText),
  ];
}

function hasValidSpec({ policies }: MeshView, namespace: string, name: string): boolean {
  const object = policies.findObject(namespace, name);
  return object !== undefined && readPolicy(object).errors.length === 0;
}

/** Labels and annotations are repeated, because `kubectl apply` would remove them. */
function draftOf(
  { policies }: MeshView,
  namespace: string,
  { name, isEnforcing }: Policy,
): PolicyDraft {
  const { metadata, spec = {} } = policies.findObject(namespace, name) ?? {};
  const annotations = Object.entries(metadata?.annotations ?? {}).filter(
    ([key]) => key !== 'kubectl.kubernetes.io/last-applied-configuration',
  );
  const more = {
    labels: metadata?.labels,
    annotations: annotations.length > 0 ? Object.fromEntries(annotations) : undefined,
  };
  return {
    metadata: { name, namespace, ...more },
    podSelector: spec['podSelector'],
    mode: isEnforcing ? 'Enforce' : 'Audit',
    notes: ['This policy exists. It keeps its mode and rules, and new rules are marked ADDED.'],
    rules: ((spec['rules'] ?? []) as RuleDraft['rule'][]).map((rule) => ({ rule })),
  };
}

function overlapWarning(other: string): string {
  return `WARNING: the selector also matches ${other}; give their pods distinct labels.`;
}

function withhold(draft: RuleDraft): RuleDraft {
  const warning = 'WARNING: this rule would also open the other workloads of this policy.';
  return { ...draft, note: `${warning} ${draft.note ?? ''}`.trim(), isWithheld: true };
}

function markAsAdded(draft: RuleDraft): RuleDraft {
  return draft.isWithheld ? draft : { ...draft, note: `ADDED: ${draft.note ?? 'Observed calls.'}` };
}

/** Returns true if a rule that is added to the policy concerns all pods of this workload, and no others. */
function isOnlyFor(
  policy: Policy,
  workload: ObservedWorkload,
  all: readonly ObservedWorkload[],
): boolean {
  return (
    !selectsAll(policy) &&
    all.every((one) =>
      one.members.every(
        ({ labels }) => selectPolicies([policy], labels).length > 0 === (one === workload),
      ),
    )
  );
}

function warningsFor(
  mesh: MeshView,
  workload: ObservedWorkload,
  { metadata, podSelector, mode, rules }: PolicyDraft,
  policies: readonly Policy[],
): string[] {
  const active = rules.filter(({ isWithheld }) => !isWithheld).map(({ rule }) => rule);
  const object = { metadata: { ...metadata, uid: '' }, spec: { podSelector, mode, rules: active } };
  const resolved = resolvePolicy(readPolicy(object), mesh.callers);
  const foreign =
    mode === 'Audit' ? foreignDomainsOf(mesh.trustDomain, workload.calls.map(callerOf)) : [];
  return [
    active.length > maxRules
      ? `the API server refuses a policy with more than ${maxRules} rules; join ports into ranges, or move rules into a second policy`
      : [],
    ...foreign.map(
      (domain) => `only an enforcing policy admits the callers of ${domain}, so enforce this one`,
    ),
    ...resolved.unresolved.map(
      (caller) => `${caller} is not registered now, and is denied until it is`,
    ),
    findClosedPorts(mesh, workload, asEnforcing([resolved, ...policies])) ?? [],
  ].flat();
}

/** A pod that has opted out of the mesh cannot enforce the policy, and would keep its status from ever saying so. */
function defaultDeny({ objects }: MeshView, namespace: string, name: string): PolicyDraft {
  const hasOptedOut = [...objects.podsByNamespace.of(namespace)].some(
    ({ labels }) => labels[meshLabel] === 'disabled',
  );
  const inMesh = { key: meshLabel, operator: 'NotIn', values: ['disabled'] };
  return {
    metadata: { name, namespace },
    podSelector: hasOptedOut ? { matchExpressions: [inMesh] } : {},
    mode: 'Audit',
    notes: ['All other pods, also future ones: nobody may call them until they have a policy.'],
    rules: [],
  };
}

/** Returns a name that no policy has yet, and takes it. */
function claim(names: Set<string>, wanted: string): string {
  let name = wanted;
  for (let number = 2; names.has(name); number++) name = `${wanted}-${number}`;
  names.add(name);
  return name;
}

/** As in the CRD. */
const maxRules = 128;
