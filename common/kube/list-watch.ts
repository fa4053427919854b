import { Backoff } from '../clock/backoff.ts';
import type { Clock } from '../clock/clock.ts';
import { hasCode } from '../errors/spiffe-error.ts';
import { isJsonObject } from '../text/json-object.ts';
import { KubeApiError, type KubeClient } from './kube-client.ts';
import { isKubeObject, keyOfObject, type KubeObject } from './kube-object.ts';

interface ListWatchOptions {
  readonly client: Pick<KubeClient, 'get' | 'watch'>;
  readonly clock: Clock;
  /** The collection, such as `/api/v1/pods`. */
  readonly path: string;
  readonly metadataOnly?: boolean;
  /** A collection that the API server does not serve counts as empty: its CRD may come later. */
  readonly optional?: boolean;
  /** Gets each object that is listed or changes, and undefined for one that is gone. */
  readonly onObject: (key: string, object: KubeObject | undefined) => void;
  /** Called when `isComplete` or `failure` may have changed. */
  readonly onState: () => void;
}

/**
 * Follows one collection: lists it in pages, watches from there, resumes at the last event or
 * bookmark, and lists again when that version has expired. It keeps the keys only. It reports an
 * object as gone after a DELETED event or a whole list without it, never after a part of a list.
 */
export class ListWatch {
  readonly #options: ListWatchOptions;
  readonly #keys = new Set<string>();
  #attempt = new AbortController();
  #version: string | undefined;
  #pageSize = 250;
  #isComplete = false;
  #failure: unknown;
  #unservedSinceMs = Infinity;

  constructor(options: ListWatchOptions) {
    this.#options = options;
  }

  /** True while the consumer has every object and a watch tells it of changes. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Why the last attempt failed; undefined once one succeeds. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Hands every object to the consumer again. */
  relist(): void {
    this.#version = undefined;
    this.#setState(false, this.#failure);
    this.#attempt.abort(restart);
  }

  /** Opens the watch anew, which exposes a connection that died silently. */
  reconnect(): void {
    if (this.#isComplete) this.#attempt.abort(restart);
  }

  /** Resolves when the signal aborts. It never rejects: it reports a failure and tries again. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const backoff = new Backoff({ initialMs: 250, maxMs: longestPauseMs });
    signal.addEventListener('abort', () => this.#attempt.abort(restart), { once: true });
    while (!signal.aborted) {
      const attempt = (this.#attempt = new AbortController());
      const startedMs = clock.monotonic();
      try {
        if (this.#version === undefined) await this.#list(attempt.signal);
        await this.#watch(attempt);
      } catch (error) {
        if (attempt.signal.reason === restart) continue;
        this.#failed(attempt.signal.reason ?? error);
      }
      if (clock.monotonic() - startedMs > longestPauseMs) backoff.reset();
      else await clock.sleep(backoff.next(), signal).catch(() => undefined);
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { client, path } = this.#options;
    const gone = new Set(this.#keys);
    for (let next = ''; ;) {
      const query = `limit=${this.#pageSize}${next && `&continue=${encodeURIComponent(next)}`}`;
      const page = parsePage(await client.get(`${path}?${query}`, signal, this.#accept('List')));
      signal.throwIfAborted();
      for (const object of page.items) {
        const key = keyOfObject(object);
        gone.delete(key);
        this.#tell(key, object);
      }
      next = page.next;
      if (next !== '') continue;
      this.#version = page.version;
      for (const key of gone) this.#tell(key, undefined);
      return;
    }
  }

  async #watch(attempt: AbortController): Promise<void> {
    const { client, clock, path } = this.#options;
    const { signal } = attempt;
    const giveUpAfter = (ms: number) =>
      clock.after(ms, () =>
        attempt.abort(new KubeApiError(undefined, `the watch hung for ${ms} ms`)),
      );
    let cancel = giveUpAfter(openWithinMs);
    const onOpen = () => {
      signal.throwIfAborted();
      cancel();
      cancel = giveUpAfter(watchSeconds * 1000 + openWithinMs);
      this.#unservedSinceMs = Infinity;
      this.#setState(true, undefined);
    };
    const query = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${watchSeconds}&resourceVersion=${encodeURIComponent(this.#version ?? '')}`;
    try {
      for await (const event of client.watch(`${path}?${query}`, signal, {
        ...this.#accept(''),
        onOpen,
      })) {
        signal.throwIfAborted();
        this.#apply(event);
      }
      signal.throwIfAborted();
    } finally {
      cancel();
    }
  }

  #apply(event: unknown): void {
    const { type, object } = isJsonObject(event) ? event : {};
    if (type === 'ERROR' && isJsonObject(object)) {
      throw new KubeApiError(Number(object['code']), String(object['message']));
    }
    if (!isKubeObject(object)) throw new KubeApiError(undefined, 'a watch event has no object');
    this.#version = object.metadata.resourceVersion;
    if (type === 'BOOKMARK') return;
    this.#tell(keyOfObject(object), type === 'DELETED' ? undefined : object);
  }

  #tell(key: string, object: KubeObject | undefined): void {
    if (object === undefined) this.#keys.delete(key);
    else this.#keys.add(key);
    this.#options.onObject(key, object);
  }

  #failed(error: unknown): void {
    const status = error instanceof KubeApiError ? error.status : undefined;
    // A few hundred very large objects must not make the collection unreadable.
    if (hasCode(error, 'RESOURCE_EXHAUSTED')) this.#pageSize = Math.ceil(this.#pageSize / 4);
    const hasWatchExpired = status === 410 && this.#version !== undefined;
    // 504 answers a version from the future, as after a restore of etcd.
    if (status === 404 || status === 410 || status === 504) this.#version = undefined;
    const isUnserved = status === 404 && this.#options.optional === true;
    const nowMs = this.#options.clock.monotonic();
    this.#unservedSinceMs = isUnserved ? Math.min(this.#unservedSinceMs, nowMs) : Infinity;
    if (nowMs - this.#unservedSinceMs >= deletedAfterMs)
      for (const key of this.#keys) this.#tell(key, undefined);
    const isAbsent = isUnserved && this.#keys.size === 0;
    this.#setState(isAbsent, isAbsent || hasWatchExpired ? undefined : error);
  }

  #setState(isComplete: boolean, failure: unknown): void {
    if (isComplete === this.#isComplete && failure === this.#failure) return;
    this.#isComplete = isComplete;
    this.#failure = failure;
    this.#options.onState();
  }

  #accept(suffix: 'List' | ''): { accept?: string } {
    if (this.#options.metadataOnly !== true) return {};
    return {
      accept: `application/json;as=PartialObjectMetadata${suffix};g=meta.k8s.io;v=v1,application/json`,
    };
  }
}

function parsePage(answer: unknown) {
  const { items: given, metadata } = isJsonObject(answer) ? answer : {};
  const { resourceVersion: version, continue: next } = isJsonObject(metadata) ? metadata : {};
  // An empty list of metadata has null for its items.
  const items: unknown = given === null ? [] : given;
  if (typeof version !== 'string' || !Array.isArray(items) || !items.every(isKubeObject)) {
    throw new KubeApiError(undefined, 'the answer is not a list with items and a resourceVersion');
  }
  return { items, version, next: typeof next === 'string' ? next : '' };
}

const restart = new Error('the consumer ended the attempt');
const watchSeconds = 60;
const openWithinMs = 8_000;
/** An API server that starts answers 404 for a moment. After this long the CRD was deleted, with its objects. */
const deletedAfterMs = 120_000;
const longestPauseMs = 5_000;
