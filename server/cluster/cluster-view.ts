// The server's live view of a cluster: the objects of its API server, and those made from manifest files. There is one watch for each kind, however many features read it:
// the registrar and the mesh subscribe. While the view is incomplete, a missing object does not mean a deleted one.
import type { Clock } from '../../common/clock/clock.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import type { KubeClient } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { ListWatch } from '../../common/kube/list-watch.ts';
import { collections, type Kind, type ViewKind } from './kinds.ts';
import type { ManifestFolders } from './manifest-folders.ts';

interface Subscriber {
  /** Called when an object was added or changed, and with undefined when it was deleted. */
  onObject(kind: ViewKind, key: string, object: KubeObject | undefined): void;
  /** Called when `isComplete` or `failure` may have changed. */
  onState?(): void;
}

export class ClusterView {
  readonly #watches = new Map<Kind, ListWatch>();
  readonly #subscribers: Subscriber[] = [];
  readonly manifests: ManifestFolders | undefined;

  constructor(
    kinds: readonly Kind[],
    client: Pick<KubeClient, 'get' | 'watch'>,
    clock: Clock,
    manifests?: ManifestFolders,
  ) {
    this.manifests = manifests;
    const onState = this.#onState;
    for (const kind of kinds) {
      const onObject = this.#onObject.bind(this, kind);
      this.#watches.set(
        kind,
        new ListWatch({ ...collections[kind], client, clock, onObject, onState }),
      );
    }
  }

  /** Adds a subscriber. Call it before `run`: earlier objects are not replayed. */
  subscribe(subscriber: Subscriber): void {
    this.#subscribers.push(subscriber);
  }

  /** Lists all objects of a kind again and passes each to the subscribers. */
  relist(kind: Kind): void {
    this.#watches.get(kind)?.relist();
  }

  get isComplete(): boolean {
    return (
      this.manifests?.isComplete !== false &&
      this.#watches.values().every((watch) => watch.isComplete)
    );
  }

  /** True if each kind is complete or in a routine list; see `ListWatch.isFollowing`. */
  get isFollowing(): boolean {
    return (
      this.manifests?.isComplete !== false &&
      this.#watches.values().every((watch) => watch.isFollowing)
    );
  }

  /** Like `isComplete`, for one kind. */
  hasAll(kind: Kind): boolean {
    return this.manifests?.isComplete !== false && this.#watches.get(kind)?.isComplete !== false;
  }

  /** The first kind that cannot be read, and why. */
  get failure(): string | undefined {
    if (this.manifests?.isComplete === false) return this.manifests.failure;
    const found = this.#watches.entries().find(([, watch]) => watch.failure !== undefined);
    return (
      found &&
      `unable to list and watch ${collections[found[0]].path}: ${messageOf(found[1].failure)}`
    );
  }

  reconnect(): void {
    for (const watch of this.#watches.values()) watch.reconnect();
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([
      ...this.#watches.values().map((watch) => watch.run(signal)),
      this.manifests?.run(this.#onObject, this.#onState, signal),
    ]);
  }

  readonly #onObject: Subscriber['onObject'] = (kind, key, object) => {
    for (const subscriber of this.#subscribers) subscriber.onObject(kind, key, object);
  };

  readonly #onState = () => {
    for (const subscriber of this.#subscribers) subscriber.onState?.();
  };
}
