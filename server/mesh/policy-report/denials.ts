import { Groups } from '../../../common/collections/groups.ts';
import type { Counter } from '../../../common/telemetry/metrics.ts';
import type { Pod } from '../model/facts.ts';
import type { Report } from '../report/connection-log.ts';
import type { Notice } from '../report/pod-events.ts';
import { callerOf, judgeConnection, type JudgedMesh } from './verdict.ts';

type Mesh = JudgedMesh & { readonly name: string };
type DenialCounter = Counter<'cluster' | 'mode' | 'caller' | 'called'>;

/** Turns connections that a policy denied, or would deny, into a metric and into events for the called pods. */
export class Denials {
  readonly #mesh: Mesh;
  readonly #counter: DenialCounter;
  /** The pairs of identities that the metric names, by called namespace. */
  readonly #pairs = new Groups<string>();
  #pairCount = 0;
  readonly #notices = new Map<string, readonly [Pod, Notice]>();

  constructor(mesh: Mesh, counter: DenialCounter) {
    this.#mesh = mesh;
    this.#counter = counter;
  }

  /** Returns false if the connections were let through, and the present policies allow them. */
  note({ pod, connection, added }: Report): boolean {
    const verdict = judgeConnection(this.#mesh, connection);
    const isDenied = connection.outcome === 'denied';
    // Where the report lacks something, the sidecar's own answer counts.
    const outcome = verdict?.outcome === 'unknown' ? connection.outcome : verdict?.outcome;
    if (!isDenied && outcome !== 'would_deny') return outcome === 'denied';
    if (added === 0) return true;
    const caller = callerOf(connection);
    const called = connection.to.spiffe_id || (this.#mesh.objects.idsOf(pod)[0] ?? '');
    const ends = this.#admit(pod.namespace, `${caller} ${called}`)
      ? { caller, called }
      : { caller: 'other', called: 'other' };
    this.#counter.inc(
      { cluster: this.#mesh.name, mode: isDenied ? 'enforce' : 'audit', ...ends },
      added,
    );

    const cause =
      verdict === undefined || verdict.outcome === 'allowed'
        ? 'the policy has changed since'
        : verdict.message;
    const message = `a call from ${caller} to port ${connection.port} ${isDenied ? 'was' : 'would be'} denied: ${cause}`;
    // One event for each pod and pass, so that a port scan does not become a flood of events.
    this.#notices.set(pod.key, [pod, { reason: isDenied ? 'Denied' : 'WouldDeny', message }]);
    return true;
  }

  /** Returns and clears the pending events. */
  takeNotices(): (readonly [Pod, Notice])[] {
    const notices = [...this.#notices.values()];
    this.#notices.clear();
    return notices;
  }

  #admit(namespace: string, pair: string): boolean {
    const known = this.#pairs.of(namespace);
    if (known.has(pair)) return true;
    if (known.size >= maxPairs.namespace || this.#pairCount >= maxPairs.total) return false;
    this.#pairs.add(namespace, pair);
    this.#pairCount++;
    return true;
  }
}

/** Bounds the label values of the metric. */
const maxPairs = { namespace: 1_000, total: 2_000 };
