/**
 * The durable record of what sidecars saw. Each kind of fact is one row in the database, with a count and the first and
 * last time that it was seen. Rows are per workload, never per pod, so their number does not grow with replicas or restarts.
 */
import { hash } from 'node:crypto';
import type { Labels } from '../../../common/kube/kube-object.ts';
import { isOutbound, isPlausible } from '../../../mesh/connections/connection-total.ts';
import { requestOf } from '../../../mesh/connections/requests.ts';
import type { SidecarReport } from '../../../mesh/xds/sidecar-report.ts';
import type { Connection } from '../report/connection-log.ts';

type Edge = Omit<Connection, 'count' | 'last_seen_ms'>;

export type Fact =
  /** `from` and `to` name the pods of the newest such connection. */
  | ({ readonly kind: 'connection' } & Edge)
  /** A sidecar of the workload reported. The labels and ports let a policy be evaluated while none of its pods runs. */
  | {
      readonly kind: 'workload';
      readonly workload: string;
      readonly labels: Labels;
      readonly httpPorts: readonly number[];
      /** The keys of the labels that have differed between its pods, or changed. */
      readonly changedLabels?: readonly string[];
    }
  /** A limit was reached, and connections of the workload were dropped. */
  | { readonly kind: 'overflow'; readonly workload: string }
  /** The node's agent was connected to a server. */
  | { readonly kind: 'node'; readonly node: string }
  /** The last report of an agent about its sidecars. `node` is the node's UID. */
  | ({ readonly kind: 'sidecars'; readonly node: string } & SidecarReport)
  /** The node's agent was connected to no server. The latest such period is from `fromMs` to the row's `lastMs`. */
  | { readonly kind: 'gap'; readonly node: string; readonly fromMs: number }
  /** The namespaces that exist. Servers before 0.6 pass over an unknown kind that has a `node`. */
  | { readonly kind: 'namespaces'; readonly node: string; readonly names: readonly string[] };

/** The `node` of a gap in which a server lost what it had recorded. */
export const everyNode = '*';
/** The `node` of a gap whose rows did not fit into the traffic Secret. */
export const droppedRows = '*dropped';

export type Observation<Kind extends Fact['kind'] = Fact['kind']> = Extract<
  Fact,
  { kind: Kind }
> & {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
};

/** Returns the key of a fact's row; `subject` is from `subjectOf`. */
export function keyOf(kind: Fact['kind'], subject: string): string {
  return hash('sha256', `${kind} ${subject}`, 'base64url').slice(0, 22);
}

export function subjectOf(fact: Fact): string {
  if (fact.kind === 'connection') return edgeOf(fact);
  return 'node' in fact ? fact.node : fact.workload;
}

/** Returns a key that is equal for connections that differ only in their pods. */
export function edgeOf(connection: Edge): string {
  const { from, to, port, outcome } = connection;
  const called = stableName(to.workload) || to.name;
  const parts = [callerNameOf(connection), from.spiffe_id, called, to.spiffe_id, port, outcome];
  return `${parts.join(' ')} ${requestOf(connection) ?? ''}`.trimEnd();
}

/** Returns the name under which a caller's connections are stored. A plaintext client has no identity, so it keeps its own name. */
export function callerNameOf({ from, outcome }: Edge): string {
  const isShared = from.spiffe_id !== '' || isOutbound(outcome);
  return (isShared ? sharedName(from.workload) : stableName(from.workload)) || from.name;
}

/** Returns a fact's lane: the rows of one workload with one outcome. So neither a port scan nor another workload displaces its callers. */
export function laneOf(fact: Fact): string {
  if (fact.kind !== 'connection') return fact.kind;
  const reporter = isOutbound(fact.outcome) ? callerNameOf(fact) : stableName(fact.to.workload);
  return `${reporter} ${fact.outcome}`;
}

/** Returns the namespace whose sidecar reported a fact; for one about nodes, the empty string. */
export function ownerOf(fact: Fact): string {
  if (fact.kind !== 'connection') return 'workload' in fact ? namespaceOf(fact.workload) : '';
  return namespaceOf((isOutbound(fact.outcome) ? fact.from : fact.to).name);
}

/** Returns false for a row that a server of version 0.3 stored without today's checks. */
export function isValid(fact: Fact): boolean {
  if (fact.kind !== 'connection')
    return 'node' in fact || fact.workload.length <= maxWorkloadLength;
  const ends = [fact.from, fact.to];
  return (
    ends.every(({ workload }) => workload.length <= maxWorkloadLength) &&
    isPlausible(
      ends.map((end) => end.spiffe_id),
      fact,
    )
  );
}

/** Maps the workloads that run once under a new name, such as bare pods and Jobs, to one name for each kind and namespace. */
export function sharedName(workload: string): string {
  return stableName(workload).replace(/^([^/]+\/(Pod|Job|Workflow|TaskRun)\/).*/, '$1');
}

/** Maps a CronJob's Jobs, whose names end with their scheduled minute, to the CronJob. */
export function stableName(workload: string): string {
  return workload.replace(/\/Job\/(.+)-\d{8}$/, '/CronJob/$1');
}

/** Returns the namespace from the `NAMESPACE/…` name of a pod, Service or workload. */
export function namespaceOf(name: string): string {
  const slash = name.indexOf('/');
  return slash < 0 ? name : name.slice(0, slash);
}

/** A namespace, a kind and a name. */
const maxWorkloadLength = 600;
