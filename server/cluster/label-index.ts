import { Groups } from '../../common/collections/groups.ts';
import type { Labels } from '../../common/kube/kube-object.ts';
import { matchesRequirements, type LabelRequirement } from '../../common/kube/label-selector.ts';

/** Finds the items that a label selector matches, without looking at the others. */
export class LabelIndex<T extends { readonly labels: Labels }> {
  readonly #all: readonly T[];
  readonly #byLabel = new Groups<T>();

  constructor(items: readonly T[]) {
    this.#all = items;
    for (const item of items)
      for (const label of Object.entries(item.labels)) this.#byLabel.add(label.join('='), item);
  }

  matching(selector: readonly LabelRequirement[]): T[] {
    const labels = findRarestLabels(selector, (label) => this.#byLabel.of(label).size);
    const candidates = labels?.flatMap((label) => [...this.#byLabel.of(label)]) ?? this.#all;
    return candidates.filter((item) => matchesRequirements(selector, item.labels));
  }
}

/**
 * Returns labels as `KEY=VALUE`, of which all that the selector matches has one. It chooses the
 * requirement with the lowest count. Returns undefined if the selector requires no value.
 */
export function findRarestLabels(
  selector: readonly LabelRequirement[],
  countOf: (label: string) => number,
): string[] | undefined {
  const total = (labels: readonly string[]) =>
    labels.reduce((sum, label) => sum + countOf(label), 0);
  return requiredLabels(selector).sort((a, b) => total(a) - total(b))[0];
}

/** Returns the alternatives of each requirement that needs a value, as `KEY=VALUE`. */
export function requiredLabels(selector: readonly LabelRequirement[]): string[][] {
  return selector
    .filter(({ operator }) => operator === 'In')
    .map(({ key, values }) => [...new Set(values)].map((value) => `${key}=${value}`));
}
