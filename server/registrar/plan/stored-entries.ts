import { Groups } from '../../../common/collections/groups.ts';
import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { EntryIndex } from '../../cache/entry-index.ts';
import { keyOfEntry } from '../model/desired-entry.ts';

/** All stored entries, whoever created them, indexed by SPIFFE ID, parent ID and selectors. */
export class StoredEntries {
  /** Each is called with the key and SPIFFE ID of an entry that was created, updated or deleted. */
  readonly listeners = new Set<(key: string, spiffeId: string) => void>();
  readonly #byKey = new Groups<RegistrationEntry>();
  readonly #countById = new Map<string, number>();
  readonly #claims = new Groups<RegistrationEntry>();

  constructor(index: Pick<EntryIndex, 'values' | 'listen'>) {
    for (const entry of index.values()) this.#index('add', entry);
    index.listen((before, after) => {
      if (before !== undefined) this.#index('delete', before);
      if (after !== undefined) this.#index('add', after);
    });
  }

  /** Returns the entries with this key. Usually there is one, but a manual update can create a duplicate. */
  of(key: string): RegistrationEntry[] {
    return [...this.#byKey.of(key)];
  }

  /** Returns an entry with this SPIFFE ID that is manual, admin or downstream. */
  findClaim(spiffeId: string): RegistrationEntry | undefined {
    const [first] = this.#claims.of(spiffeId);
    return first;
  }

  hasSpiffeId(spiffeId: string): boolean {
    return this.#countById.has(spiffeId);
  }

  keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  #index(verb: 'add' | 'delete', entry: RegistrationEntry): void {
    const key = keyOfEntry(entry);
    this.#byKey[verb](key, entry);
    const count = (this.#countById.get(entry.spiffeId) ?? 0) + (verb === 'add' ? 1 : -1);
    if (count > 0) this.#countById.set(entry.spiffeId, count);
    else this.#countById.delete(entry.spiffeId);
    if (entry.origin === undefined || entry.admin || entry.downstream)
      this.#claims[verb](entry.spiffeId, entry);
    for (const listener of this.listeners) listener(key, entry.spiffeId);
  }
}
