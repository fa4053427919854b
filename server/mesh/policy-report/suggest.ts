/**
 * Writes the policies of a namespace from its observed calls. The result can be applied at any time: it repeats each
 * existing policy with its mode and rules, and only adds.
 */
import { isJsonObject } from '../../../common/text/json-object.ts';
import { asEnforcing } from '../../../mesh/access/pod-access.ts';
import { readPolicy } from '../../../mesh/policy/resource.ts';
import { meshLabel } from '../../../mesh/webhook/pod-spec.ts';
import { foreignDomainsOf } from '../model/federation.ts';
import type { ReportInput } from '../report/report-input.ts';
import { mapSteps, waitFor, type Steps } from '../report/steps.ts';
import { omittedCallers } from './blocks.ts';
import { findClosedPorts, observedWorkloads, type ObservedWorkload } from './observed-workloads.ts';
import { findOwnAccounts } from './own-accounts.ts';
import { findReleaseLabels, selectsAll } from './policy-mistakes.ts';
import { resolvePolicy, type Policy } from '../policy/resolve-policy.ts';
import { commentOf, policyText, type PolicyDraft, type RuleDraft } from './policy-text.ts';
import { selecting } from './selecting.ts';
import { suggestRules } from './suggested-rules.ts';
import { callerOf, accessTo } from './verdict.ts';
import {
  joinRuns,
  readOwnerSelectors,
  selectorFor,
  WorkloadIndex,
  type Selection,
} from './workload-selector.ts';

export interface SuggestOptions {
  readonly namespace: string;
  /** Older calls are ignored. */
  readonly sinceMs: number;
  readonly keepsPublishedPorts: boolean;
  readonly signal: AbortSignal;
}

/** Returns YAML documents. Those that select every pod come last, so that kubectl enforces them after the others. */
export function* suggestPolicies(mesh: ReportInput, options: SuggestOptions): Steps<string[]> {
  const { namespace, sinceMs, signal } = options;
  const workloads = yield* joinRuns(yield* observedWorkloads(mesh, namespace, sinceMs));
  const ownerSelectors = yield* waitFor(
    readOwnerSelectors(mesh.client, namespace, workloads, signal),
  );
  const index = new WorkloadIndex(workloads);
  const ownAccounts = yield* findOwnAccounts(mesh, namespace, workloads);
  const namesakes = Map.groupBy(workloads, ({ name }) => name.slice(name.lastIndexOf('/') + 1));
  // A ClusterMeshPolicy in mode Audit may never be enforced, so the file must not depend on it.
  const policies = mesh.policies
    .of(namespace)
    .filter((one) => one.isEnforcing || !one.isClusterWide);
  const own = policies.filter(({ isClusterWide }) => !isClusterWide);
  const existing = new Map<Policy, PolicyDraft>();
  const invalid: Policy[] = [];
  yield* mapSteps(own, (policy) => {
    if (hasValidSpec(mesh, namespace, policy.name))
      existing.set(policy, draftOf(mesh, namespace, policy));
    else invalid.push(policy);
  });
  const onlyFor = new Map(
    yield* mapSteps(
      existing.keys(),
      (policy) => [policy, findOnlyWorkload(policy, index)] as const,
    ),
  );
  const byWorkload = Map.groupBy(existing, ([policy]) => onlyFor.get(policy));
  const bySelector = Map.groupBy(existing, ([, { podSelector }]) => canonicalText(podSelector));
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
    const selection = selectorFor(workload, index, ownerSelectors.get(workload.name));
    const ownAccount = ownAccounts.get(workload);
    const found = yield* suggestRules(mesh, workload, { ...options, ownAccount, policies });
    const isEnforced = (yield* mapSteps(
      workload.members,
      (pod) => accessTo(mesh, pod).isEnforced,
    )).every(Boolean);
    // Rules in mode Audit have no effect beside an enforcing policy, so they go into one that enforces.
    const [target, repeated] =
      [
        ...(byWorkload.get(workload) ?? []),
        ...(bySelector.get(canonicalText(selection?.podSelector)) ?? []),
      ]
        .sort(([a], [b]) => (a.name < b.name ? -1 : 1))
        .find(([policy]) => policy.isEnforcing === isEnforced) ?? [];
    let draft = repeated;
    if (target !== undefined && draft !== undefined) {
      const others =
        onlyFor.get(target) === workload || !selection ? [] : overlapWarnings(selection);
      const added = others.length > 0 && isEnforced ? found.rules.map(withhold) : found.rules;
      draft.rules.push(...added.map(markAsAdded));
      draft.notes.push(...others);
    } else if (selection === undefined) {
      warnings.push(
        `no policy for ${kind} ${name}: its pods share no label to select them by, so the last policy denies their callers`,
      );
      continue;
    } else {
      const { podSelector, overlaps, doubts } = selection;
      const isUnique = namesakes.get(name)?.length === 1;
      // Beside an enforcing policy, another one only allows more.
      const mode = isEnforced && overlaps === 0 ? 'Enforce' : 'Audit';
      draft = {
        metadata: {
          name: claim(names, isUnique ? name : `${name}-${kind.toLowerCase()}`),
          namespace,
        },
        podSelector,
        mode,
        rules: found.rules,
        notes: [
          workload.runs.length > 1
            ? `${kind} ${name}, and ${workload.runs.length - 1} more with the same labels`
            : `${kind} ${name}`,
          ...(workload.calls.length === 0
            ? ['No call was seen, so this policy allows no other workload.']
            : []),
          ...overlapWarnings(selection),
          ...doubts.map((doubt) => `WARNING: ${doubt}.`),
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
    ...(yield* mapSteps(
      [
        ...created,
        ...[...some, ...all].map(([, draft]) => draft),
        ...(needsDefault ? [defaultDeny(mesh, namespace, claim(names, 'default-deny'))] : []),
      ],
      policyText,
    )),
  ];
}

function hasValidSpec({ policies }: ReportInput, namespace: string, name: string): boolean {
  const object = policies.findObject(namespace, name);
  return object !== undefined && readPolicy(object).errors.length === 0;
}

/** Labels and annotations are repeated, because `kubectl apply` would remove them. */
function draftOf(
  { policies }: ReportInput,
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

function overlapWarnings({ alsoSelected, overlaps }: Selection): string[] {
  const unnamed = overlaps - alsoSelected.length;
  return [...alsoSelected, ...(unnamed > 0 ? [`${unnamed} more`] : [])].map(
    (other) => `WARNING: the selector also matches ${other}; give their pods distinct labels.`,
  );
}

function withhold(draft: RuleDraft): RuleDraft {
  const warning = 'WARNING: this rule would also open the other workloads of this policy.';
  return { ...draft, note: `${warning} ${draft.note ?? ''}`.trim(), isWithheld: true };
}

function markAsAdded(draft: RuleDraft): RuleDraft {
  return draft.isWithheld ? draft : { ...draft, note: `ADDED: ${draft.note ?? 'Observed calls.'}` };
}

/** Returns the workload whose pods a policy selects, if it selects all of them and no others. */
function findOnlyWorkload(policy: Policy, index: WorkloadIndex): ObservedWorkload | undefined {
  if (selectsAll(policy)) return undefined;
  const [first, second] = index.selectedBy(policy.selector);
  if (first === undefined || second !== undefined) return undefined;
  const [workload, members] = first;
  return members.length === workload.members.length ? workload : undefined;
}

/** Returns JSON that does not depend on the order of keys. */
function canonicalText(selector: unknown = null): string {
  return JSON.stringify(selector, (_, value: unknown) =>
    isJsonObject(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
}

function warningsFor(
  mesh: ReportInput,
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
    ...findReleaseLabels(resolved),
    ...foreign.map(
      (domain) => `only an enforcing policy admits the callers of ${domain}, so enforce this one`,
    ),
    ...resolved.unresolved.map(
      (caller) => `${caller} is not registered now, and is denied until it is`,
    ),
    findClosedPorts(
      mesh,
      workload,
      asEnforcing([resolved, ...selecting(policies, workload.pods[0]?.labels ?? {})]),
    ) ?? [],
  ].flat();
}

/** A pod that has opted out of the mesh cannot enforce the policy, and would keep its status from ever saying so. */
function defaultDeny({ objects }: ReportInput, namespace: string, name: string): PolicyDraft {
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
