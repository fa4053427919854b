import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../common/clock/clock.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import { isJsonObject } from '../../../common/text/json-object.ts';
import { clusterPoliciesPath, meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import { statusIn, type StatusMesh } from './policy-status.ts';

/** Writes the status of each policy whose stored status differs from the computed one. */
export class StatusWriter {
  readonly #mesh: StatusMesh;
  readonly #client: Pick<KubeClient, 'mergePatch'>;
  readonly #clock: Clock;

  constructor(mesh: StatusMesh, client: Pick<KubeClient, 'mergePatch'>, clock: Clock) {
    this.#mesh = mesh;
    this.#client = client;
    this.#clock = clock;
  }

  /** Rejects with the first failure. A namespace that fails, or has too many writes, continues in the next call, after all others. */
  async write(signal: AbortSignal): Promise<void> {
    const { policies, sidecars } = this.#mesh;
    for (const namespace of sidecars.changedNamespaces()) policies.staleStatuses.add(namespace);
    // A ClusterMeshPolicy may select the pods of any of them.
    if (policies.staleStatuses.size > 0) policies.staleStatuses.add('');
    for (const namespace of [...policies.staleStatuses]) {
      policies.staleStatuses.delete(namespace);
      try {
        await this.#writeSome(namespace, signal);
      } catch (error) {
        policies.staleStatuses.add(namespace);
        if (!(error instanceof KubeApiError && error.status === 404)) throw error;
      }
    }
  }

  async #writeSome(namespace: string, signal: AbortSignal): Promise<void> {
    const { policies } = this.#mesh;
    let writes = 0;
    for (const { name } of policies.definedIn(namespace)) {
      if (await this.#writeOne(namespace, name, signal)) writes++;
      if (writes < maxWritesPerTurn) continue;
      policies.staleStatuses.add(namespace);
      return;
    }
  }

  /** Returns false if the stored status is current. */
  async #writeOne(namespace: string, name: string, signal: AbortSignal): Promise<boolean> {
    const { objects, policies } = this.#mesh;
    const pods = namespace === '' ? objects.pods : objects.podsByNamespace.of(namespace);
    if (pods.size > maxPodsPerTurn) await nextTurn();
    // Both are looked up again, because the policy may have changed during an earlier write.
    const object = policies.findObject(namespace, name);
    const policy = policies.definedIn(namespace).find((one) => one.name === name);
    if (object === undefined || policy === undefined) return false;
    const found = statusIn(this.#mesh, namespace, policy);
    const stored = [object.status?.['conditions']].flat().filter(isJsonObject);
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
    if (isDeepStrictEqual(status, object.status)) return false;
    const path = `${namespace === '' ? clusterPoliciesPath : meshPoliciesPath(namespace)}/${name}/status`;
    await this.#client.mergePatch(path, { status }, signal);
    return true;
  }
}

const maxPodsPerTurn = 500;
const maxWritesPerTurn = 50;
