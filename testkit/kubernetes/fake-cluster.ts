import { EventEmitter, on } from 'node:events';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { keyOfObject, type KubeObject } from '../../common/kube/kube-object.ts';

/** An in-memory fake of KubeClient that supports lists and watches. */
export class FakeCluster {
  /** Runs before each request; it may throw, or return a promise that delays the answer. */
  intercept: ((url: URL, signal: AbortSignal) => unknown) | undefined;
  readonly requests: string[] = [];
  readonly posted: unknown[] = [];
  readonly #objects = new Map<string, Map<string, KubeObject>>();
  readonly #listing = new Map<string, { items: KubeObject[]; resourceVersion: string }>();
  readonly #watches = new EventEmitter().setMaxListeners(0).on('error', () => undefined);
  #history: { path: string; type: string; object: KubeObject }[] = [];
  #version = 1;
  #oldestVersion = 0;
  readonly #expiredAt = new Map<string, number>();

  find(path: string, key: string): KubeObject | undefined {
    return this.#objects.get(path)?.get(key);
  }

  /**
   * Creates or updates an object. Top-level fields that `object` omits, such as `status`, are kept.
   */
  put(path: string, object: KubeObject): void {
    const all = this.#objects.get(path) ?? new Map<string, KubeObject>();
    const key = keyOfObject(object);
    this.#objects.set(
      path,
      all.set(
        key,
        this.#record(path, all.has(key) ? 'MODIFIED' : 'ADDED', { ...all.get(key), ...object }),
      ),
    );
  }

  delete(path: string, key: string): void {
    const object = this.find(path, key);
    this.#objects.get(path)?.delete(key);
    if (object !== undefined) this.#record(path, 'DELETED', object);
  }

  bookmark(path: string): void {
    this.#record(path, 'BOOKMARK', { metadata: { name: '', uid: '' } });
  }

  /** Discards past events, so that a watch from an earlier version has expired. */
  compact(): void {
    this.#history = [];
    this.#oldestVersion = this.#version;
  }

  /** Makes the watches of one collection fail with 410 Gone, also those that resume later. */
  expire(path: string): void {
    this.#expiredAt.set(path, ++this.#version);
    this.#watches.emit(path, expired);
  }

  /** Breaks all watches and refuses requests until `intercept` is cleared. */
  goAway(): void {
    const error = new KubeApiError(undefined, 'connection refused');
    this.intercept = () => Promise.reject(error);
    this.#watches.emit('error', error);
  }

  async get(path: string, signal: AbortSignal): Promise<unknown> {
    const { pathname, searchParams } = await this.#admit(path, signal);
    const from = Number(searchParams.get('continue'));
    if (from === 0) {
      this.#listing.set(pathname, {
        items: [...(this.#objects.get(pathname)?.values() ?? [])],
        resourceVersion: String(this.#version),
      });
    }
    const { items = [], resourceVersion } = this.#listing.get(pathname) ?? {};
    const to = from + Number(searchParams.get('limit'));
    const metadata = { resourceVersion, continue: to < items.length ? String(to) : '' };
    return JSON.parse(JSON.stringify({ metadata, items: items.slice(from, to) }));
  }

  async *watch(
    path: string,
    signal: AbortSignal,
    options: { readonly onOpen?: () => void } = {},
  ): AsyncGenerator<unknown, void> {
    const { pathname, searchParams } = await this.#admit(path, signal);
    const since = Number(searchParams.get('resourceVersion'));
    options.onOpen?.();
    if (since < Math.max(this.#oldestVersion, this.#expiredAt.get(pathname) ?? 0)) {
      yield expired;
      return;
    }
    const live = on(this.#watches, pathname, { signal });
    yield* this.#history.filter(
      (event) => event.path === pathname && Number(event.object.metadata.resourceVersion) > since,
    );
    for await (const [event] of live) yield event;
  }

  async post(path: string, body: unknown, signal: AbortSignal): Promise<unknown> {
    await this.#admit(path, signal);
    this.posted.push(body);
    return body;
  }

  /** Replaces a status. */
  async mergePatch(path: string, patch: unknown, signal: AbortSignal): Promise<unknown> {
    await this.#admit(path, signal);
    const [, api, namespace, plural, name = ''] =
      /^(.*?)(?:\/namespaces\/([^/]+))?\/([^/]+)\/([^/]+)\/status$/.exec(path) ?? [];
    const collection = `${api}/${plural}`;
    const object = this.find(collection, namespace === undefined ? name : `${namespace}/${name}`);
    if (object === undefined) throw new KubeApiError(404, 'not found');
    this.put(collection, { ...object, ...(patch as object) });
    return patch;
  }

  async #admit(path: string, signal: AbortSignal): Promise<URL> {
    const url = new URL(path, 'https://cluster.test');
    this.requests.push(path);
    await this.intercept?.(url, signal);
    signal.throwIfAborted();
    return url;
  }

  #record(path: string, type: string, given: KubeObject): KubeObject {
    const object = {
      ...given,
      metadata: { ...given.metadata, resourceVersion: String(++this.#version) },
    };
    this.#history.push({ path, type, object });
    this.#watches.emit(path, { type, object });
    return object;
  }
}

const expired = { type: 'ERROR', object: { code: 410, message: 'too old resource version' } };
