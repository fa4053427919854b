import type { Clock } from '../../common/clock/clock.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import type { KubeClient } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { ListWatch } from '../../common/kube/list-watch.ts';
import { collections, type Kind } from './kinds.ts';
import type { ClusterObjects } from './model/cluster-objects.ts';
import type { ClusterSettings } from './registrar-config.ts';

interface ClusterViewOptions {
  readonly objects: ClusterObjects;
  readonly client: Pick<KubeClient, 'get' | 'watch'>;
  readonly clock: Clock;
  readonly onObject: (kind: Kind, key: string, object: KubeObject | undefined) => void;
  readonly onState: () => void;
}

/** Feeds the model from one watch for each kind that the settings need. */
export class ClusterView {
  readonly #watches = new Map<Kind, ListWatch>();

  constructor({ objects, client, clock, onObject: tell, onState }: ClusterViewOptions) {
    for (const kind of kindsFor(objects.settings)) {
      const onObject = (key: string, object: KubeObject | undefined) => {
        const members = objects.podMembers;
        objects.set(kind, key, object);
        if (objects.podMembers !== members) this.#watches.get('Pod')?.relist();
        tell(kind, key, object);
      };
      this.#watches.set(
        kind,
        new ListWatch({ ...collections[kind], client, clock, onObject, onState }),
      );
    }
  }

  get isComplete(): boolean {
    return this.#watches.values().every((watch) => watch.isComplete);
  }

  /** The first kind that cannot be read, and why. */
  get failure(): string | undefined {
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
    await Promise.all(this.#watches.values().map((watch) => watch.run(signal)));
  }
}

/** The kinds that these settings make the registrar list and watch. */
export function kindsFor({ accountId, resources, mesh }: ClusterSettings): readonly Kind[] {
  const kinds: Kind[] = [...resources];
  if (accountId !== undefined) kinds.push('ServiceAccount');
  if (resources.includes('ClusterSPIFFEID')) kinds.push('EndpointSlice');
  if (mesh !== undefined) kinds.push('Service');
  return kinds.length > resources.length ? [...kinds, 'Namespace', 'Node', 'Pod'] : kinds;
}
