/** Chooses the label selector of a workload's suggested policy. It must also match the pods of the workload's next release. */
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import {
  labelSelectorSchema,
  requirementsOf,
  type LabelRequirement,
} from '../../../common/kube/label-selector.ts';
import { LabelIndex } from '../../cluster/label-index.ts';
import {
  isComputed,
  isDoubtful,
  isNaming,
  lastingLabels,
  stemOf,
  withoutRelease,
  type Label,
} from '../model/lasting-labels.ts';
import { sharedName } from '../observations/fact.ts';
import { programOf } from '../observations/runs.ts';
import type { ReportInput } from '../report/report-input.ts';
import { groupSteps, mapSteps, type Steps } from '../report/steps.ts';
import type { ObservedWorkload } from './observed-workloads.ts';

export interface JoinedWorkload extends ObservedWorkload {
  /** The names of the workloads that it stands for. The first is its own. */
  readonly runs: readonly string[];
}

export interface Selection {
  readonly podSelector: object;
  /** The number of other workloads that it matches, and the first few of them. */
  readonly overlaps: number;
  readonly alsoSelected: readonly string[];
  /** The members that it matches, by their workloads. */
  readonly selected: ReadonlyMap<ObservedWorkload, readonly unknown[]>;
  /** Why it may not match the next release or run. */
  readonly doubts: readonly string[];
}

/** Returns the selectors of the workloads' owners by workload. Those that the server may not list are missing. */
export async function readOwnerSelectors(
  client: ReportInput['client'],
  namespace: string,
  workloads: readonly ObservedWorkload[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, unknown>> {
  const kinds = ownerKinds.filter((kind) => workloads.some((one) => kindOf(one) === kind));
  const lists = kinds.map(async (kind) => {
    const path = `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s?limit=5000`;
    const { items } = (await client.get(path, signal).catch(() => ({ items: [] }))) as {
      items: KubeObject[];
    };
    // A Deployment and a Rollout may have the same name, as they do during a migration.
    const isOfDeployment = ({ metadata }: KubeObject) =>
      metadata.ownerReferences?.some((owner) => owner.kind === 'Deployment');
    return items
      .filter((item) => !isOfDeployment(item))
      .map(({ metadata, spec }) =>
        lastingSelector(`${namespace}/${kind}/${metadata.name}`, spec?.['selector']),
      );
  });
  return new Map((await Promise.all(lists)).flat());
}

/** The owner of a ReplicaSet, such as a Rollout, adds the hash of a release to its own selector. */
function lastingSelector(owner: string, selector: unknown): [workload: string, selector: unknown] {
  const { matchLabels = {}, matchExpressions = [] } =
    labelSelectorSchema.safeParse(selector).data ?? {};
  const workload = withoutRelease(owner, matchLabels);
  if (workload === owner) return [owner, selector];
  const lasting = Object.entries(matchLabels).filter(([key]) => !isComputed(key));
  if (lasting.length + matchExpressions.length === 0) return [workload, undefined];
  return [workload, { ...(selector as object), matchLabels: Object.fromEntries(lasting) }];
}

/** Finds the workloads of a namespace that a selector matches. */
export class WorkloadIndex {
  readonly #members: LabelIndex<{ readonly labels: Labels; readonly workload: ObservedWorkload }>;
  /** Many workloads may have the same selector, which then matches them all. */
  readonly #results = new Map<string, Map<ObservedWorkload, readonly unknown[]>>();

  constructor(workloads: readonly ObservedWorkload[]) {
    this.#members = new LabelIndex(
      workloads.flatMap((workload) => workload.members.map(({ labels }) => ({ labels, workload }))),
    );
  }

  /** Returns the selected members by their workloads. */
  selectedBy(
    selector: readonly LabelRequirement[],
  ): ReadonlyMap<ObservedWorkload, readonly unknown[]> {
    const key = JSON.stringify(selector);
    const result =
      this.#results.get(key) ??
      Map.groupBy(this.#members.matching(selector), ({ workload }) => workload);
    this.#results.set(key, result);
    return result;
  }
}

/**
 * Joins the workloads without a lasting owner, such as bare pods and Jobs, whose lasting labels are
 * equal. One selector would match them all.
 */
export function* joinRuns(workloads: readonly ObservedWorkload[]): Steps<JoinedWorkload[]> {
  const programs = yield* groupSteps(workloads, (workload) =>
    sharedName(workload.name) === workload.name
      ? workload.name
      : programOf(workload.name, Object.fromEntries(sharedLabels(workload))),
  );
  return yield* mapSteps(programs.values(), (runs) => ({
    name: runs[0]?.name ?? '',
    runs: runs.map(({ name }) => name),
    pods: runs.flatMap(({ pods }) => pods),
    members: runs.flatMap(({ members }) => members),
    calls: runs.flatMap(({ calls }) => calls),
    changedLabels: [...new Set(runs.flatMap(({ changedLabels }) => changedLabels))],
  }));
}

/**
 * Returns the owner's selector, which cannot change. Without one, it returns the most reliable
 * labels that match as few other workloads as all labels do, or undefined if none seems to last.
 */
export function selectorFor(
  workload: JoinedWorkload,
  index: WorkloadIndex,
  ofOwner: unknown,
): Selection | undefined {
  const selectionOf = (podSelector: object, doubts: readonly string[]): Selection => {
    const selected = index.selectedBy(requirementsOf(labelSelectorSchema.parse(podSelector)));
    const others = selected.keys().filter((other) => other !== workload);
    return {
      podSelector,
      doubts,
      selected,
      alsoSelected: [...others.take(maxNamedOverlaps).map(({ name }) => name)],
      overlaps: selected.size - Number(selected.has(workload)),
    };
  };
  if (labelSelectorSchema.safeParse(ofOwner).success) return selectionOf(ofOwner as object, []);

  const shared = sharedLabels(workload).filter(
    ([key, value]) => labelSelectorSchema.safeParse({ matchLabels: { [key]: value } }).success,
  );
  const candidates = [
    shared.filter(([key]) => isNaming(key)),
    shared.filter((label) => !isDoubtful(workload.name, label)),
    shared,
  ]
    .filter((labels) => labels.length > 0)
    .map((labels) =>
      selectionOf({ matchLabels: Object.fromEntries(labels) }, doubtsAbout(workload, labels)),
    );
  return candidates.find(({ overlaps }) => overlaps === candidates.at(-1)?.overlaps);
}

/** Returns the lasting labels that all members have. Those that have changed count only if there are no others. */
function sharedLabels({ name, members, changedLabels }: ObservedWorkload): Label[] {
  const shared = lastingLabels(name, members[0]?.labels ?? {}).filter(([key, value]) =>
    members.every(({ labels }) => labels[key] === value),
  );
  const unchanged = shared.filter(([key]) => !changedLabels.includes(key));
  return unchanged.length > 0 ? unchanged : shared;
}

function doubtsAbout(workload: JoinedWorkload, labels: readonly Label[]): string[] {
  const kind = kindOf(workload);
  const doubts: string[] = [];
  const unsure = labels.map(([key]) => key).filter((key) => !isNaming(key));
  if (workload.pods.length > 0 && ownerKinds.includes(kind))
    doubts.push(
      `the ${kind} could not be read; check that the selector also matches its next release`,
    );
  else if (unsure.length > 0 && kind !== 'MeshWorkload')
    doubts.push(
      `cannot tell whether the next release or run keeps ${unsure.join(', ')}; check that, or give its pods a label app of their own`,
    );
  const stem = stemOf(workload.name);
  const stranger = workload.runs.find((run) => stemOf(run) !== stem);
  if (stranger !== undefined)
    doubts.push(
      `the selector also matches ${stranger}, which may be another program, and the rules allow the callers of both; give their pods distinct labels`,
    );
  return doubts;
}

export function kindOf({ name }: ObservedWorkload): string {
  return name.split('/')[1] ?? '';
}

const ownerKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'];
const maxNamedOverlaps = 3;
