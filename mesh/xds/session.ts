import { Alarm } from '../../common/clock/alarm.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { Directory } from '../destinations/directory.ts';
import { policyKey } from '../destinations/table.ts';
import { InboundSession, type InboundDeps } from './inbound-session.ts';
import { OutboundSession } from './outbound-session.ts';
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

interface Stream {
  readonly alarm: Alarm;
  readonly ending: AbortController;
}

/** Keeps a session for each pod while its sidecar has a stream, and wakes it for the changes that affect it. */
export class Sessions {
  readonly #deps: InboundDeps;
  readonly directory: Directory;
  readonly #pods = new Map<string, Session>();

  constructor(deps: InboundDeps) {
    this.#deps = deps;
    this.directory = new Directory(deps.table, (keys, concernsAll) => {
      for (const [pod, session] of this.#pods) {
        const ownPolicies = policyKey(namespaceOf(pod));
        if (
          concernsAll ||
          keys.some((key) => key === ownPolicies || session.outbound.hasFetched(key))
        )
          session.wake();
      }
    });
  }

  find(pod: string): Session | undefined {
    return this.#pods.get(pod);
  }

  states(): SidecarState[] {
    return [...this.#pods].map(([pod, { envoyVersion, inbound }]) => ({
      pod,
      envoy_version: envoyVersion,
      accepted_policies: inbound.acceptedPolicies,
      rejection: inbound.rejection,
    }));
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
    streams
      .get(kind)
      ?.ending.abort(
        new SpiffeError('RESOURCE_EXHAUSTED', 'a newer stream of this pod took its place'),
      );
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
    return {
      streams,
      wake,
      envoyVersion: '',
      inbound: new InboundSession(namespace, this.#deps, wake),
      outbound: new OutboundSession(namespace, this.directory, this.#deps, wake),
    };
  }
}

export function namespaceOf(pod: string): string {
  return pod.slice(0, pod.indexOf('/'));
}
