import type { Pod } from '../model/facts.ts';

/** A finding, the number of pods that have it, and the first of their keys. */
export interface PodFinding {
  readonly text: string;
  readonly count: number;
  readonly first: string;
}

type Find = (pod: Pod) => string | undefined;

export function findingsOf(pods: readonly Pod[], find: Find): PodFinding[] {
  const all = [];
  for (const pod of pods) {
    const text = find(pod);
    if (text !== undefined) all.push({ text, count: 1, first: pod.key });
  }
  return addUp(all);
}

/** Returns one line for each distinct finding, with the first pod that has it. */
export function describeFindings(findings: readonly PodFinding[]): string[] {
  return addUp(findings)
    .map(
      ({ text, count, first }) =>
        `pod ${first}${count > 1 ? ` and ${count - 1} more` : ''}: ${text}`,
    )
    .sort();
}

function addUp(findings: readonly PodFinding[]): PodFinding[] {
  return [...Map.groupBy(findings, ({ text }) => text).values()].map((group) =>
    group.reduce((a, b) => ({ ...(a.first < b.first ? a : b), count: a.count + b.count })),
  );
}
