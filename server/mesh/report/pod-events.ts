import { hash } from 'node:crypto';
import type { Clock } from '../../../common/clock/clock.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import type { Pod } from '../model/facts.ts';
import type { PodMeshStatus } from './pod-mesh-status.ts';

export interface Notice {
  readonly reason: PodMeshStatus['reason'] | 'Denied' | 'WouldDeny' | 'Replaced';
  readonly message: string;
}

/** Posts an event for each pod that does not match its namespace's mesh mode, or whose policies deny a caller. */
export class PodEvents {
  readonly #client: Pick<KubeClient, 'post'>;
  readonly #clock: Clock;
  /** The names of events, and when each was sent. */
  readonly #sent = new Map<string, number>();

  constructor(client: Pick<KubeClient, 'post'>, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  async post(notices: Iterable<readonly [Pod, Notice]>, signal: AbortSignal): Promise<void> {
    const nowMs = this.#clock.now();
    for (const [name, sentMs] of this.#sent)
      if (nowMs - sentMs > resendAfterMs) this.#sent.delete(name);
    const due = Iterator.from(notices)
      .filter(([pod, notice]) => shouldPost(pod, notice, nowMs))
      .map(([pod, notice]) => ({ pod, notice, name: nameOf(pod, notice) }))
      .filter(({ name }) => !this.#sent.has(name));
    // Namespaces take turns, so that one with many events does not delay the others.
    const inTurns = [...Map.groupBy(due, ({ pod }) => pod.namespace).values()]
      .flatMap((group) => group.slice(0, maxPerPass).map((event, turn) => ({ ...event, turn })))
      .sort((a, b) => a.turn - b.turn);
    for (const { pod, notice, name } of inTurns.slice(0, maxPerPass)) {
      await this.#client
        .post(
          `/api/v1/namespaces/${pod.namespace}/events`,
          eventOf(name, pod, notice, nowMs),
          signal,
        )
        .catch((error: unknown) => {
          // Ignore an event that already exists, or that its namespace does not accept.
          if (!(error instanceof KubeApiError) || error.code === 'UNAVAILABLE') throw error;
        });
      this.#sent.set(name, nowMs);
    }
  }
}

/** All servers compute the same name, so the API server keeps one event. */
function nameOf({ uid }: Pod, { message }: Notice): string {
  return `sigil-mesh-${hash('sha256', uid + message).slice(0, 24)}`;
}

function shouldPost(
  { isTerminating, createdMs, node }: Pod,
  { reason }: Notice,
  nowMs: number,
): boolean {
  if (isTerminating || reason === 'InMesh' || reason === 'OldSidecar') return false;
  return reason !== 'Waiting' || (node !== '' && nowMs - createdMs > usualStartMs);
}

function eventOf(
  name: string,
  { key, namespace, uid }: Pod,
  { reason, message }: Notice,
  nowMs: number,
) {
  const now = new Date(nowMs).toISOString();
  return {
    metadata: { name },
    involvedObject: {
      apiVersion: 'v1',
      kind: 'Pod',
      namespace,
      name: key.slice(namespace.length + 1),
      uid,
    },
    source: { component: 'sigil-server' },
    type: reason === 'LeftOut' ? 'Normal' : 'Warning',
    reason: `Mesh${reason}`,
    message,
    firstTimestamp: now,
    lastTimestamp: now,
    count: 1,
  };
}

/** Kubernetes forgets an event after an hour. */
const resendAfterMs = 3_700_000;
const usualStartMs = 20_000;
const maxPerPass = 50;
