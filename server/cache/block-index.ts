import type { Block, BlockStore } from '../datastore/block-store.ts';
import type { Mirror } from './change-follower.ts';

/** Mirrors the blocked SPIFFE IDs. There are few, so each change reads them all. */
export class BlockIndex implements Mirror {
  /** Sorted by SPIFFE ID. */
  all: ReadonlyMap<string, Block> = new Map();
  readonly #store: Pick<BlockStore, 'list'>;
  readonly #listeners: ((ids: ReadonlySet<string>) => void)[] = [];

  constructor(store: Pick<BlockStore, 'list'>) {
    this.#store = store;
  }

  /** Calls the listener with the blocked IDs now, and after each change of them. */
  follow(listener: (ids: ReadonlySet<string>) => void): void {
    this.#listeners.push(listener);
    listener(new Set(this.all.keys()));
  }

  async reload(): Promise<void> {
    const before = new Set(this.all.keys());
    this.all = new Map((await this.#store.list()).map((block) => [block.spiffeId, block]));
    const ids = new Set(this.all.keys());
    if (ids.symmetricDifference(before).size > 0)
      for (const listener of this.#listeners) listener(ids);
  }

  refresh(): Promise<void> {
    return this.reload();
  }
}
