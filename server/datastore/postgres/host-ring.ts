import type { ConnectionSettings, Host } from './connection-string.ts';

/**
 * The hosts of a connection string. New connections go to one host until it fails, and then to the next, so that a dead
 * host costs one timeout and not one for each connection.
 */
export class HostRing {
  readonly #hosts: ConnectionSettings['hosts'];
  #current: Host;

  constructor(hosts: ConnectionSettings['hosts']) {
    this.#hosts = hosts;
    this.#current = hosts[0];
  }

  get current(): Host {
    return this.#current;
  }

  /** Moves on from a host that failed, unless a concurrent attempt already has. */
  leave(host: Host): void {
    if (host !== this.#current) return;
    this.#current = this.#hosts[this.#hosts.indexOf(host) + 1] ?? this.#hosts[0];
  }

  /** Repeats `connect` for as long as its failure leads to another host, at most once for each. */
  async tryEach<T>(connect: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const host = this.#current;
      try {
        return await connect();
      } catch (error) {
        if (attempt === this.#hosts.length || host === this.#current) throw error;
      }
    }
  }
}
