import { Groups } from '../../../common/collections/groups.ts';
import { byRank, type ValidResult, type DesiredEntryResult } from './desired-entry.ts';

/** All desired-entry results of a cluster, indexed by subject, source and entry key. */
export class DesiredEntries {
  readonly #bySubject = new Map<string, readonly DesiredEntryResult[]>();
  readonly #bySource = new Groups<DesiredEntryResult>();
  readonly #byKey = new Groups<ValidResult>();

  /** Replaces the results of a subject. Returns the new entry keys, followed by the previous ones. */
  set(subject: string, results: readonly DesiredEntryResult[]): string[] {
    const before = this.ofSubject(subject);
    for (const result of before) this.#index('delete', result);
    for (const result of results) this.#index('add', result);
    if (results.length === 0) this.#bySubject.delete(subject);
    else this.#bySubject.set(subject, results);
    return [...results, ...before].flatMap((result) =>
      result.kind === 'desired' ? result.key : [],
    );
  }

  ofSubject(subject: string): readonly DesiredEntryResult[] {
    return this.#bySubject.get(subject) ?? [];
  }

  ofSource(source: string): ReadonlySet<DesiredEntryResult> {
    return this.#bySource.of(source);
  }

  keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** Returns the result with the lowest rank for this key. It masks all others. */
  findWinner(key: string): ValidResult | undefined {
    return [...this.#byKey.of(key)].sort(byRank)[0];
  }

  #index(verb: 'add' | 'delete', result: DesiredEntryResult): void {
    this.#bySource[verb](result.source, result);
    if (result.kind === 'desired') this.#byKey[verb](result.key, result);
  }
}
