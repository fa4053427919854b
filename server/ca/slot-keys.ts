import type { KeyManager, ManagedKey } from '../../common/keymanager/key-manager.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Authority, Slot } from './authority.ts';
import type { KindRules } from './authority-kind.ts';
import type { Journal, JournalEntry } from './journal.ts';

export interface SlotKeysHost {
  readonly keys: KeyManager;
  readonly journal: Journal;
  readonly log: Logger;
  /** Whether the journal ends with the process, so that no later start can use a key. */
  readonly isEphemeral: boolean;
}

/**
 * Finds and creates the keys of one kind of authority, and decides which key a new one may replace. A key that the
 * journal does not record, or whose authority was dropped before it expired, may be the only copy of a CA that SPIRE or
 * another database still needs. Such a key is never replaced.
 */
export class SlotKeys<T extends Authority> {
  readonly #rules: KindRules<T>;
  readonly #host: SlotKeysHost;
  readonly #kept = new Set<string>();
  /** The key that was last created for a slot. After a failed preparation it is in no journal. */
  readonly #created: Partial<Record<Slot, ManagedKey>> = {};

  constructor(rules: KindRules<T>, host: SlotKeysHost) {
    this.#rules = rules;
    this.#host = host;
  }

  find(entry: JournalEntry): ManagedKey | undefined {
    return this.#host.keys.getKeys().find((key) => this.#rules.restore(entry, key) !== undefined);
  }

  /** Protects a key from being replaced. */
  keep({ id }: ManagedKey): void {
    this.#kept.add(id);
  }

  /** Creates a key in place of the slot's previous one, or under an unused ID if that one must stay. */
  async create(slot: Slot): Promise<ManagedKey> {
    const id = this.#findReplaceable(slot)?.id ?? this.#newId(slot);
    const key = await this.#host.keys.generateKey(id, this.#rules.keyType);
    this.#created[slot] = key;
    return key;
  }

  #findReplaceable(slot: Slot): ManagedKey | undefined {
    const { journal, keys } = this.#host;
    const entries = journal.entries(this.#rules.kind).filter((entry) => entry.slot === slot);
    const recorded = entries.flatMap((entry) => this.find(entry) ?? []).at(-1);
    const created = this.#created[slot];
    const stored = created && keys.getKey(created.id)?.publicKeyDer;
    // Another server with the same keys may have replaced it.
    const own = stored && Buffer.compare(stored, created.publicKeyDer) === 0 ? created : undefined;
    return [own, recorded].find((key) => key !== undefined && !this.#kept.has(key.id));
  }

  #newId(slot: Slot): string {
    const { isEphemeral, keys, log } = this.#host;
    const defaultId = this.#rules.keyId(slot);
    // Each start would otherwise leave its keys behind, and a key service bills them.
    if (isEphemeral) return `${defaultId}-ephemeral`;
    let id = defaultId;
    for (let suffix = 2; keys.getKey(id) !== undefined; suffix++) {
      if (!this.#kept.has(id)) {
        log.warn('Keeping a key that this database has no record of; the new key gets another ID', {
          key_id: id,
        });
      }
      id = `${defaultId}-${suffix}`;
    }
    return id;
  }
}
