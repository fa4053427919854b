import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { parsePod, type Pod } from './pod.ts';
import type { PodSink } from './pod-index.ts';
import type { PushSource } from './pod-source.ts';

/** The API server calls, as implemented by common/kube. */
export interface PodReader {
  get(path: string, signal: AbortSignal): Promise<unknown>;
  watch(path: string, signal: AbortSignal): AsyncIterable<unknown>;
}

/** The node whose pods are watched. */
export interface WatchedNode {
  /** The node's name as it appears in `spec.nodeName`. */
  readonly nodeName: string;
  /** The UID of the agent's own pod, which must be on this node. Undefined if it is unknown. */
  readonly ownPodUid: string | undefined;
}

interface ApiWatchOptions extends WatchedNode {
  readonly reader: PodReader;
  readonly log: Logger;
}

/**
 * Watches this node's pods at the API server, which needs list and watch on pods. Resumes a watch
 * that the server ends. Rejects a list without the agent's own pod as being for the wrong node, and
 * keeps the index.
 */
export class ApiWatchSource implements PushSource {
  readonly name = 'api_watch';
  readonly #options: ApiWatchOptions;
  #sink: PodSink | undefined;
  /** Events that arrived during a list request. They take precedence over the list. */
  #eventsDuringList: Map<string, Pod | undefined> | undefined;

  constructor(options: ApiWatchOptions) {
    this.#options = options;
  }

  isAvailable(): boolean {
    return true;
  }

  async run(sink: PodSink, onSynced: () => void, signal: AbortSignal): Promise<never> {
    this.#sink = sink;
    try {
      let version = await this.#list(sink, signal);
      onSynced();
      for (;;) version = await this.#watchFrom(version, sink, signal);
    } finally {
      this.#sink = undefined;
    }
  }

  async relist(signal: AbortSignal): Promise<void> {
    if (this.#sink === undefined) throw new SpiffeError('UNAVAILABLE', 'the watch ended');
    await this.#list(this.#sink, signal);
  }

  async #list(sink: PodSink, signal: AbortSignal): Promise<string> {
    const events = (this.#eventsDuringList = new Map<string, Pod | undefined>());
    const list = await this.#options.reader.get(this.#path(''), signal).finally(() => {
      if (this.#eventsDuringList === events) this.#eventsDuringList = undefined;
    });
    const { items, metadata } = list as {
      items?: unknown;
      metadata?: { resourceVersion?: string };
    };
    if (!Array.isArray(items)) {
      throw new SpiffeError('UNAVAILABLE', 'invalid API server response: expected an items array');
    }
    const pods = items.flatMap((item) => this.#parse(item) ?? []);
    this.#checkContainsOwnPod(pods);
    const later = events.values().filter((pod) => pod !== undefined);
    sink.replace([...pods.filter((pod) => !events.has(pod.uid)), ...later]);
    return metadata?.resourceVersion ?? '';
  }

  #checkContainsOwnPod(pods: readonly Pod[]): void {
    const { nodeName, ownPodUid } = this.#options;
    if (ownPodUid === undefined ? pods.length > 0 : pods.some(({ uid }) => uid === ownPodUid))
      return;
    throw new SpiffeError(
      'UNAVAILABLE',
      `the API server lists ${pods.length} pods of node ${JSON.stringify(nodeName)}, and not the agent's own: set MY_NODE_NAME from spec.nodeName`,
    );
  }

  /**
   * Watches from a resource version and returns the version to resume from. Rejects if it is too
   * old.
   */
  async #watchFrom(from: string, sink: PodSink, signal: AbortSignal): Promise<string> {
    let version = from;
    const query = `&watch=true&allowWatchBookmarks=true&resourceVersion=${from}`;
    for await (const event of this.#options.reader.watch(this.#path(query), signal)) {
      const { type, object } = event as { type?: string; object?: WatchedObject };
      if (type === 'ERROR') {
        throw new SpiffeError('UNAVAILABLE', `the watch failed: ${object?.message ?? 'no reason'}`);
      }
      version = object?.metadata?.resourceVersion ?? version;
      const pod = type === 'BOOKMARK' ? undefined : this.#parse(object);
      if (pod === undefined) continue;
      this.#eventsDuringList?.set(pod.uid, type === 'DELETED' ? undefined : pod);
      if (type === 'DELETED') sink.remove(pod.uid);
      else sink.upsert(pod);
    }
    signal.throwIfAborted();
    if (version === from) throw new SpiffeError('UNAVAILABLE', 'the API server ended the watch');
    return version;
  }

  #path(query: string): string {
    const selector = encodeURIComponent(`spec.nodeName=${this.#options.nodeName}`);
    return `/api/v1/pods?fieldSelector=${selector}${query}`;
  }

  #parse(item: unknown): Pod | undefined {
    try {
      return parsePod(item, this.#options.log);
    } catch (error) {
      // One malformed pod must not cost the other pods their identities.
      this.#options.log.warn('Skipping a malformed pod from the API server', {
        reason: messageOf(error),
      });
      return undefined;
    }
  }
}

interface WatchedObject {
  readonly message?: string;
  readonly metadata?: { readonly resourceVersion?: string };
}
