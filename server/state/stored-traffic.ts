// Observed traffic and the console's history go into a Secret of their own, now and then. What a
// successor cannot find there becomes a gap in its observations.
//
// The value holds every row of the namespaces that exist. If that takes too much space, mTLS
// connections lose their details. Only if that is still too much are rows dropped.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SharedTexts } from '../../common/text/shared-texts.ts';
import { observationOf } from '../datastore/observation-store.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import { schemaVersion } from '../datastore/sqlite/migrations.ts';
import { readColumns, type Tables } from '../datastore/sqlite/table-rows.ts';
import { droppedRows, everyNode, keyOf, subjectOf, type Fact } from '../mesh/observations/fact.ts';
import { inTurns, mapSteps, waitFor, type Steps } from '../mesh/report/steps.ts';
import { maxSecretBytes, pack, unpack } from './state-format.ts';
import {
  factOf,
  fromColumns,
  rowOf,
  toColumns,
  withoutDetails,
  type TrafficColumns,
  type TrafficRow,
} from './traffic-columns.ts';

/** The value as it is stored. Version 0.5 finds no `schema` in it, and so starts without it. */
interface PackedTraffic {
  readonly rowSchema: number;
  readonly clusters: Readonly<Record<string, TrafficColumns>>;
  readonly history: Tables[string];
  readonly writtenMs: number;
  /** The number of rows that did not fit. */
  readonly dropped: number;
  /** The holder that wrote its observations as it stopped. Agents report later calls to its successor. */
  readonly closedBy?: string | undefined;
}

/** The value as a server loads it, and as version 0.5 stored it. */
interface StoredTraffic {
  readonly schema: number;
  readonly tables: Tables;
  /** The time from which observations may be missing. */
  readonly missingFromMs: number;
  /** Version 0.5 did not store it. */
  readonly dropped?: number;
  readonly closedBy?: string | undefined;
}

interface ReadRow {
  readonly cluster: string;
  readonly row: TrafficRow;
  readonly kind: 'mtls' | 'sidecars' | 'other';
  /** Rows with a lower rank are dropped first. */
  readonly rank: number;
}

/** Returns the value for the Secret. It reads the database over many turns of the event loop. */
export function packTraffic(
  connection: Connection,
  nowMs: number,
  closedBy?: string,
): Promise<Buffer> {
  return inTurns(packSteps(connection, nowMs, closedBy));
}

/** Returns undefined for a missing or damaged value. The server then observes from the beginning, and its reports say so. */
export function findTraffic(packed: Buffer = Buffer.of()): StoredTraffic | undefined {
  try {
    const value = unpack('the traffic', packed) as StoredTraffic | PackedTraffic;
    if ('tables' in value) return value;
    const { rowSchema: schema, clusters, history, writtenMs, dropped, closedBy } = value;
    const tables = { mesh_observations: observationColumns(clusters), history };
    return { schema, tables, missingFromMs: writtenMs, dropped, closedBy };
  } catch {
    return undefined;
  }
}

/** Says how full a value is. From a `usedRatio` of 1, rows are dropped. Throws if it is damaged. */
export function trafficUse(packed: Buffer): { usedRatio: number; dropped: number } {
  const { dropped = 0 } = unpack('the traffic', packed) as Partial<PackedTraffic>;
  return { usedRatio: packed.length / maxSecretBytes, dropped };
}

/**
 * Returns the rows to load. They include a gap for each cluster if rows were dropped, and another
 * unless `lastHolder` wrote them as it stopped. Each replaces only an earlier gap of its own kind.
 */
export function trafficTables(stored: StoredTraffic, lastHolder: string, nowMs: number): Tables[] {
  const { mesh_observations: rows = {}, ...others } = stored.tables;
  const fromMs = stored.missingFromMs;
  // After dropping rows, version 0.5 named the time of the first observation.
  const hasDropped =
    stored.dropped === undefined
      ? stored.closedBy === undefined &&
        (rows['first_ms'] ?? []).every((ms) => Number(ms) >= fromMs)
      : stored.dropped > 0;
  const nodes = [
    ...(hasDropped ? [droppedRows] : []),
    ...(stored.closedBy === lastHolder ? [] : [everyNode]),
  ];
  const keys = new Set<unknown>(nodes.map((node) => keyOf('gap', node)));
  const withoutOldGaps = Object.entries(rows).map(
    ([name, cells]) => [name, cells.filter((_, at) => !keys.has(rows['key']?.[at]))] as const,
  );
  const gaps = [...new Set(rows['cluster'])].flatMap((cluster) =>
    nodes.map((node, at) => ({
      mesh_observations: {
        cluster: [cluster],
        key: [keyOf('gap', node)],
        seq: [1 + at],
        count: [0],
        first_ms: [nowMs],
        last_ms: [nowMs],
        data: [JSON.stringify({ kind: 'gap', node, fromMs } satisfies Fact)],
      },
    })),
  );
  return [{ ...others, mesh_observations: Object.fromEntries(withoutOldGaps) }, ...gaps];
}

function* packSteps(connection: Connection, nowMs: number, closedBy?: string): Steps<Buffer> {
  const history = readHistory(connection);
  const { rows, unread } = yield* readRows(connection, nowMs);
  const packRows = function* (kept: readonly ReadRow[], dropped: number): Steps<Buffer> {
    const clusters: Record<string, TrafficColumns> = {};
    for (const [cluster, own] of Map.groupBy(kept, (read) => read.cluster))
      clusters[cluster] = yield* toColumns(
        own.map(({ row }) => row),
        nowMs,
      );
    const value = {
      rowSchema: schemaVersion,
      clusters,
      history,
      writtenMs: nowMs,
      dropped,
      closedBy,
    };
    yield* waitFor(nextTurn());
    return pack(value satisfies PackedTraffic);
  };
  if (rows.length <= maxDetailedRows) {
    const whole = yield* packRows(rows, unread);
    if (whole.length <= maxDetailedBytes) return whole;
  }
  // Agents repeat their reports about sidecars to each new server.
  const needed = yield* mapSteps(
    rows.filter(({ kind }) => kind !== 'sidecars').sort(byRank),
    (read) => (read.kind === 'mtls' ? { ...read, row: withoutDetails(read.row, nowMs) } : read),
  );
  for (let count = needed.length; ;) {
    const packed = yield* packRows(needed.slice(0, count), unread + needed.length - count);
    if (packed.length <= maxSecretBytes) return packed;
    count = Math.floor(count * Math.max(0.5, (0.95 * maxSecretBytes) / packed.length));
  }
}

/** Returns the rows of the namespaces that exist, and the number of those that were too many to hold. */
function* readRows(
  connection: Connection,
  nowMs: number,
): Steps<{ rows: ReadRow[]; unread: number }> {
  const texts = new SharedTexts(maxSharedLength, maxSharedTexts);
  const rows: ReadRow[] = [];
  let unread = 0;
  const lists = readNamespaceLists(connection);
  const lastRowId = Number(
    connection.get('SELECT max(rowid) AS id FROM mesh_observations')?.['id'],
  );
  for (let rowId = 0; rowId < lastRowId; rowId += pageSize) {
    const page = connection.all(livingRows, rowId, rowId + pageSize, lists.names, lists.atMs);
    yield* mapSteps(page, (found) => {
      const stored = observationOf(found);
      const fact = JSON.parse(stored.data) as Fact;
      const ageMs = nowMs - stored.lastMs;
      if (fact.kind === 'sidecars' && ageMs > recentMs) return;
      const row = rowOf(fact, stored, texts);
      rows.push({
        cluster: texts.share(String(found['cluster'])),
        row,
        kind: kindOf(fact),
        rank: rankOf(fact, ageMs),
      });
    });
    if (rows.length > 1.25 * maxRows) unread += rows.sort(byRank).splice(maxRows).length;
    yield* waitFor(nextTurn());
  }
  return { rows, unread };
}

/** Returns two JSON values: each `CLUSTER NAMESPACE/` that exists, and by cluster when that was noted. */
function readNamespaceLists(connection: Connection): { names: string; atMs: string } {
  const sql =
    'SELECT * FROM mesh_observations WHERE cluster IN (SELECT DISTINCT cluster FROM mesh_observations) AND key = ?';
  const lists = connection.all(sql, keyOf('namespaces', everyNode)).map((found) => {
    const { data, lastMs } = observationOf(found);
    return {
      cluster: String(found['cluster']),
      lastMs,
      ...(JSON.parse(data) as { names: string[] }),
    };
  });
  return {
    names: JSON.stringify(
      lists.flatMap(({ cluster, names }) => names.map((name) => `${cluster} ${name}/`)),
    ),
    atMs: JSON.stringify(Object.fromEntries(lists.map(({ cluster, lastMs }) => [cluster, lastMs]))),
  };
}

function kindOf(fact: Fact): ReadRow['kind'] {
  if (fact.kind === 'sidecars') return 'sidecars';
  return fact.kind === 'connection' && fact.outcome === 'mtls' ? 'mtls' : 'other';
}

/** Agents repeat recent connections to the next server, so those give way first, and then the oldest rows. */
function rankOf({ kind }: Fact, ageMs: number): number {
  if (kind === 'gap') return Number.MAX_SAFE_INTEGER;
  return kind === 'connection' && ageMs < recentMs ? -Number.MAX_SAFE_INTEGER / 2 : -ageMs;
}

function byRank(a: ReadRow, b: ReadRow): number {
  return b.rank - a.rank;
}

function readHistory(connection: Connection): Tables[string] {
  for (let limit = maxHistoryRows; ; limit = Math.floor(limit / 2)) {
    const history = readColumns(connection, `history ORDER BY seq DESC LIMIT ${limit}`);
    if (pack(history).length <= maxHistoryBytes) return history;
  }
}

function observationColumns(clusters: PackedTraffic['clusters']): Tables[string] {
  const keys = new Set<string>();
  const rows = Object.entries(clusters).flatMap(([cluster, columns]) =>
    fromColumns(columns)
      .sort((a, b) => a.lastMs - b.lastMs)
      .map((row, at) => {
        const fact = factOf(row);
        const todaysKey = keyOf(fact.kind, subjectOf(fact));
        // Version 0.3 stored a row for each short-lived pod, and these share today's key.
        const key = keys.has(`${cluster} ${todaysKey}`) ? `${todaysKey} ${at}` : todaysKey;
        keys.add(`${cluster} ${key}`);
        const { count, firstMs: first_ms, lastMs: last_ms } = row;
        return {
          cluster,
          key,
          seq: firstPosition + at,
          count,
          first_ms,
          last_ms,
          data: JSON.stringify(fact),
        };
      }),
  );
  const names = ['cluster', 'key', 'seq', 'count', 'first_ms', 'last_ms', 'data'] as const;
  return Object.fromEntries(names.map((name) => [name, rows.map((row) => row[name])]));
}

/**
 * Leaves out the rows of deleted namespaces, which can be ten times as many as the others. A
 * stopping server has only seconds, so they are not parsed here. `reporter` follows `ownerOf`. A row
 * that is newer than the list of namespaces may be of one that the list lacks.
 */
const livingRows = `SELECT * FROM (
    SELECT *, iif(data ->> 'outcome' IN ('sent_plain', 'unreachable'), data ->> '$.from.name',
      coalesce(data ->> '$.to.name', data ->> 'workload')) AS reporter
    FROM mesh_observations WHERE rowid > ? AND rowid <= ? LIMIT -1 OFFSET 0
  ) WHERE reporter IS NULL
    OR cluster || ' ' || substr(reporter, 1, instr(reporter, '/')) IN (SELECT value FROM json_each(?))
    OR last_ms > coalesce((SELECT value FROM json_each(?) WHERE json_each.key = cluster), -1)`;
const pageSize = 2_000;
/** After those of the two gaps. */
const firstPosition = 3;
const recentMs = 600_000;
/** Below the size from which `k8s check` warns, because leaving out the details frees much. */
const maxDetailedBytes = 0.75 * maxSecretBytes;
/** More never fit with their details, or at all. */
const maxDetailedRows = 50_000;
const maxRows = 160_000;
const maxHistoryRows = 2_000;
const maxHistoryBytes = 128 * 1024;
const maxSharedLength = 1_024;
const maxSharedTexts = 50_000;
