import type { Clock } from '../common/clock/clock.ts';
import type { Logger } from '../common/log/logger.ts';
import type { NackRecord } from './registry.ts';
import type { Note } from './stream-policy.ts';
import type { SdsTelemetry } from './telemetry.ts';

/** Receives waiting names, and deduplicates their log lines. */
interface NameReporter {
  want(name: string): void;
  shouldLog(name: string, reason: string): boolean;
}

/** Turns the notes of a stream's state machine into metrics and log lines. */
export class StreamObserver {
  /** Replaced once Envoy has sent its Node. */
  log: Logger;
  readonly #protocol: 'sotw' | 'delta';
  readonly #telemetry: SdsTelemetry;
  readonly #clock: Pick<Clock, 'now' | 'monotonic' | 'after'>;
  readonly #connection: NameReporter;
  #lastNack: NackRecord | undefined;
  /** By waiting name: cancels its warning. Most streams never need the map. */
  #warnings: Map<string, () => void> | undefined;

  constructor(
    protocol: 'sotw' | 'delta',
    log: Logger,
    telemetry: SdsTelemetry,
    clock: Pick<Clock, 'now' | 'monotonic' | 'after'>,
    connection: NameReporter,
  ) {
    this.#protocol = protocol;
    this.log = log;
    this.#telemetry = telemetry;
    this.#clock = clock;
    this.#connection = connection;
  }

  get lastNack(): NackRecord | undefined {
    return this.#lastNack;
  }

  observe(notes: readonly Note[]): void {
    const telemetry = this.#telemetry;
    const protocol = this.#protocol;
    for (const note of notes) {
      switch (note.kind) {
        case 'first':
        case 'change':
        case 'stale':
          telemetry.request(protocol, note.kind);
          break;
        case 'ack':
          telemetry.request(protocol, 'ack');
          telemetry.acknowledged(Math.floor(this.#clock.monotonic()) - note.sentAtMs);
          break;
        case 'other_version':
          this.log.warn('The client answered a response with another version, but gave no error', {
            version_info: note.held,
            expected_version_info: note.sent,
          });
          break;
        case 'nack':
          telemetry.request(protocol, 'nack');
          this.#observeNack(note);
          break;
        case 'stalled':
          telemetry.stalled(1);
          this.log.warn('Envoy has not acknowledged a response; pausing the stream', {
            event: 'envoy_stalled',
          });
          break;
        case 'resumed':
          telemetry.stalled(-1);
          break;
        case 'status':
          telemetry.statusChanged(note.from, note.to);
          this.#observeStatus(note);
          break;
      }
    }
  }

  close(): void {
    for (const cancel of this.#warnings?.values() ?? []) cancel();
  }

  #observeNack(note: Extract<Note, { kind: 'nack' }>): void {
    const { refusal, resources } = note;
    const names = resources.map(({ name }) => name);
    const atMs = this.#clock.now();
    this.#lastNack = { text: refusal.text, class: refusal.class, atMs, names };
    this.#telemetry.nack(resources[0]?.kind ?? 'none', refusal.class);
    this.log.error('Envoy refused a secret', {
      event: 'nack',
      resource_names: names,
      status_message: refusal.text,
      version_info: resources.map(({ version }) => version).join(' '),
    });
  }

  #observeStatus(note: Extract<Note, { kind: 'status' }>): void {
    const { name, reason, to } = note;
    const fields = { name, reason };
    if (to === 'lost')
      this.log.warn('Secret is no longer available; Envoy keeps its last copy', fields);
    else if (to === 'expired')
      this.log.error('X509-SVID expired without a replacement', {
        event: 'svid_expired',
        ...fields,
      });
    if (to === 'waiting' || to === 'coming' || to === 'lost') this.#connection.want(name);
    const isWaiting = to === 'waiting' || to === 'coming';
    this.#warnings?.get(name)?.();
    this.#warnings?.delete(name);
    if (isWaiting) this.#warnLater(name, reason);
    const message = waitingMessages[to];
    if (message === undefined || !this.#connection.shouldLog(name, reason)) return;
    if (to === 'conflict') this.log.error(message, { event: 'push_failed', ...fields });
    else if (isWaiting) this.log.info(message, fields);
    else this.log.warn(message, fields);
  }

  #warnLater(name: string, reason: string): void {
    const cancel = this.#clock.after(usualWaitMs, () => {
      const message = 'Requested secret is still not available';
      // Once for each process, however many names it waits for.
      if (this.#connection.shouldLog('', message)) this.log.warn(message, { name, reason });
    });
    (this.#warnings ??= new Map()).set(name, cancel);
  }
}

/** A new workload often asks before its entry has reached the agent. */
const usualWaitMs = 30_000;

const waitingMessages: Readonly<Record<string, string>> = {
  waiting: 'Requested secret is not available yet; waiting',
  coming: 'Requested X509-SVID is not signed yet; waiting',
  conflict: 'Requested secret cannot be served in the validation flavour of this Envoy',
  unservable: 'Requested secret name can never be served by this agent',
};
