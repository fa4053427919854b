/** Chooses the label selector of a workload's suggested policy. It must also match the pods of the workload's next release. */
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import { labelSelectorSchema, matchesLabels } from '../../../common/kube/label-selector.ts';
import type { MeshView } from '../mesh-view.ts';
import type { ObservedWorkload } from './observed-workloads.ts';

interface Selection {
  readonly podSelector: object;
  /** The other workloads that it matches. */
  readonly alsoSelected: readonly string[];
  /** True if the workload has an owner whose selector could not be read. */
  readonly isGuess: boolean;
}

/** Returns the selectors of the workloads' owners by workload. Those that the server may not list are missing. */
export async function readOwnerSelectors(
  client: MeshView['client'],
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

/** Returns the owner's selector, which cannot change, or else the labels that seem to last. Returns undefined if there are none. */
export function selectorFor(
  workload: ObservedWorkload,
  all: readonly ObservedWorkload[],
  ofOwner: unknown,
): Selection | undefined {
  const selectionOf = (podSelector: object, isGuess: boolean): Selection => {
    const selector = labelSelectorSchema.parse(podSelector);
    const others = all.filter(
      (other) =>
        other !== workload && other.members.some(({ labels }) => matchesLabels(selector, labels)),
    );
    return { podSelector, isGuess, alsoSelected: others.map(({ name }) => name) };
  };
  if (labelSelectorSchema.safeParse(ofOwner).success) return selectionOf(ofOwner as object, false);

  const shared = Object.entries(workload.members[0]?.labels ?? {})
    .filter(
      ([key, value]) =>
        !changingLabel.test(key) && workload.members.every(({ labels }) => labels[key] === value),
    )
    .filter(
      ([key, value]) => labelSelectorSchema.safeParse({ matchLabels: { [key]: value } }).success,
    )
    .sort(([a], [b]) => (a < b ? -1 : 1));
  if (shared.length === 0) return undefined;
  const isGuess = workload.pods.length > 0 && ownerKinds.includes(kindOf(workload));
  const byLabels = (matchLabels: Labels) => selectionOf({ matchLabels }, isGuess);
  const naming = shared.filter(([key]) => namingLabel.test(key));
  const [short, full] = [
    byLabels(Object.fromEntries(naming)),
    byLabels(Object.fromEntries(shared)),
  ];
  return naming.length > 0 && short.alsoSelected.length === full.alsoSelected.length ? short : full;
}

export function kindOf({ name }: ObservedWorkload): string {
  return name.split('/')[1] ?? '';
}

const ownerKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'];
const namingLabel = /^(app|k8s-app|name|component|app\.kubernetes\.io\/(name|instance|component))$/;
const changingLabel =
  /(^|\/)(chart|controller-uid|job-name|job-completion-index|pod-name|pod-index|pod-template-generation)$|(^|[-_./])(hash|version|revision|commit|build|sha|tag)$/;
