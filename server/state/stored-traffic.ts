// Observed traffic and the console's history go into a Secret of their own, now and then. What a successor cannot find
// there becomes a gap in its observations.
import type { Connection } from '../datastore/sqlite/connection.ts';
import { schemaVersion } from '../datastore/sqlite/migrations.ts';
import { readColumns, type Tables } from '../datastore/sqlite/table-rows.ts';
import { everyNode, keyOf, type Fact } from '../mesh/observations/fact.ts';
import { maxSecretBytes, pack, unpack } from './state-format.ts';

interface StoredTraffic {
  readonly schema: number;
  readonly tables: Tables;
  /** The time from which observations may be missing. */
  readonly missingFromMs: number;
  /** The holder that wrote all its observations as it stopped. Agents report later calls to its successor. */
  readonly closedBy?: string | undefined;
}

/** Packs as many of the most recently seen rows as fit into a Secret. */
export function packTraffic(connection: Connection, nowMs: number, closedBy?: string): Buffer {
  const all = connection.get('SELECT count(*) AS n, min(first_ms) AS first FROM mesh_observations');
  for (let limit = maxRows; ; limit = Math.floor(limit / 2)) {
    const newest = (source: string, count: number) =>
      readColumns(connection, `${source} DESC LIMIT ${count}`);
    const isWhole = Number(all?.['n']) <= limit;
    const packed = pack({
      schema: schemaVersion,
      tables: {
        mesh_observations: newest('mesh_observations ORDER BY last_ms', limit),
        history: newest('history ORDER BY seq', Math.floor(limit / 8)),
      },
      missingFromMs: isWhole ? nowMs : Number(all?.['first']),
      closedBy: isWhole ? closedBy : undefined,
    } satisfies StoredTraffic);
    if (packed.length <= maxSecretBytes) return packed;
  }
}

/** Returns undefined for a missing or damaged value. The server then observes from the beginning, and its reports say so. */
export function findTraffic(packed: Buffer = Buffer.of()): StoredTraffic | undefined {
  try {
    return unpack('the traffic', packed) as StoredTraffic;
  } catch {
    return undefined;
  }
}

/** Returns the rows to load. Unless `lastHolder` wrote them as it stopped, they include a gap for each cluster. */
export function trafficTables(stored: StoredTraffic, lastHolder: string, nowMs: number): Tables[] {
  if (stored.closedBy === lastHolder) return [stored.tables];
  const { mesh_observations: rows = {}, ...others } = stored.tables;
  const gapKey = keyOf('gap', everyNode);
  const withoutOldGaps = Object.entries(rows).map(
    ([name, cells]) => [name, cells.filter((_, at) => rows['key']?.[at] !== gapKey)] as const,
  );
  const fact: Fact = { kind: 'gap', node: everyNode, fromMs: stored.missingFromMs };
  const gaps = [...new Set(rows['cluster'])].map((cluster) => ({
    mesh_observations: {
      cluster: [cluster],
      key: [gapKey],
      seq: [1],
      count: [0],
      first_ms: [nowMs],
      last_ms: [nowMs],
      data: [JSON.stringify(fact)],
    },
  }));
  return [{ ...others, mesh_observations: Object.fromEntries(withoutOldGaps) }, ...gaps];
}

/** About as many as can fit. */
const maxRows = 16_000;
