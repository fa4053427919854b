/** Chooses the label selector of a workload's suggested policy. It must also match the pods of the workload's next release. */
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import {
  labelSelectorSchema,
  requirementsOf,
  type LabelRequirement,
} from '../../../common/kube/label-selector.ts';
import { LabelIndex } from '../../cluster/label-index.ts';
import { sharedName } from '../observations/fact.ts';
import { lastingLabels, programOf } from '../observations/runs.ts';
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
  /** True if the workload has an owner whose selector could not be read. */
  readonly isGuess: boolean;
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
    return items.map(
      ({ metadata, spec }) =>
        [`${namespace}/${kind}/${metadata.name}`, spec?.['selector']] as const,
    );
  });
  return new Map((await Promise.all(lists)).flat());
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
      : programOf(workload.name, workload.members[0]?.labels ?? {}),
  );
  return yield* mapSteps(programs.values(), (runs) => ({
    name: runs[0]?.name ?? '',
    runs: runs.map(({ name }) => name),
    pods: runs.flatMap(({ pods }) => pods),
    members: runs.flatMap(({ members }) => members),
    calls: runs.flatMap(({ calls }) => calls),
  }));
}

/** Returns the owner's selector, which cannot change, or else the labels that seem to last. Returns undefined if there are none. */
export function selectorFor(
  workload: ObservedWorkload,
  index: WorkloadIndex,
  ofOwner: unknown,
): Selection | undefined {
  const selectionOf = (podSelector: object, isGuess: boolean): Selection => {
    const selected = index.selectedBy(requirementsOf(labelSelectorSchema.parse(podSelector)));
    const others = selected.keys().filter((other) => other !== workload);
    return {
      podSelector,
      isGuess,
      alsoSelected: [...others.take(maxNamedOverlaps).map(({ name }) => name)],
      overlaps: selected.size - Number(selected.has(workload)),
    };
  };
  if (labelSelectorSchema.safeParse(ofOwner).success) return selectionOf(ofOwner as object, false);

  const shared = lastingLabels(workload.members[0]?.labels ?? {})
    .filter(([key, value]) => workload.members.every(({ labels }) => labels[key] === value))
    .filter(
      ([key, value]) => labelSelectorSchema.safeParse({ matchLabels: { [key]: value } }).success,
    );
  if (shared.length === 0) return undefined;
  const isGuess = workload.pods.length > 0 && ownerKinds.includes(kindOf(workload));
  const byLabels = (matchLabels: Labels) => selectionOf({ matchLabels }, isGuess);
  const naming = shared.filter(([key]) => namingLabel.test(key));
  const [short, full] = [
    byLabels(Object.fromEntries(naming)),
    byLabels(Object.fromEntries(shared)),
  ];
  return naming.length > 0 && short.overlaps === full.overlaps ? short : full;
}

export function kindOf({ name }: ObservedWorkload): string {
  return name.split('/')[1] ?? '';
}

const ownerKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'];
const namingLabel = /^(app|k8s-app|name|component|app\.kubernetes\.io\/(name|instance|component))$/;
const maxNamedOverlaps = 3;
