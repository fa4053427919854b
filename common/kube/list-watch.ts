import { Backoff } from '../clock/backoff.ts';
import type { Clock } from '../clock/clock.ts';
import { hasCode } from '../errors/spiffe-error.ts';
import { repeat } from '../lifecycle/repeat.ts';
import { isJsonObject } from '../text/json-object.ts';
import { KubeApiError, type KubeClient } from './kube-client.ts';
import { isKubeObject, keyOfObject, type KubeObject } from './kube-object.ts';

interface ListWatchOptions {
  readonly client: Pick<KubeClient, 'get' | 'watch'>;
  readonly clock: Clock;
  /** The collection, such as `/api/v1/pods`. */
  readonly path: string;
  readonly metadataOnly?: boolean;
  /**
   * If true, a collection that the API server does not serve counts as empty, because its CRD may
   * be installed later.
   */
  readonly optional?: boolean;
  /** Called with each listed or changed object, and with undefined for a deleted one. */
  readonly onObject: (key: string, object: KubeObject | undefined) => void;
  /** Called when `isComplete` or `failure` may have changed. */
  readonly onState: () => void;
}

interface WatchHooks {
  readonly onOpen?: () => void;
  /** Called before the consumer gets the event. A bookmark has no key. */
  readonly onEvent: (version: string | undefined, key: string | undefined) => void;
}

/**
 * Lists and watches one collection. Lists in pages, watches from the list's version, resumes at the
 * last event or bookmark, and lists again when that version has expired. Stores only keys. Reports
 * a deletion after a DELETED event or a complete list without the object, never after a partial
 * list. While it lists again, it also watches, so that no change waits for the last page.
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
  #failedMs = -Infinity;
  #routineUntilMs = -Infinity;

  constructor(options: ListWatchOptions) {
    this.#options = options;
  }

  /** True while the consumer has every object and a watch is delivering changes. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /**
   * Like `isComplete`, but also true during a routine list: one that follows no outage and does not take long. The consumer
   * then gets new changes at once, and lacks only those from between the last watch and the start of the list.
   */
  get isFollowing(): boolean {
    return this.#isComplete || this.#options.clock.monotonic() < this.#routineUntilMs;
  }

  /** The error of the last attempt; undefined once an attempt succeeds. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Lists again and passes every object to the consumer. */
  relist(): void {
    this.#version = undefined;
    this.#setState(false, this.#failure);
    this.#attempt.abort(restart);
  }

  /** Reopens the watch, which detects a connection that died silently. */
  reconnect(): void {
    if (this.#isComplete) this.#attempt.abort(restart);
  }

  /** Runs until the signal aborts. Never rejects: failures are reported and retried. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const backoff = new Backoff({ initialMs: 250, maxMs: maxBackoffMs });
    signal.addEventListener('abort', () => this.#attempt.abort(restart), { once: true });
    while (!signal.aborted) {
      const attempt = (this.#attempt = new AbortController());
      const startedMs = clock.monotonic();
      let retryAfterMs = 0;
      try {
        if (this.#version === undefined) await this.#list(attempt.signal);
        await this.#watch(attempt, this.#version ?? '', {
          onOpen: () => {
            this.#unservedSinceMs = Infinity;
            this.#setState(true, undefined);
          },
          onEvent: (version) => (this.#version = version),
        });
      } catch (error) {
        if (attempt.signal.reason === restart) continue;
        this.#failed(attempt.signal.reason ?? error);
        if (error instanceof KubeApiError)
          retryAfterMs = Math.min(error.retryAfterMs ?? 0, maxRetryAfterMs);
      }
      const wasLong = clock.monotonic() - startedMs > maxBackoffMs;
      if (wasLong) backoff.reset();
      const waitMs = Math.max(wasLong ? 0 : backoff.next(), retryAfterMs);
      if (waitMs > 0) await clock.sleep(waitMs, signal).catch(() => undefined);
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { client, clock, path } = this.#options;
    const getPage = async (next: string) => {
      const query = `limit=${this.#pageSize}${next && `&continue=${encodeURIComponent(next)}`}`;
      const page = parsePage(await client.get(`${path}?${query}`, signal, this.#accept('List')));
      signal.throwIfAborted();
      return page;
    };
    const gone = new Set(this.#keys);
    let page = await getPage('');
    // All pages show the collection at one version, so an event after that version is newer than any page.
    let { version } = page;
    const newer = new Set<string>();
    const meanwhile = new AbortController();
    const onEvent: WatchHooks['onEvent'] = (latest = version, key) => {
      version = latest;
      if (key !== undefined) newer.add(key);
    };
    // The watch after the list meets a failure of this one again, and reports it.
    if (page.next !== '' && gone.size > 0)
      void repeat({ clock, everyMs: reopenMs, signal: meanwhile.signal }, () =>
        this.#watch(meanwhile, version, { onEvent }),
      )
        .catch(() => undefined)
        .finally(() => {
          if (meanwhile.signal.reason !== restart) this.#routineUntilMs = -Infinity;
        });
    try {
      for (; ; page = await getPage(page.next)) {
        for (const object of page.items) {
          const key = keyOfObject(object);
          gone.delete(key);
          if (!newer.has(key)) this.#emit(key, object);
        }
        if (page.next === '') break;
      }
    } finally {
      meanwhile.abort(restart);
    }
    this.#version = version;
    for (const key of gone.difference(newer)) this.#emit(key, undefined);
  }

  async #watch(attempt: AbortController, version: string, hooks: WatchHooks): Promise<void> {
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
      hooks.onOpen?.();
    };
    const query = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${watchSeconds}&resourceVersion=${encodeURIComponent(version)}`;
    try {
      for await (const event of client.watch(`${path}?${query}`, signal, {
        ...this.#accept(''),
        onOpen,
      })) {
        signal.throwIfAborted();
        this.#apply(event, hooks);
      }
      signal.throwIfAborted();
    } finally {
      cancel();
    }
  }

  #apply(event: unknown, { onEvent }: WatchHooks): void {
    const { type, object } = isJsonObject(event) ? event : {};
    if (type === 'ERROR' && isJsonObject(object)) {
      throw new KubeApiError(Number(object['code']), String(object['message']));
    }
    if (!isKubeObject(object)) throw new KubeApiError(undefined, 'a watch event has no object');
    const key = type === 'BOOKMARK' ? undefined : keyOfObject(object);
    onEvent(object.metadata.resourceVersion, key);
    if (key !== undefined) this.#emit(key, type === 'DELETED' ? undefined : object);
  }

  #emit(key: string, object: KubeObject | undefined): void {
    if (object === undefined) this.#keys.delete(key);
    else this.#keys.add(key);
    this.#options.onObject(key, object);
  }

  #failed(error: unknown): void {
    const status = error instanceof KubeApiError ? error.status : undefined;
    // A few hundred very large objects must not make the collection unreadable.
    if (hasCode(error, 'RESOURCE_EXHAUSTED')) this.#pageSize = Math.ceil(this.#pageSize / 4);
    const hasWatchExpired = status === 410 && this.#version !== undefined;
    // 504 means that the version is in the future, as after an etcd restore.
    if (status === 404 || status === 410 || status === 504) this.#version = undefined;
    const isUnserved = status === 404 && this.#options.optional === true;
    const nowMs = this.#options.clock.monotonic();
    this.#unservedSinceMs = isUnserved ? Math.min(this.#unservedSinceMs, nowMs) : Infinity;
    if (nowMs - this.#unservedSinceMs >= deletedAfterMs)
      for (const key of this.#keys) this.#emit(key, undefined);
    const isAbsent = isUnserved && this.#keys.size === 0;
    this.#setState(isAbsent, isAbsent || hasWatchExpired ? undefined : error);
  }

  #setState(isComplete: boolean, failure: unknown): void {
    const nowMs = this.#options.clock.monotonic();
    if (failure !== undefined) this.#failedMs = nowMs;
    // An expired watch opens before it fails, so `#isComplete` alone does not rule out an outage.
    if (nowMs - this.#failedMs < afterOutageMs) this.#routineUntilMs = -Infinity;
    else if (this.#isComplete) this.#routineUntilMs = nowMs + maxRoutineListMs;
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

function parsePage(response: unknown) {
  const { items: given, metadata } = isJsonObject(response) ? response : {};
  const { resourceVersion: version, continue: next } = isJsonObject(metadata) ? metadata : {};
  // An empty metadata-only list has `items: null`.
  const items: unknown = given === null ? [] : given;
  if (typeof version !== 'string' || !Array.isArray(items) || !items.every(isKubeObject)) {
    throw new KubeApiError(
      undefined,
      'the response is not a list with items and a resourceVersion',
    );
  }
  return { items, version, next: typeof next === 'string' ? next : '' };
}

const restart = new Error('the consumer ended the attempt');
const watchSeconds = 60;
const openWithinMs = 8_000;
/**
 * A starting API server briefly returns 404. After this long, assume that the CRD and its objects
 * were deleted.
 */
const deletedAfterMs = 120_000;
const reopenMs = 50;
const afterOutageMs = 30_000;
const maxRoutineListMs = 120_000;
const maxBackoffMs = 5_000;
const maxRetryAfterMs = 30_000;
