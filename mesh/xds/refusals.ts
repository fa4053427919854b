import type { Clock } from '../../common/clock/clock.ts';

/** Envoy opens a refused stream again within two seconds, so a refusal that stays away this long is over. */
export const refusalMs = 15_000;

/** Remembers why the agent has lately refused a stream of a sidecar, for its report to the server. */
export class Refusals {
  readonly #clock: Clock;
  readonly #onChange: () => void;
  readonly #byPod = new Map<string, { readonly reason: string; cancelExpiry(): void }>();

  constructor(clock: Clock, onChange: () => void) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  pods(): Iterable<string> {
    return this.#byPod.keys();
  }

  find(pod: string): string | undefined {
    return this.#byPod.get(pod)?.reason;
  }

  add(pod: string, reason: string): void {
    this.#byPod.get(pod)?.cancelExpiry();
    const cancelExpiry = this.#clock.after(refusalMs, () => {
      this.#byPod.delete(pod);
      this.#onChange();
    });
    this.#byPod.set(pod, { reason, cancelExpiry });
    this.#onChange();
  }
}
