import { Alarm } from '../../common/clock/alarm.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { Directory } from '../destinations/directory.ts';
import { podKey, policyKey } from '../destinations/table.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { InboundSession, type InboundDeps } from './inbound-session.ts';
import { OutboundSession } from './outbound-session.ts';
import { Refusals } from './refusals.ts';
import type { SidecarState } from './sidecar-report.ts';

/** The state that the streams of one sidecar share. All of it can be rebuilt from what Envoy reports when it reconnects. */
export interface Session {
  readonly inbound: InboundSession;
  readonly outbound: OutboundSession;
  /** The open streams, by their kind. */
  readonly streams: Map<string, Stream>;
  envoyVersion: string;
  /** Makes each stream recompute its resources and send any difference. */
  wake(): void;
}

/** The kinds of the two streams of clusters. The stream of a filter has the filter's name. */
export const clusterKinds = { prefetched: 'prefetched', fetched: 'fetched' };
const outboundKinds = [
  ...Object.values(clusterKinds),
  sidecar.filters.destinations,
  sidecar.filters.pooled,
];

export const streamReplaced = new SpiffeError(
  'RESOURCE_EXHAUSTED',
  'a newer stream of this pod took its place',
);

interface Stream {
  readonly alarm: Alarm;
  readonly ending: AbortController;
}

/** Keeps a session for each pod while its sidecar has a stream, and wakes it for the changes that affect it. */
export class Sessions {
  readonly #deps: InboundDeps;
  readonly directory: Directory;
  readonly refusals: Refusals;
  readonly #pods = new Map<string, Session>();

  constructor(deps: InboundDeps) {
    this.#deps = deps;
    this.refusals = new Refusals(deps.clock, deps.onStateChange);
    this.directory = new Directory(deps.table, (keys, concernsAll) => {
      const addresses = keys
        .filter((key) => key.startsWith(podKey('')))
        .map((key) => key.slice(podKey('').length));
      for (const [pod, session] of this.#pods) {
        if (concernsAll) session.outbound.invalidateAll();
        else session.outbound.invalidate(addresses);
        if (concernsAll || keys.includes(policyKey(namespaceOf(pod)))) session.wake();
      }
    });
  }

  find(pod: string): Session | undefined {
    return this.#pods.get(pod);
  }

  states(): SidecarState[] {
    const pods = new Set([...this.#pods.keys(), ...this.refusals.pods()]);
    return [...pods].map((pod) => {
      const session = this.#pods.get(pod);
      const refusal = this.refusals.find(pod) ?? session?.outbound.refusal;
      return {
        pod,
        envoy_version: session?.envoyVersion ?? '',
        accepted_policies: session?.inbound.acceptedPolicies ?? '',
        rejection: session?.inbound.rejection ?? '',
        ...(refusal !== undefined && { refusal }),
      };
    });
  }

  /** Runs `serve` as the pod's stream of this kind. A stream costs memory, so `ending` aborts when a newer one arrives. */
  async withStream(
    pod: string,
    kind: string,
    ending: AbortController,
    serve: (session: Session, alarm: Alarm) => Promise<void>,
  ): Promise<void> {
    const session = this.#pods.get(pod) ?? this.#create(namespaceOf(pod));
    this.#pods.set(pod, session);
    const { streams } = session;
    const stream = { alarm: new Alarm(this.#deps.clock), ending };
    streams.get(kind)?.ending.abort(streamReplaced);
    streams.set(kind, stream);
    this.#deps.onStateChange();
    try {
      await serve(session, stream.alarm);
    } finally {
      if (streams.get(kind) === stream) streams.delete(kind);
      if (streams.size === 0 && this.#pods.get(pod) === session) this.#pods.delete(pod);
      this.#deps.onStateChange();
    }
  }

  #create(namespace: string) {
    const streams = new Map<string, Stream>();
    const wake = () => {
      for (const { alarm } of streams.values()) alarm.ring();
    };
    // A new destination must not recompute the grants, of which a pod can have thousands.
    const wakeOutbound = () => {
      for (const kind of outboundKinds) streams.get(kind)?.alarm.ring();
    };
    return {
      streams,
      wake,
      envoyVersion: '',
      inbound: new InboundSession(namespace, this.#deps, wake),
      outbound: new OutboundSession(namespace, this.directory, this.#deps, wakeOutbound),
    };
  }
}

export function namespaceOf(pod: string): string {
  return pod.slice(0, pod.indexOf('/'));
}
