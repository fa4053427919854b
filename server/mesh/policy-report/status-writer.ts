import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../common/clock/clock.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { isJsonObject } from '../../../common/text/json-object.ts';
import { clusterPoliciesPath, meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import type { Pod } from '../model/facts.ts';
import type { PolicySet } from '../policy/policy-set.ts';
import { CurrentStatuses } from './current-statuses.ts';
import { clusterTally, statusIn, type StatusMesh, type Tally } from './policy-status.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import type { SidecarStates } from './sidecar-states.ts';

type Mesh = StatusMesh & {
  readonly policies: PolicySet;
  readonly sidecars: SidecarStates;
  readonly updater: { readonly isRelisting: boolean };
};

/** Writes the status of each policy whose stored status differs from the computed one. */
export class StatusWriter {
  readonly #mesh: Mesh;
  readonly #client: Pick<KubeClient, 'mergePatch'>;
  readonly #clock: Clock;
  /** The namespaces in which a status may be out of date. */
  readonly #queue = new Set<string>();
  /** By namespace. */
  readonly #current = new Map<string, CurrentStatuses>();
  /** By namespace: the tallies of its ClusterMeshPolicies. */
  readonly #tallies = new Map<string, WeakMap<Policy, Tally>>();
  readonly #pendingSinceMs = new WeakMap<KubeObject, number>();
  #podsInTurn = 0;

  constructor(mesh: Mesh, client: Pick<KubeClient, 'mergePatch'>, clock: Clock) {
    this.#mesh = mesh;
    this.#client = client;
    this.#clock = clock;
  }

  /** Call it for both the old and the new version of a pod, whose labels may differ. */
  podChanged(pod: Pod | undefined): void {
    if (pod === undefined) return;
    this.#current.get(pod.namespace)?.forgetPoliciesOf(pod);
    this.#mesh.policies.markStatusesStale(pod.namespace);
  }

  /** Call it after a change that may affect any status in the namespace. */
  namespaceChanged(namespace: string): void {
    this.#current.delete(namespace);
    this.#mesh.policies.markStatusesStale(namespace);
  }

  /** Rejects with the first failure. A namespace that fails, or has too many writes, continues in the next call, after all others. */
  async write(signal: AbortSignal): Promise<void> {
    const { objects, sidecars } = this.#mesh;
    const changed = sidecars.changedPods();
    if (changed === 'all')
      for (const name of objects.namespaces.keys()) this.namespaceChanged(name);
    else for (const key of changed) this.podChanged(objects.pods.get(key));
    this.#queueChanges();
    this.#podsInTurn = 0;
    for (const namespace of [...this.#queue]) {
      this.#queue.delete(namespace);
      try {
        await this.#writeSome(namespace, signal);
      } catch (error) {
        this.#queue.add(namespace);
        if (!(error instanceof KubeApiError && error.status === 404)) throw error;
      }
    }
  }

  #queueChanges(): void {
    const { staleStatuses } = this.#mesh.policies;
    for (const namespace of staleStatuses) {
      this.#tallies.delete(namespace);
      // A ClusterMeshPolicy may select the pods of any of them.
      this.#queue.add(namespace).add('');
    }
    staleStatuses.clear();
  }

  async #writeSome(namespace: string, signal: AbortSignal): Promise<void> {
    const defined = this.#mesh.policies.definedIn(namespace);
    if (defined.length === 0) this.#current.delete(namespace);
    let writes = 0;
    for (const { name } of defined) {
      if (this.#current.get(namespace)?.has(name)) continue;
      if (await this.#writeOne(namespace, name, signal)) writes++;
      if (writes < maxWritesPerTurn) continue;
      this.#queue.add(namespace);
      return;
    }
  }

  /** Returns false if it wrote nothing. */
  async #writeOne(namespace: string, name: string, signal: AbortSignal): Promise<boolean> {
    const { policies, updater } = this.#mesh;
    const findPolicy = () => policies.findDefined(namespace, name);
    await this.#yieldBefore(namespace, findPolicy());
    if (namespace === '') await this.#countAhead(findPolicy());
    // Some pods may be unknown during a list, and what it does to a status would be undone within seconds.
    if (updater.isRelisting) return this.#postpone(namespace);
    // Both are looked up again, because the policy may have changed during an earlier write.
    const object = policies.findObject(namespace, name);
    const policy = findPolicy();
    if (object === undefined || policy === undefined) return false;
    const found = statusIn(this.#mesh, namespace, policy, (one) => this.#tallyIn(one, policy));
    const stored = [object.status?.['conditions']].flat().filter(isJsonObject);
    const isOnlyPending =
      found.conditions[0].reason === 'Pending' &&
      found.selectedPods === object.status?.['selectedPods'] &&
      stored[0]?.['status'] === 'True' &&
      stored[0]['observedGeneration'] === object.metadata.generation;
    if (!isOnlyPending) this.#pendingSinceMs.delete(object);
    else if (this.#isInGracePeriod(object)) return this.#postpone(namespace);
    const now = new Date(this.#clock.now()).toISOString().replace(/\.\d+/, '');
    const conditions = found.conditions.map((condition) => ({
      ...condition,
      observedGeneration: object.metadata.generation,
      lastTransitionTime:
        stored.find(({ type, status }) => type === condition.type && status === condition.status)?.[
          'lastTransitionTime'
        ] ?? now,
    }));
    const status = { ...found, conditions };
    if (isDeepStrictEqual(status, object.status)) {
      this.#markCurrent(namespace, name);
      return false;
    }
    const path = `${namespace === '' ? clusterPoliciesPath : meshPoliciesPath(namespace)}/${name}/status`;
    await this.#client.mergePatch(path, { status }, signal);
    return true;
  }

  #markCurrent(namespace: string, name: string): void {
    // A ClusterMeshPolicy depends on many namespaces, so its tallies are kept instead.
    if (namespace === '') return;
    const current = this.#current.get(namespace) ?? new CurrentStatuses(this.#mesh, namespace);
    this.#current.set(namespace, current);
    current.add(name);
  }

  #postpone(namespace: string): false {
    this.#queue.add(namespace);
    return false;
  }

  /**
   * A sidecar acknowledges all its policies together. So a new caller of a ClusterMeshPolicy makes every other policy
   * pending for a moment, which would cost two writes for each.
   */
  #isInGracePeriod(object: KubeObject): boolean {
    const nowMs = this.#clock.monotonic();
    const sinceMs = this.#pendingSinceMs.get(object) ?? nowMs;
    this.#pendingSinceMs.set(object, sinceMs);
    return nowMs - sinceMs < graceMs;
  }

  /** Computes the missing tallies of a ClusterMeshPolicy over several turns of the event loop. */
  async #countAhead(policy: Policy | undefined): Promise<void> {
    if (policy === undefined) return;
    for (const namespace of this.#mesh.policies.selectedBy(policy.name)) {
      if (this.#tallies.get(namespace)?.has(policy)) continue;
      await this.#yieldBefore(namespace, policy);
      this.#tallyIn(namespace, policy);
    }
    this.#queueChanges();
  }

  #tallyIn(namespace: string, policy: Policy): Tally {
    const tallies = this.#tallies.get(namespace) ?? new WeakMap<Policy, Tally>();
    const tally = tallies.get(policy) ?? clusterTally(this.#mesh, namespace, policy);
    this.#tallies.set(namespace, tallies.set(policy, tally));
    return tally;
  }

  /** Lets changes of the table go first, if the policy's pods would make the turn too long. */
  async #yieldBefore(namespace: string, policy: Policy | undefined): Promise<void> {
    this.#podsInTurn +=
      1 + this.#mesh.objects.podsMatching(namespace, policy?.selector ?? []).length;
    if (this.#podsInTurn <= maxPodsPerTurn) return;
    this.#podsInTurn = 0;
    await nextTurn();
  }
}

const graceMs = 5_000;
const maxPodsPerTurn = 2_000;
const maxWritesPerTurn = 50;
