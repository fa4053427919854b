import type { MeshView } from '../mesh-view.ts';
import type { Connection } from '../report/connection-log.ts';
import { edgeOf } from './fact.ts';

type Matches = (connection: Connection) => boolean;

/** Returns the stored connections, one for each pair of workloads, newest first. All servers return the same list. */
export function workloadConnections(
  { observations }: Pick<MeshView, 'observations'>,
  matches: Matches,
): Connection[] {
  return observations
    .all('connection')
    .map((row) => ({ ...row, last_seen_ms: row.lastMs }))
    .filter(matches)
    .sort(newestFirst);
}

/**
 * Returns the connections that this server has per pod, merged with the stored ones, newest first. A stored connection is
 * added if it is newer than every local one between its two workloads. It gets the part of the count that the local ones lack.
 */
export function knownConnections(
  mesh: Pick<MeshView, 'observations' | 'connections'>,
  matches: Matches,
  matchesStored = matches,
): Connection[] {
  const local = Map.groupBy(mesh.connections.list(matches), edgeOf);
  for (const stored of workloadConnections(mesh, matchesStored)) {
    const edge = edgeOf(stored);
    const known = local.get(edge) ?? [];
    if (known.some((one) => one.last_seen_ms >= stored.last_seen_ms)) continue;
    const others = known.filter(
      ({ from, to }) => from.name !== stored.from.name || to.name !== stored.to.name,
    );
    const count = others.reduce((rest, one) => rest - one.count, stored.count);
    local.set(edge, [{ ...stored, count: Math.max(1, count) }, ...others]);
  }
  return [...local.values()].flat().sort(newestFirst);
}

function newestFirst(a: Connection, b: Connection): number {
  return b.last_seen_ms - a.last_seen_ms;
}
