import type { Clock } from '../common/clock/clock.ts';
import { asError, SpiffeError } from '../common/errors/spiffe-error.ts';
import type { Logger } from '../common/log/logger.ts';
import type { LocalPeer, MessageReceiver, ServerStream } from '../common/rpc/contract.ts';
import { tokenMetadata } from '../common/spiffe/token-source.ts';
import type { Flavour, SdsConfig } from './config.ts';
import type { SdsConnection, Watcher } from './connection.ts';
import type { EnvoyGroups, BlameableStream } from './nack-trace.ts';
import { decodeNode, flavourOf, versionText, type EnvoyNode } from './node-metadata.ts';
import type { RateLimiter } from './rate-limit.ts';
import type { RegisteredStream, StreamRecord } from './registry.ts';
import { secretTypeUrl, type ResourceKind } from './secrets.ts';
import type { Decision, StepContext, Note, StreamPolicy, Subscriptions } from './stream-policy.ts';
import type { CommonEvent, CommonState, StreamMachine } from './stream-machine.ts';
import { StreamObserver } from './stream-observer.ts';
import { describeName } from './stream-record.ts';
import type { Subscription } from './subscription.ts';
import type { SdsTelemetry } from './telemetry.ts';
import type { Wakeable, WakeQueue } from './wake-queue.ts';

export interface StreamDeps {
  readonly config: SdsConfig;
  readonly clock: Clock;
  readonly log: Logger;
  readonly telemetry: SdsTelemetry;
  readonly groups: EnvoyGroups;
  readonly wakes: WakeQueue;
  readonly requests: RateLimiter;
  readonly identifier: string;
  /** Called once for each stream that was run. */
  readonly onEnd: (stream: RegisteredStream, peer: LocalPeer) => void;
}

/** Settles a stream, with OK or an error. */
export interface Outcome {
  resolve(): void;
  reject(error: Error): void;
}

/**
 * Drives one stream: sockets, nonces, timers, limits and logging. The state machine makes the
 * decisions.
 */
export class SecretStream<State extends CommonState, Event, Response>
  implements Watcher, BlameableStream, RegisteredStream, Wakeable, MessageReceiver<Uint8Array>
{
  readonly #machine: StreamMachine<State, Event, Response>;
  readonly #stream: ServerStream<Uint8Array, Uint8Array>;
  readonly #connection: SdsConnection;
  readonly #deps: StreamDeps;
  readonly #policy: StreamPolicy;
  #outcome: Outcome | undefined;
  readonly #openedAtMs: number;
  readonly #observer: StreamObserver;
  readonly #tokenDestination: string | undefined;
  #state: State;
  #node: EnvoyNode | undefined;
  #flavour: Flavour;
  #typeUrl: string | undefined;
  #done = false;

  constructor(
    machine: StreamMachine<State, Event, Response>,
    stream: ServerStream<Uint8Array, Uint8Array>,
    connection: SdsConnection,
    policy: StreamPolicy,
    deps: StreamDeps,
  ) {
    this.#machine = machine;
    this.#stream = stream;
    this.#connection = connection;
    this.#policy = policy;
    this.#deps = deps;
    [this.#tokenDestination] = stream.metadata.get(tokenMetadata.destination);
    this.#state = machine.initial;
    this.#flavour = flavourOf(undefined, deps.config);
    this.#openedAtMs = Math.round(deps.clock.monotonic());
    this.#observer = new StreamObserver(
      machine.protocol,
      deps.log.child({ pid: connection.peer.pid, method: stream.path }),
      deps.telemetry,
      deps.clock,
      connection,
    );
  }

  /** Serves the stream until Envoy ends it or the connection closes. */
  run(outcome: Outcome): void {
    this.#outcome = outcome;
    this.#deps.telemetry.streamOpened(this.#machine.protocol);
    this.#connection.join(this);
    this.#stream.receive(this);
  }

  end(error?: unknown): void {
    if (this.#done) return;
    this.#close();
    if (error === undefined || this.#stream.signal.aborted) this.#outcome?.resolve();
    else this.#outcome?.reject(asError(error));
  }

  message(bytes: Uint8Array): void {
    if (this.#done) return;
    const { event, node, typeUrl } = this.#machine.decode(bytes, this.#deps.config.limits);
    // Decode the Node once and never keep its bytes. Envoy may send all 61 kB with every ACK.
    if (this.#node === undefined && node !== undefined) this.#setNode(decodeNode(node));
    if (this.#typeUrl === undefined) this.#setTypeUrl(typeUrl);
    this.#dispatch(event, 'request');
  }

  ended(error?: unknown): void {
    this.end(error);
  }

  refresh(): void {
    this.#dispatch({ kind: 'view' }, 'view');
  }

  /** Re-evaluates the stream at the current time, because certificates may have expired. */
  tick(): void {
    this.#dispatch({ kind: 'tick' });
  }

  earliestExpiryMs(): number {
    let earliest = Infinity;
    for (const { sent } of this.#state.subscriptions.values()) {
      if (sent !== undefined) earliest = Math.min(earliest, sent.resource.notAfterMs);
    }
    return earliest;
  }

  subscriptions(): Iterable<Subscription> {
    return this.#state.subscriptions.values();
  }

  blame(name: string, content: string): void {
    this.#dispatch({ kind: 'blame', name, content });
  }

  describe(): StreamRecord {
    const { peer } = this.#connection;
    const { clock } = this.#deps;
    const wallMs = Math.round(clock.now() - clock.monotonic());
    return {
      connectionId: peer.connectionId,
      pid: peer.pid,
      uid: peer.uid,
      gid: peer.gid,
      protocol: this.#machine.protocol,
      nodeId: this.#node?.id ?? '',
      cluster: this.#node?.cluster ?? '',
      envoyVersion: versionText(this.#node?.version),
      openedAtMs: this.#openedAtMs + wallMs,
      wildcard: this.#state.wildcard,
      stalled: this.#state.stalled,
      blocked: this.#state.writing,
      lastNack: this.#observer.lastNack,
      names: [...this.#state.subscriptions.values()].map((sub) => describeName(sub, wallMs)),
    };
  }

  /** Identifies the Envoy. Empty until it has sent its Node. */
  get #envoy(): string {
    return this.#node === undefined ? '' : `${this.#connection.process} ${this.#node.id}`;
  }

  #setNode(node: EnvoyNode): void {
    this.#node = node;
    this.#reindex(new Map(), this.#state.subscriptions, this.#state.wildcard, false);
    this.#flavour = flavourOf(node, this.#deps.config);
    this.#reindex(this.#state.subscriptions, new Map(), false, this.#state.wildcard);
    this.#deps.groups.join(this.#envoy, this);
    this.#observer.log = this.#deps.log.child({
      pid: this.#connection.peer.pid,
      method: this.#stream.path,
      node_id: node.id,
      cluster: node.cluster,
    });
  }

  #setTypeUrl(typeUrl: string): void {
    this.#typeUrl = typeUrl === '' ? secretTypeUrl : typeUrl;
    if (this.#typeUrl === secretTypeUrl) return;
    // Echo any type URL, as SPIRE does, but count it.
    this.#deps.telemetry.foreignType();
    this.#observer.log.warn('Request has the type URL of another resource', { type: typeUrl });
  }

  #dispatch(event: Event | CommonEvent, cause: 'request' | 'view' | 'other' = 'other'): void {
    if (this.#done) return;
    const before = this.#state;
    const context = this.#context();
    const [state, decision] = this.#machine.step(before, event, context, this.#policy);
    this.#state = state;
    this.#reindex(state.subscriptions, before.subscriptions, before.wildcard, state.wildcard);
    this.#observer.observe(decision.notes);
    if (cause === 'request' && !this.#withinRate(decision)) return;
    if (decision.close !== undefined) {
      if (this.#connection.shouldLog('', decision.close.message)) {
        this.#observer.log.warn('Stream refused', { error: decision.close.message });
      }
      this.end(new SpiffeError(decision.close.code, decision.close.message));
    }
    this.#trace(decision.notes);
    this.#arm(context);
    if (decision.send !== undefined) this.#write(decision.send, cause === 'view');
  }

  /**
   * Schedules the next tick from the step's own `context`. A later time would skip what became due
   * in between.
   */
  #arm(context: StepContext): void {
    if (this.#done) return;
    this.#deps.wakes.set(this, this.#machine.wakeMs(this.#state, context, this.#policy));
  }

  #context(): StepContext {
    return {
      nowMs: this.#deps.clock.now(),
      // Rounded, because V8 stores small integers without an allocation.
      monotonicMs: Math.floor(this.#deps.clock.monotonic()),
      offer: this.#connection.offer(this.#flavour, this.#tokenDestination),
      certificatesNotBeforeMs: this.#connection.certificatesNotBeforeMs,
      hasCapacity: this.#connection.hasCapacity(this),
    };
  }

  /** Applies the request rate limit. An ACK or NACK that changes no names does not count. */
  #withinRate({ notes }: Decision<Response>): boolean {
    const answer = notes.some(({ kind }) => kind === 'ack' || kind === 'nack');
    const change = notes.some(({ kind }) => kind === 'change' || kind === 'first');
    if ((answer && !change) || this.#deps.requests.allow(this.#policy.nonceTag)) return true;
    this.#deps.telemetry.limited('requests');
    this.end(
      new SpiffeError('RESOURCE_EXHAUSTED', 'requests came faster than the limit of the stream'),
    );
    return false;
  }

  #write(response: Response, push: boolean): void {
    const items = this.#machine.itemsOf(response);
    const kinds = items.map(({ resource }) => resource.kind);
    if (kinds.some((kind) => kind !== 'bundle') && !this.#connection.peer.isAlive()) {
      this.end(new SpiffeError('CANCELLED', 'the process that opened the connection is gone'));
      return;
    }
    const bytes = this.#machine.encode(response, {
      typeUrl: this.#typeUrl ?? secretTypeUrl,
      identifier: this.#deps.identifier,
    });
    this.#observer.log.debug('Sending SDS response', {
      nonce: this.#machine.nonceOf(response),
      resource_names: items.map(({ resource }) => resource.name),
      size: bytes.length,
    });
    const sending = this.#stream.send(bytes);
    const onWritten = () => this.#onWritten(kinds, bytes.length, push);
    if (sending === undefined) onWritten();
    else
      void this.#wait(sending, bytes.length).then(onWritten, (error: unknown) => this.end(error));
  }

  /** Waits up to `send_timeout` for a send that the transport did not accept immediately. */
  async #wait(sending: Promise<void>, bytes: number): Promise<void> {
    const { clock, config, telemetry } = this.#deps;
    const cancel = clock.after(config.send_timeout, () => {
      this.end(new SpiffeError('UNAVAILABLE', 'Envoy did not read a response within send_timeout'));
    });
    telemetry.blocked(1);
    this.#connection.outstanding(bytes);
    try {
      await sending;
    } finally {
      cancel();
      telemetry.blocked(-1);
      this.#connection.outstanding(-bytes);
    }
  }

  #onWritten(kinds: readonly ResourceKind[], bytes: number, push: boolean): void {
    const { clock, telemetry } = this.#deps;
    telemetry.response(this.#machine.protocol, kinds, bytes);
    if (push) telemetry.pushed(clock.monotonic() - this.#connection.viewAtMs);
    this.#dispatch({ kind: 'taken' });
  }

  #trace(notes: readonly Note[]): void {
    for (const note of notes) {
      if (note.kind !== 'nack' || !note.elsewhere || note.refusal.culprit === 'sent') continue;
      const culprit = this.#deps.groups.trace(this.#envoy, note.refusal.culprit);
      if (culprit === undefined) continue;
      this.#observer.log.warn(
        'Envoy refused a secret; the NACK arrived on the stream of another secret',
        {
          name: culprit,
        },
      );
    }
  }

  #reindex(after: Subscriptions, before: Subscriptions, wasAll: boolean, isAll: boolean): void {
    if (wasAll !== isAll) this.#connection.watchEverything(this.#flavour, this, isAll);
    if (after === before) return;
    for (const name of before.keys()) {
      if (!after.has(name)) this.#connection.unwatch(this.#flavour, name, this);
    }
    for (const name of after.keys()) {
      if (!before.has(name)) this.#connection.watch(this.#flavour, name, this);
    }
  }

  #close(): void {
    const { telemetry } = this.#deps;
    this.#done = true;
    this.#observer.close();
    this.#deps.wakes.set(this, undefined);
    this.#deps.groups.leave(this.#envoy, this);
    this.#reindex(new Map(), this.#state.subscriptions, this.#state.wildcard, false);
    for (const { status } of this.#state.subscriptions.values()) {
      telemetry.statusChanged(status, 'dropped');
    }
    if (this.#state.stalled) telemetry.stalled(-1);
    this.#connection.leave(this);
    telemetry.streamClosed(this.#machine.protocol);
    this.#deps.onEnd(this, this.#connection.peer);
  }
}
