import type { PortRange } from './sidecar.ts';

/** Sorts ranges, and merges those that overlap. */
export function mergeRanges(ranges: readonly PortRange[]): PortRange[] {
  const merged: [number, number][] = [];
  for (const [first, last] of ranges.toSorted(([a], [b]) => a - b)) {
    const before = merged.at(-1);
    if (before !== undefined && first <= before[1]) before[1] = Math.max(before[1], last);
    else merged.push([first, last]);
  }
  return merged;
}

export function intersectRanges(
  some: readonly PortRange[],
  others: readonly PortRange[],
): PortRange[] {
  return some
    .flatMap(([first, last]) =>
      others.map(([from, to]): PortRange => [Math.max(first, from), Math.min(last, to)]),
    )
    .filter(([first, last]) => first <= last);
}
