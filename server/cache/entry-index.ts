import type { RegistrationEntry } from '../../common/spiffe/registration-entry.ts';
import { selectorText, type Selector } from '../../common/spiffe/selector.ts';
import { serverIdOf, type SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import {
  AuthorizedEntries,
  type AuthorizedSet,
  type EntryRoots,
  type Walked,
} from '../entries/authorized-entries.ts';
import { changedParents, parentsOf } from '../entries/placement.ts';
import { EntryGroups } from './entry-groups.ts';

type Listener = (
  before: RegistrationEntry | undefined,
  after: RegistrationEntry | undefined,
) => void;
type Entries = Map<string, RegistrationEntry>;

/**
 * Caches all registration entries, indexed to find the entries of an agent. The cost of a change is
 * proportional to what it touches, and the cost of a lookup to what it returns.
 */
export class EntryIndex {
  readonly #serverId: SpiffeId;
  readonly #byId: Entries = new Map();
  readonly #byParent = new Map<SpiffeId, Entries>();
  readonly #privileged = new Map<SpiffeId, Entries>();
  /**
   * Node aliases by their first selector. An agent that matches an alias must have that selector.
   */
  readonly #aliases = new Map<string, Entries>();
  readonly #bySpiffeId = new EntryGroups<SpiffeId>();
  readonly #byFederation = new EntryGroups<TrustDomain>();
  #blocked: ReadonlySet<string> = new Set();
  readonly #authorized = new AuthorizedEntries({
    rootsAbove: (below) => this.rootsAbove(below),
    walk: (agentId, nodeSelectors) => {
      const { entries, aliases } = this.walk(agentId, nodeSelectors);
      return { entries: entries.filter(({ spiffeId }) => !this.isBlocked(spiffeId)), aliases };
    },
  });
  readonly #listeners: Listener[] = [];

  constructor(trustDomain: TrustDomain) {
    this.#serverId = serverIdOf(trustDomain);
  }

  get size(): number {
    return this.#byId.size;
  }

  ids(): IterableIterator<string> {
    return this.#byId.keys();
  }

  values(): IterableIterator<RegistrationEntry> {
    return this.#byId.values();
  }

  get(id: string): RegistrationEntry | undefined {
    return this.#byId.get(id);
  }

  /** Calls the listener after each entry is created, updated or deleted. */
  listen(listener: Listener): void {
    this.#listeners.push(listener);
  }

  set(entry: RegistrationEntry): void {
    const before = this.#byId.get(entry.id);
    if (before !== undefined) this.#remove(before);
    this.#byId.set(entry.id, entry);
    if (this.isAlias(entry)) put(this.#aliases, firstSelector(entry), entry);
    else for (const parent of parentsOf(entry)) put(this.#byParent, parent, entry);
    this.#bySpiffeId.add(entry.spiffeId, entry);
    for (const name of entry.federatesWith) this.#byFederation.add(name, entry);
    if (entry.admin || entry.downstream) put(this.#privileged, entry.spiffeId, entry);
    this.#noteChange(before, entry);
  }

  delete(id: string): void {
    const entry = this.#byId.get(id);
    if (entry === undefined) return;
    this.#remove(entry);
    this.#noteChange(entry, undefined);
  }

  /** Withholds the entries of these SPIFFE IDs from all agents, which then drop their SVIDs. */
  setBlocked(ids: ReadonlySet<string>): void {
    this.#blocked = ids;
    this.#authorized.invalidateAll();
  }

  isBlocked(spiffeId: SpiffeId): boolean {
    return this.#blocked.has(spiffeId);
  }

  withSpiffeId(spiffeId: SpiffeId): Iterable<RegistrationEntry> {
    return this.#bySpiffeId.of(spiffeId);
  }

  #remove(entry: RegistrationEntry): void {
    const { id } = entry;
    this.#byId.delete(id);
    drop(this.#aliases, firstSelector(entry), id);
    for (const parent of parentsOf(entry)) drop(this.#byParent, parent, id);
    drop(this.#privileged, entry.spiffeId, id);
    this.#bySpiffeId.delete(entry.spiffeId, id);
    for (const name of entry.federatesWith) this.#byFederation.delete(name, id);
  }

  /**
   * Returns the entries an agent may serve: the descendants of the agent and of the aliases that
   * its selectors match, without the aliases themselves. For the same selectors, it returns the
   * same set object until the set changes.
   */
  authorizedFor(agentId: SpiffeId, nodeSelectors: readonly Selector[]): AuthorizedSet {
    return this.#authorized.of(agentId, nodeSelectors);
  }

  /** Finds the entries below an agent, including those of blocked SPIFFE IDs. */
  walk(agentId: SpiffeId, nodeSelectors: readonly Selector[]): Walked {
    const entries: RegistrationEntry[] = [];
    const visited = new Set<SpiffeId>();
    const aliases = this.#aliasesOf(nodeSelectors);
    const parents = [agentId, ...aliases.map((alias) => alias.spiffeId)];
    for (let parent = parents.pop(); parent !== undefined; parent = parents.pop()) {
      // Parent IDs may form a cycle.
      if (visited.has(parent)) continue;
      visited.add(parent);
      for (const entry of this.#byParent.get(parent)?.values() ?? []) {
        entries.push(entry);
        parents.push(entry.spiffeId);
      }
    }
    return { entries, aliases };
  }

  /**
   * Walks up from `below`, the reverse of `walk`, to find who is affected by a change there.
   * `parents` has these IDs and all their ancestors, including agents. `aliases` has the node
   * aliases at which the walk ends.
   */
  rootsAbove(below: Iterable<SpiffeId>): EntryRoots {
    const parents = new Set(below);
    const aliases: RegistrationEntry[] = [];
    // Iterating a Set also visits the items added meanwhile, each once.
    for (const parent of parents) {
      for (const entry of this.#bySpiffeId.of(parent)) {
        if (this.isAlias(entry)) aliases.push(entry);
        else for (const above of parentsOf(entry)) parents.add(above);
      }
    }
    return { parents, aliases };
  }

  /** True for a node alias. No agent serves it, but agents that match it serve its descendants. */
  isAlias(entry: RegistrationEntry): boolean {
    return entry.parentId === this.#serverId;
  }

  /** The entries that federate with a trust domain. */
  federatingWith(trustDomain: TrustDomain): Iterable<RegistrationEntry> {
    return this.#byFederation.of(trustDomain);
  }

  /** True when an entry makes this SPIFFE ID an admin. */
  isAdmin(spiffeId: SpiffeId): boolean {
    return this.#hasPrivileged(spiffeId, (entry) => entry.admin);
  }

  /** True when an entry lets this SPIFFE ID ask for an intermediate CA. */
  isDownstream(spiffeId: SpiffeId): boolean {
    return this.#hasPrivileged(spiffeId, (entry) => entry.downstream);
  }

  #hasPrivileged(spiffeId: SpiffeId, test: (entry: RegistrationEntry) => boolean): boolean {
    return this.#privileged.get(spiffeId)?.values().some(test) ?? false;
  }

  #noteChange(before: RegistrationEntry | undefined, after: RegistrationEntry | undefined): void {
    if ([before, after].some((entry) => entry && this.isAlias(entry)))
      this.#authorized.invalidateAll();
    else for (const parent of changedParents(before, after)) this.#authorized.changedBelow(parent);
    for (const listener of this.#listeners) listener(before, after);
  }

  #aliasesOf(nodeSelectors: readonly Selector[]): RegistrationEntry[] {
    const texts = new Set(nodeSelectors.map(selectorText));
    return [...texts]
      .flatMap((text) => [...(this.#aliases.get(text)?.values() ?? [])])
      .filter((alias) => alias.selectors.every((selector) => texts.has(selectorText(selector))));
  }
}

function firstSelector(entry: RegistrationEntry): string {
  const [first] = entry.selectors;
  return first === undefined ? '' : selectorText(first);
}

function put<Key>(index: Map<Key, Entries>, key: Key, entry: RegistrationEntry): void {
  const entries = index.get(key) ?? new Map<string, RegistrationEntry>();
  entries.set(entry.id, entry);
  index.set(key, entries);
}

function drop<Key>(index: Map<Key, Entries>, key: Key, id: string): void {
  const entries = index.get(key);
  if (entries?.delete(id) === true && entries.size === 0) index.delete(key);
}
