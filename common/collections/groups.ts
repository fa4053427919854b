/** A map from keys to sets. Empty sets are removed. */
export class Groups<T> {
  readonly #groups = new Map<string, Set<T>>();

  /** The number of keys. */
  get size(): number {
    return this.#groups.size;
  }

  of(key: string): ReadonlySet<T> {
    return this.#groups.get(key) ?? none;
  }

  keys(): Iterable<string> {
    return this.#groups.keys();
  }

  add(key: string, member: T): void {
    this.#groups.set(key, (this.#groups.get(key) ?? new Set<T>()).add(member));
  }

  delete(key: string, member: T): void {
    const group = this.#groups.get(key);
    if (group?.delete(member) === true && group.size === 0) this.#groups.delete(key);
  }
}

const none: ReadonlySet<never> = new Set();
