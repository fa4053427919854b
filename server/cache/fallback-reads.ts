import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Counter } from '../../common/telemetry/metrics.ts';
import { maxPageSize } from '../datastore/page-tokens.ts';
import type { Page, PageRequest } from '../datastore/records.ts';
import { isStorageError } from '../datastore/storage-error.ts';

/** The operator reads for one kind of stored record. */
export interface Reads<Key, T, Filter> {
  find(key: Key): Promise<T | undefined>;
  list(filter: Filter, page: PageRequest): Promise<Page<T>>;
  count(filter: Filter): Promise<number>;
}

/** The cached copy of the same records. */
interface Mirrored<Key, T, Filter> {
  /** Names the records in the log and the metric. */
  readonly kind: string;
  get(key: Key): T | undefined;
  values(): Iterable<T>;
  matcher(filter: Filter): (item: T) => boolean;
}

export interface OutageOptions {
  readonly contact: {
    /** Undefined while the store is reachable. */
    readonly failure: string | undefined;
    readonly lastAnswerMs: number;
  };
  /** Whether the cache is at a single revision of the store, and which. */
  readonly follower: { readonly isConsistent: boolean; readonly revision: number };
  readonly fromCache: Counter<'kind'>;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly log: Logger;
}

/**
 * Reads from the store, and falls back to the cache during an outage. The cache serves the store's
 * last known revision in full or not at all, and all pages of a list come from one snapshot. Reads
 * that it cannot serve exactly are rejected: those with a page token from the store, and all reads
 * if the outage began in the middle of a cache update.
 */
export class FallbackReads<Key, T, Filter> implements Reads<Key, T, Filter> {
  readonly #store: Reads<Key, T, Filter>;
  readonly #mirrored: Mirrored<Key, T, Filter>;
  readonly #options: OutageOptions;
  #snapshot: Snapshot<T> | undefined;
  #hasLogged = false;

  constructor(
    store: Reads<Key, T, Filter>,
    mirrored: Mirrored<Key, T, Filter>,
    options: OutageOptions,
  ) {
    this.#store = store;
    this.#mirrored = mirrored;
    this.#options = options;
  }

  find(key: Key): Promise<T | undefined> {
    return this.#read(
      () => this.#store.find(key),
      () => Promise.resolve(this.#mirrored.get(key)),
    );
  }

  count(filter: Filter): Promise<number> {
    return this.#read(
      () => this.#store.count(filter),
      async () => {
        const matches = this.#mirrored.matcher(filter);
        let count = 0;
        await this.#scan([...this.#mirrored.values()], 0, (item) => {
          if (matches(item)) count++;
          return true;
        });
        return count;
      },
    );
  }

  async list(filter: Filter, page: PageRequest): Promise<Page<T>> {
    const position = positionOf(page.token);
    if (position !== undefined) return this.#page(filter, page.size, position);
    return this.#read(
      () => this.#store.list(filter, page),
      () => {
        if (page.token !== '') {
          const text = `cannot continue from page token ${JSON.stringify(page.token.slice(0, 64))} while the datastore is unreachable: list from the start`;
          throw new SpiffeError('STORAGE_UNAVAILABLE', text);
        }
        const { revision } = this.#options.follower;
        if (this.#snapshot?.revision !== revision) {
          const items = [...this.#mirrored.values()];
          this.#snapshot = { revision, items, takenMs: this.#options.clock.monotonic() };
        }
        return this.#page(filter, page.size, { revision, at: 0 });
      },
    );
  }

  /** Falls back only to a consistent cache; otherwise rethrows the store's error. */
  async #read<Answer>(
    fromStore: () => Promise<Answer>,
    fromCache: () => Promise<Answer>,
  ): Promise<Answer> {
    const { contact, follower } = this.#options;
    if (contact.failure === undefined || !follower.isConsistent) {
      try {
        const answer = await fromStore();
        this.#recovered();
        return answer;
      } catch (error) {
        if (!isStorageError(error) || !follower.isConsistent) throw error;
      }
    }
    this.#recordFallback();
    return fromCache();
  }

  async #page(filter: Filter, size: number, { revision, at }: Position): Promise<Page<T>> {
    const snapshot = this.#snapshot;
    if (snapshot?.revision !== revision) {
      const text = 'the page token has expired: list from the start';
      throw new SpiffeError('STORAGE_UNAVAILABLE', text);
    }
    const matches = this.#mirrored.matcher(filter);
    const items: T[] = [];
    const limit = Math.min(size, maxPageSize);
    const next = await this.#scan(snapshot.items, at, (item) => {
      if (items.length === limit) return false;
      if (matches(item)) items.push(item);
      return true;
    });
    return { items, nextToken: items.length === 0 ? '' : tokenOf({ revision, at: next }) };
  }

  /**
   * Visits items until `use` returns false, and returns that index. Yields to the event loop
   * regularly.
   */
  async #scan(items: readonly T[], from: number, use: (item: T) => boolean): Promise<number> {
    const { clock } = this.#options;
    let sliceEndMs = clock.monotonic() + sliceMs;
    let at = from;
    for (const item of items.slice(from)) {
      if (at % 64 === 0 && clock.monotonic() >= sliceEndMs) {
        await nextTurn();
        sliceEndMs = clock.monotonic() + sliceMs;
      }
      if (!use(item)) break;
      at++;
    }
    return at;
  }

  /** Keeps the snapshot for a while, so that a list begun during the outage can finish. */
  #recovered(): void {
    this.#hasLogged = false;
    const takenMs = this.#snapshot?.takenMs ?? 0;
    if (this.#options.clock.monotonic() - takenMs > snapshotMs) this.#snapshot = undefined;
  }

  /** Counts a read from the cache, and logs once per outage. */
  #recordFallback(): void {
    const { log, fromCache, contact, follower } = this.#options;
    const { kind: type } = this.#mirrored;
    fromCache.inc({ kind: type });
    if (this.#hasLogged) return;
    this.#hasLogged = true;
    log.warn('Serving operator reads from the cache, as of the last contact with the datastore', {
      type,
      revision: follower.revision,
      updated: new Date(contact.lastAnswerMs).toISOString(),
    });
  }
}

interface Snapshot<T> {
  readonly revision: number;
  readonly items: readonly T[];
  readonly takenMs: number;
}

interface Position {
  readonly revision: number;
  readonly at: number;
}

function tokenOf({ revision, at }: Position): string {
  return `memory:${revision}:${at}`;
}

/** Returns undefined for a page token from the store. */
function positionOf(token: string): Position | undefined {
  const [, revision, at] = /^memory:(\d{1,15}):(\d{1,15})$/.exec(token) ?? [];
  return revision === undefined ? undefined : { revision: Number(revision), at: Number(at) };
}

const sliceMs = 5;
const snapshotMs = 10 * 60_000;
