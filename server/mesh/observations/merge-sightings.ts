import { networkContains } from '../../../mesh/policy/networks.ts';
import { lastingLabels } from '../model/lasting-labels.ts';
import type { Fact } from './fact.ts';

type WorkloadFact = Extract<Fact, { kind: 'workload' }>;

interface Dated {
  readonly fact: Fact;
  readonly lastMs: number;
}

/**
 * Returns what to store for a new sighting of a known row. A row has the newest connection, but a check of `cidrs` needs
 * the addresses of the others too. Those from before `sinceMs` are dropped.
 */
export function mergeSightings(known: Dated, next: Dated, sinceMs: number): Dated {
  if (known.fact.kind === 'workload' && next.fact.kind === 'workload')
    return { ...next, fact: withChangedLabels(known.fact, next.fact) };
  if (known.fact.kind !== 'connection' || next.fact.kind !== 'connection') return next;
  // An agent repeats its totals to each new server, whose policies may have changed since.
  const { requestRules } = next.lastMs > known.lastMs ? next.fact : known.fact;
  const otherRulesUntilMs =
    requestRules === known.fact.requestRules ? known.fact.otherRulesUntilMs : known.lastMs;
  const fact = { ...next.fact, requestRules, otherRulesUntilMs };
  if (next.fact.from.spiffe_id !== '' || !['plain', 'would_deny'].includes(next.fact.outcome))
    return { ...next, fact };
  const [newer, older] =
    next.lastMs >= known.lastMs ? [next.fact, known.fact] : [known.fact, next.fact];
  const networks = new Map(
    Object.entries(known.fact.earlierNetworks ?? {}).filter(([, atMs]) => atMs >= sinceMs),
  );
  if (older.from.address !== newer.from.address)
    addAddress(networks, older.from.address ?? '', Math.min(known.lastMs, next.lastMs));
  const earlierNetworks = networks.size > 0 ? Object.fromEntries(networks) : undefined;
  return {
    fact: { ...fact, from: newer.from, to: newer.to, earlierNetworks },
    lastMs: Math.max(known.lastMs, next.lastMs),
  };
}

/** Pods get new addresses without end, so beyond a limit the nearest entry grows into a network that has the address. */
function addAddress(networks: Map<string, number>, address: string, atMs: number): void {
  const isFull = networks.size >= maxNetworks && !networks.has(address);
  const [before, after] = (isFull && findNearest([...networks.keys()], address)) || [
    address,
    address,
  ];
  const lastMs = Math.max(atMs, networks.get(before) ?? 0);
  networks.delete(before);
  networks.set(after, lastMs);
}

function findNearest(networks: readonly string[], address: string): [string, string] | undefined {
  const known = networks.find((one) => networkContains(one, address));
  if (known !== undefined) return [known, known];
  for (let bits = address.includes(':') ? 127 : 31; bits >= 0; bits--) {
    const wider = `${address}/${bits}`;
    const nearest = networks.find((one) => networkContains(wider, one));
    if (nearest !== undefined) return [nearest, wider];
  }
  return undefined;
}

const maxNetworks = 8;

/** A row has the labels of one pod, but a selector must leave out those that other pods lacked. */
function withChangedLabels(known: WorkloadFact, next: WorkloadFact): WorkloadFact {
  const changed = new Set(known.changedLabels);
  if (known.labels !== next.labels) {
    for (const [key] of lastingLabels(next.workload, { ...known.labels, ...next.labels }))
      if (known.labels[key] !== next.labels[key]) changed.add(key);
  }
  if (changed.size === 0) return next;
  return { ...next, changedLabels: [...changed].slice(-maxChangedLabels) };
}

const maxChangedLabels = 32;
