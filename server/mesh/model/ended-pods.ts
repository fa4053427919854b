import type { Pod } from './facts.ts';

/** The pods with sidecars that ended last, by address. A job often ends before its call is reported. */
export class EndedPods {
  readonly #byAddress = new Map<string, Pod>();

  add(pod: Pod): void {
    if (pod.sidecar === undefined) return;
    for (const address of pod.addresses) {
      this.#byAddress.delete(address);
      this.#byAddress.set(address, pod);
    }
    for (const oldest of this.#byAddress.keys()) {
      if (this.#byAddress.size <= maxAddresses) break;
      this.#byAddress.delete(oldest);
    }
  }

  find(address: string): Pod | undefined {
    return this.#byAddress.get(address);
  }
}

const maxAddresses = 2_000;
