import { Alarm } from '../../common/clock/alarm.ts';
import type { Clock } from '../../common/clock/clock.ts';
import type { Logger } from '../../common/log/logger.ts';
import {
  joinsReplicas,
  keyOfTotal,
  keepTotal,
  takeReplicas,
  type ConnectionTotal,
} from '../../mesh/connections/connection-total.ts';
import { RecentPods } from '../../mesh/connections/recent-pods.ts';
import { boundedRequest, requestOf } from '../../mesh/connections/requests.ts';

/** `mesh.proto` explains the fields. */
type ReportedTotal = ConnectionTotal & { readonly added: number; readonly overflowed: boolean };

/** The total of one pod's connections with the same outcome, peer, port and request. */
interface Tally {
  readonly outcome: string;
  total: ConnectionTotal;
  /** The newest total that a server acknowledged, and which server process that was. */
  acknowledged?: { readonly total: ConnectionTotal; readonly serverRun: string };
  /** Until then, further connections need no report. */
  delayedUntilMs?: number;
}

interface PodTallies {
  readonly tallies: Map<string, Tally>;
  /** The number of tallies that were evicted before any server acknowledged them. */
  dropped: number;
  /** The value of `dropped` at the last acknowledged report. */
  droppedReported: number;
}

/** See `ReportConnectionsResponse`. */
interface Receipt {
  readonly server_run: string;
  readonly routine?: readonly number[];
  readonly routine_delay_ms?: number;
}

interface ConnectionCountsOptions {
  readonly report: (totals: readonly ReportedTotal[], signal: AbortSignal) => Promise<Receipt>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Adds up the connections of the node's sidecars. Reports hold totals, so repeating one is harmless. */
export class ConnectionCounts {
  readonly #options: ConnectionCountsOptions;
  readonly #alarm: Alarm;
  /** By pod, so that one busy pod cannot push out the others. */
  readonly #pods = new RecentPods<PodTallies>(maxPods);
  #serverRun: string | undefined;
  #isNewConnection = false;

  constructor(options: ConnectionCountsOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock);
  }

  add(logged: ConnectionTotal): void {
    const pod = this.#pods.get(logged.pod) ?? {
      tallies: new Map<string, Tally>(),
      dropped: 0,
      droppedReported: 0,
    };
    const { tallies } = pod;
    const bounded = withBoundedRequest(logged, tallies);
    const isJoined = joinsReplicas(bounded, tallies);
    const seen = isJoined ? { ...bounded, all_replicas: true } : bounded;
    const key = keyOfTotal(seen);
    const known = tallies.get(key) ?? (isJoined ? sumOf(takeReplicas(seen, tallies)) : undefined);
    const total = { ...seen, count: Math.max(1, (known?.total.count ?? 0) + seen.count) };
    const tally = Object.assign(known ?? { outcome: seen.outcome }, { total });
    const unacknowledgedBefore = known === undefined ? countUnacknowledged(tallies) : -1;
    keepTotal(tallies, key, tally);
    // A new tally raises the unacknowledged count, unless it evicted another unacknowledged tally.
    if (known === undefined && countUnacknowledged(tallies) === unacknowledgedBefore) pod.dropped++;
    this.#pods.set(seen.pod, pod);
    this.#alarm.ring();
  }

  /** Triggers a report, because a new connection may lead to a server that has none of the totals. */
  connected(): void {
    this.#isNewConnection = true;
    if (this.#pods.size > 0) this.#alarm.ring();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    for (;;) {
      await this.#alarm.wait(foreverMs, signal);
      await this.#report(signal).catch((error: unknown) => {
        log.debug('Failed to report connections', { error });
        this.connected();
      });
      await clock.sleep(minReportIntervalMs, signal);
    }
  }

  async #report(signal: AbortSignal): Promise<void> {
    const nowMs = this.#options.clock.monotonic();
    const isUnreported = ({ total, acknowledged }: Tally) =>
      acknowledged?.total !== total || acknowledged.serverRun !== this.#serverRun;
    const unreported = [...this.#pods.values()].flatMap((pod) =>
      [...pod.tallies.values()]
        .filter(isUnreported)
        .map((tally) => ({ pod, tally, total: tally.total, dropped: pod.dropped })),
    );
    const due = unreported.filter(({ tally }) => (tally.delayedUntilMs ?? nowMs) <= nowMs);
    if (due.length < unreported.length) this.#alarm.ring();
    // An empty report finds out which server a new connection leads to.
    if (due.length === 0 && !this.#isNewConnection) return;
    this.#isNewConnection = false;
    do {
      const page = due.splice(0, pageSize);
      const totals = page.map(({ pod, tally, total, dropped }) => ({
        ...total,
        added: total.count - (tally.acknowledged?.total.count ?? 0),
        overflowed: dropped > pod.droppedReported,
      }));
      const receipt = await this.#options.report(totals, signal);
      const { server_run: serverRun, routine_delay_ms: delayMs = 0 } = receipt;
      const routine = new Set(receipt.routine);
      if (serverRun !== (this.#serverRun ?? serverRun)) this.#alarm.ring();
      this.#serverRun = serverRun;
      for (const [index, { pod, tally, total, dropped }] of page.entries()) {
        tally.delayedUntilMs = nowMs + (routine.has(index) ? delayMs : 0);
        tally.acknowledged = { total, serverRun };
        pod.droppedReported = dropped;
      }
    } while (due.length > 0);
  }
}

/** Returns one tally for those of a caller's replicas. What a server acknowledged stays so. */
function sumOf(replicas: readonly Tally[]): Tally | undefined {
  const newest = replicas.at(-1);
  if (newest === undefined) return undefined;
  const add = (totals: readonly ConnectionTotal[]) => ({
    ...newest.total,
    count: totals.reduce((sum, { count }) => sum + count, 0),
  });
  const acknowledged = replicas.flatMap((tally) => tally.acknowledged?.total ?? []);
  const sum: Tally = { outcome: newest.outcome, total: add(replicas.map(({ total }) => total)) };
  if (acknowledged.length > 0) sum.acknowledged = { total: add(acknowledged), serverRun: '' };
  return sum;
}

function withBoundedRequest(
  seen: ConnectionTotal,
  tallies: ReadonlyMap<string, Tally>,
): ConnectionTotal {
  const request = requestOf(seen);
  if (request === undefined) return seen;
  const ofCaller = tallies
    .values()
    .filter(
      ({ total }) =>
        total.peer_id === seen.peer_id &&
        total.port === seen.port &&
        total.outcome === seen.outcome,
    );
  return {
    ...seen,
    detail: boundedRequest(request, new Set(ofCaller.map(({ total }) => total.detail))),
  };
}

function countUnacknowledged(tallies: ReadonlyMap<string, Tally>): number {
  let count = 0;
  for (const { acknowledged } of tallies.values()) if (acknowledged === undefined) count++;
  return count;
}

const maxPods = { namespace: 256, total: 512 };
const pageSize = 500;
const minReportIntervalMs = 5_000;
const foreverMs = 2 ** 40;
