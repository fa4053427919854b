import type { ClusterReader } from '../../../common/catalog/finding.ts';
import type { Clock } from '../../../common/clock/clock.ts';
import { readNodeReports } from './node-reports.ts';

type LossesByNode = ReadonlyMap<string, readonly string[]>;

/**
 * Returns a function that says what the redirect rules lose on each node's kernel, for `mesh status`. That takes a request for each
 * node, so an answer is kept for minutes. Nodes that cannot be read within seconds are left out; `k8s check` reports those.
 */
export function createKernelLosses(api: ClusterReader, clock: Clock): () => Promise<LossesByNode> {
  let last: { readonly atMs: number; readonly losses: Promise<LossesByNode> } | undefined;
  const read = async () => {
    const reports = await readNodeReports(api, AbortSignal.timeout(patienceMs)).catch(() => []);
    return new Map([...reports].map(([node, one]) => [node, 'lost' in one ? one.lost : []]));
  };
  return () => {
    if (last === undefined || clock.now() - last.atMs >= keepMs)
      last = { atMs: clock.now(), losses: read() };
    return last.losses;
  };
}

const patienceMs = 5_000;
const keepMs = 300_000;
