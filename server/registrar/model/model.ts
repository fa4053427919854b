import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { ClusterSettings } from '../registrar-config.ts';
import { accountWishes, nodeWishes } from './account-wishes.ts';
import { ClusterObjects } from './cluster-objects.ts';
import { podWishes, staticWishes } from './resource-wishes.ts';
import type { Resource } from './resource.ts';
import type { Wish } from './wish.ts';
import { Wishes } from './wishes.ts';

/** Turns the objects of a cluster into wishes, one stale subject at a time. It does no I/O. */
export class Model {
  readonly objects: ClusterObjects;
  readonly wishes = new Wishes();

  readonly #onWishes;

  constructor(
    settings: ClusterSettings,
    onWishes?: (subject: string, wishes: readonly Wish[]) => void,
  ) {
    this.#onWishes = onWishes;
    this.objects = new ClusterObjects(settings);
  }

  /** Brings one stale subject up to date with each step, and yields the keys of the entries concerned. */
  *refresh(): Generator<readonly string[]> {
    for (const subject of this.objects.stale) {
      this.objects.stale.delete(subject);
      const wishes = this.#wishesOf(subject);
      this.#onWishes?.(subject, wishes);
      yield this.wishes.set(subject, wishes);
    }
  }

  /** The resource that a stored entry came from and the subject it is for, while both exist. */
  findCause({
    origin,
    selectors,
  }: RegistrationEntry): { resource: Resource; subject: string } | undefined {
    const [kind, name] = split(origin?.source ?? '');
    if (kind !== 'ClusterSPIFFEID' && kind !== 'ClusterStaticEntry') return undefined;
    const resource = this.objects.resources[kind].get(name);
    if (kind === 'ClusterStaticEntry') return resource && { resource, subject: resource.source };
    const selector = selectors.find(
      ({ type, value }) => type === 'k8s' && value.startsWith(podUid),
    );
    const pod = selector && this.objects.podsByUid.get(selector.value.slice(podUid.length));
    return resource && pod && { resource, subject: `Pod/${pod.key}` };
  }

  #wishesOf(subject: string): readonly Wish[] {
    const { objects } = this;
    const [kind, key] = split(subject);
    if (kind === 'ServiceAccount') return accountWishes(objects, key);
    if (kind === 'Node') return nodeWishes(objects, key);
    if (kind === 'ClusterStaticEntry') return staticWishes(objects, key);
    const pod = kind === 'Pod' ? objects.pods.get(key) : undefined;
    if (pod === undefined) return [];
    // A template would take a member that was dropped for an empty one. The next list brings it.
    return pod.members === objects.podMembers
      ? podWishes(objects, pod)
      : this.wishes.ofSubject(subject);
  }
}

function split(subject: string): [kind: string, key: string] {
  const slash = subject.indexOf('/');
  return [subject.slice(0, slash), subject.slice(slash + 1)];
}

const podUid = 'pod-uid:';
