import { isOutbound } from '../report/connection-log.ts';
import { laneOf, namespaceOf, type Fact } from './fact.ts';

/** A group of rows that share a limit. */
type Bucket = readonly [name: string, limit: number];

/**
 * Decides which observations may be stored. A row counts against the namespace whose sidecar reported it, and there against
 * the namespace of the other end. So neither its reports nor its calls let one namespace use up the rows of another.
 */
export class RowQuota {
  /** What each row was charged, by key. */
  readonly #rows = new Map<string, { readonly buckets: Bucket[]; readonly units: number }>();
  readonly #used = new Map<string, number>();

  /** Charges a row that is new or has changed. Returns false, and charges nothing, if it does not fit. */
  admit(key: string, fact: Fact): boolean {
    const [buckets, units] = [bucketsOf(fact), unitsOf(fact)];
    const more = units - (this.#rows.get(key)?.units ?? 0);
    const fits = ([name, limit]: Bucket) => (this.#used.get(name) ?? 0) + more <= limit;
    const isReserved = fits([`namespace ${ownerOf(fact)}`, reservedUnits]);
    if (more > 0 && !buckets.every((one) => fits(one) || (one === cluster && isReserved)))
      return false;
    this.#charge(key, buckets, units);
    return true;
  }

  /** Charges a row that a server has stored, whether it fits or not. */
  add(key: string, fact: Fact): void {
    this.#charge(key, bucketsOf(fact), unitsOf(fact));
  }

  clear(): void {
    this.#rows.clear();
    this.#used.clear();
  }

  #charge(key: string, buckets: Bucket[], units: number): void {
    const before = this.#rows.get(key);
    for (const [name] of before?.buckets ?? []) this.#use(name, -(before?.units ?? 0));
    for (const [name] of buckets) this.#use(name, units);
    this.#rows.set(key, { buckets, units });
  }

  #use(name: string, units: number): void {
    this.#used.set(name, (this.#used.get(name) ?? 0) + units);
  }
}

/** Half of a namespace's rows are kept for the calls that policies are made from. A full namespace can still record its overflows. */
function bucketsOf(fact: Fact): Bucket[] {
  if ('node' in fact) return [[fact.kind, maxNodes]];
  const own = ownerOf(fact);
  if (fact.kind === 'overflow') return [[`overflows ${own}`, maxOverflows]];
  const ofNamespace = `namespace ${own}`;
  if (fact.kind === 'workload') return [[ofNamespace, maxPerNamespace], cluster];
  const isAccepted = fact.outcome === 'mtls' || fact.outcome === 'plain';
  const { name, spiffe_id: id } = isOutbound(fact.outcome) ? fact.to : fact.from;
  // The ID of a service account usually names the namespace of a pod that is gone.
  const peer = namespaceOf(name) || (/\/ns\/([^/]{1,63})\//.exec(id)?.[1] ?? '');
  return [
    [`lane ${laneOf(fact)} ${peer}`, maxPerLane],
    [`peer ${own} ${peer}`, peer === own ? Infinity : maxPerPeer],
    [ofNamespace, isAccepted ? maxPerNamespace : maxPerNamespace / 2],
    cluster,
  ];
}

function ownerOf(fact: Fact): string {
  if (fact.kind !== 'connection') return 'workload' in fact ? namespaceOf(fact.workload) : '';
  return namespaceOf((isOutbound(fact.outcome) ? fact.from : fact.to).name);
}

/** A namespace's row counts once for each KiB, so an ordinary one counts once. */
function unitsOf(fact: Fact): number {
  return 'node' in fact ? 1 : Math.ceil(JSON.stringify(fact).length / 1024);
}

const maxPerLane = 1_024;
const maxPerPeer = 10_000;
const maxPerNamespace = 50_000;
const cluster: Bucket = ['cluster', 100_000];
/** What a namespace may store even in a full cluster. */
const reservedUnits = 1_000;
const maxOverflows = 5_000;
const maxNodes = 50_000;
