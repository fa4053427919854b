import { SharedTexts } from '../../../common/text/shared-texts.ts';
import { Groups } from '../../cluster/groups.ts';
import { laneOf, namespaceOf, ownerOf, type Fact, type Observation } from './fact.ts';

/** The observations that a server holds in memory, by their keys in the database. */
export class ObservationRows {
  readonly #rows = new Map<string, Observation>();
  readonly #byLane = new Groups<string>();
  /** By the reporting namespace, in the order of their last writes. */
  readonly #byOwner = new Groups<string>();
  /** The connections between two namespaces, by the one that did not report them. */
  readonly #byPeer = new Groups<string>();
  readonly #texts = new SharedTexts(maxSharedLength, maxSharedTexts);

  get size(): number {
    return this.#rows.size;
  }

  get(key: string): Observation | undefined {
    return this.#rows.get(key);
  }

  owners(): string[] {
    return [...this.#byOwner.keys()];
  }

  /** Returns the rows that a namespace reported, oldest first. */
  ownedBy(namespace: string): IteratorObject<readonly [key: string, row: Observation]> {
    const keys = this.#byOwner.of(namespace).values();
    return keys.map((key) => [key, this.#rows.get(key) as Observation] as const);
  }

  /** Returns the rows of a namespace and its connections with others; for the empty one, all. */
  about(namespace: string): Observation[] {
    if (namespace === '') return [...this.#rows.values()];
    return this.#rowsOf([...this.#byOwner.of(namespace), ...this.#byPeer.of(namespace)]);
  }

  inLaneOf(fact: Fact): Observation[] {
    return this.#rowsOf([...this.#byLane.of(laneOf(fact))]);
  }

  set(key: string, row: Observation): void {
    const before = this.#rows.get(key);
    if (before !== undefined) this.#index('delete', key, before);
    this.#rows.set(key, this.#withSharedTexts(row));
    this.#index('add', key, row);
  }

  delete(key: string): void {
    const row = this.#rows.get(key);
    if (row !== undefined) this.#index('delete', key, row);
    this.#rows.delete(key);
  }

  #rowsOf(keys: readonly string[]): Observation[] {
    return keys.map((key) => this.#rows.get(key) as Observation);
  }

  #index(verb: 'add' | 'delete', key: string, row: Observation): void {
    const owner = ownerOf(row);
    this.#byOwner[verb](owner, key);
    if (row.kind !== 'connection') return;
    this.#byLane[verb](laneOf(row), key);
    for (const peer of [namespaceOf(row.from.name), namespaceOf(row.to.name)])
      if (peer !== owner && peer !== '') this.#byPeer[verb](peer, key);
  }

  #withSharedTexts(row: Observation): Observation {
    if (row.kind !== 'connection') return row;
    const [from = row.from, to = row.to] = [row.from, row.to].map((end) => ({
      ...end,
      workload: this.#texts.share(end.workload),
      spiffe_id: this.#texts.share(end.spiffe_id),
    }));
    return { ...row, from, to };
  }
}

const maxSharedLength = 1_024;
const maxSharedTexts = 50_000;
