// The compact form of a cluster's observations in the traffic Secret. Each distinct text is stored
// once, and each column is a list of its own, which compresses well. A row's key is computed again.
import type { SharedTexts } from '../../common/text/shared-texts.ts';
import { namespaceOf, type Fact } from '../mesh/observations/fact.ts';
import type { Connection } from '../mesh/report/connection-log.ts';
import { mapSteps, type Steps } from '../mesh/report/steps.ts';

/** An observation, with its parts as JSON. One that is no connection has only `rest`. */
export interface TrafficRow {
  /** The two ends without the names of their pods, which change far more often. */
  readonly from: string;
  readonly to: string;
  readonly fromName: string;
  readonly toName: string;
  readonly rest: string;
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface TrafficColumns {
  /** Times are stored as ages before this one. */
  readonly atMs: number;
  readonly texts: readonly string[];
  /** Each row has a place in each list. A text is given by its place in `texts`. */
  readonly columns: Readonly<Record<keyof TrafficRow, readonly number[]>>;
}

export function rowOf(
  fact: Fact,
  seen: Pick<TrafficRow, 'count' | 'firstMs' | 'lastMs'>,
  texts: SharedTexts,
): TrafficRow {
  const { count, firstMs, lastMs } = seen;
  if (fact.kind !== 'connection')
    return {
      from: '',
      to: '',
      fromName: '',
      toName: '',
      rest: JSON.stringify(fact),
      count,
      firstMs,
      lastMs,
    };
  const { from, to, ...rest } = fact;
  const textOf = (end: Connection['from']) =>
    texts.share(JSON.stringify(end.kind === 'pod' ? { ...end, name: undefined } : end));
  const podOf = ({ kind, name }: Connection['from']) => (kind === 'pod' ? name : '');
  return {
    from: textOf(from),
    to: textOf(to),
    fromName: podOf(from),
    toName: podOf(to),
    rest: texts.share(JSON.stringify(rest)),
    count,
    firstMs,
    lastMs,
  };
}

export function factOf({ from, to, fromName, toName, rest }: TrafficRow): Fact {
  if (from === '') return JSON.parse(rest) as Fact;
  const endOf = (text: string, pod: string) => {
    const end = JSON.parse(text) as Partial<Connection['from']> & { readonly workload: string };
    const anyPod = `${namespaceOf(end.workload)}/${end.workload.replace(/.*\//, '')}-*`;
    return { ...end, name: end.name ?? (pod || anyPod) };
  };
  return { ...JSON.parse(rest), from: endOf(from, fromName), to: endOf(to, toName) } as Fact;
}

/**
 * Leaves out what no policy depends on: the names of the pods, and all but the first digit of the
 * count. Times are rounded down to whole minutes and days before `atMs`, so that the totals which
 * agents repeat replace the row.
 */
export function withoutDetails(row: TrafficRow, atMs: number): TrafficRow {
  const rounded = (ms: number, unitMs: number) => atMs - Math.ceil((atMs - ms) / unitMs) * unitMs;
  const scale = 10 ** (String(row.count).length - 1);
  const lastMs = rounded(row.lastMs, 60_000);
  return {
    ...row,
    fromName: '',
    toName: '',
    count: Math.floor(row.count / scale) * scale,
    firstMs: rounded(row.firstMs, 86_400_000),
    lastMs,
  };
}

export function* toColumns(rows: readonly TrafficRow[], atMs: number): Steps<TrafficColumns> {
  const distinct = new Set<string>();
  yield* mapSteps(rows, (row) => {
    for (const name of textColumns) distinct.add(row[name]);
  });
  const texts = [...distinct].sort();
  yield;
  const places = new Map(texts.map((text, place) => [text, place]));
  const numbered = yield* mapSteps(rows, (row) => {
    const [from = 0, to = 0, fromName = 0, toName = 0, rest = 0] = textColumns.map((name) =>
      places.get(row[name]),
    );
    return {
      from,
      to,
      fromName,
      toName,
      rest,
      count: row.count,
      firstMs: atMs - row.firstMs,
      lastMs: atMs - row.lastMs,
    };
  });
  numbered.sort((a, b) => a.to - b.to || a.from - b.from || a.rest - b.rest);
  const entries = yield* mapSteps(allColumns, (name) => {
    const before = (at: number) =>
      differenceColumns.has(name) ? (numbered[at - 1]?.[name] ?? 0) : 0;
    return [name, numbered.map((row, at) => row[name] - before(at))];
  });
  return { atMs, texts, columns: Object.fromEntries(entries) as TrafficColumns['columns'] };
}

export function fromColumns({ atMs, texts, columns }: TrafficColumns): TrafficRow[] {
  const sums = { from: 0, to: 0, rest: 0 };
  return columns.count.map((count, at) => {
    const cell = (name: keyof TrafficRow) => columns[name][at] ?? 0;
    const next = (name: keyof typeof sums) => texts[(sums[name] += cell(name))] ?? '';
    return {
      from: next('from'),
      to: next('to'),
      fromName: texts[cell('fromName')] ?? '',
      toName: texts[cell('toName')] ?? '',
      rest: next('rest'),
      count,
      firstMs: atMs - cell('firstMs'),
      lastMs: atMs - cell('lastMs'),
    };
  });
}

const textColumns = ['from', 'to', 'fromName', 'toName', 'rest'] as const;
const allColumns = [...textColumns, 'count', 'firstMs', 'lastMs'] as const;
/** The rows are sorted by these, so each holds the difference from the row before. */
const differenceColumns: ReadonlySet<string> = new Set(['to', 'from', 'rest']);
