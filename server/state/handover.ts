// Decides when a starting server may claim the Secrets. A Deployment starts the new pod beside the
// old one, so that a pod which never runs takes nothing away.
//
// 1. The new server writes its name into the value `successor`, and waits.
// 2. The old server finds that, stops in order, and writes its own name into the value `stopped`.
// 3. The new server claims the Secrets.
// 4. The kubelet restarts the old server. It waits until Kubernetes deletes its pod, or until a
//    rollback makes that pod the newer one.
//
// None of this is needed for safety: a claim alone ends the writes of every other server.
import type { Clock } from '../../common/clock/clock.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { ReplacedError, type ClaimedSecret, type SecretApi } from './claimed-secret.ts';

interface HandoverOptions {
  readonly api: SecretApi;
  readonly clock: Clock;
  readonly namespace: string;
  readonly pod: { readonly name: string; readonly uid: string };
  /** The name of this process, which starts with that of its pod. */
  readonly holder: string;
  readonly primary: ClaimedSecret;
}

/** Methods throw STORAGE_UNAVAILABLE. */
export class Handover {
  readonly #options: HandoverOptions;
  #askedAtMs: number | undefined;

  constructor(options: HandoverOptions) {
    this.#options = options;
  }

  /**
   * Throws ReplacedError in a pod that Kubernetes has given up. A node that returns may restart the
   * old server before it learns that its pod was evicted.
   */
  async getOwnPod(): Promise<KubeObject> {
    const { name, uid } = this.#options.pod;
    const pod = await this.#find('/api/v1', 'pods', name);
    if (pod?.metadata.uid !== uid || pod.metadata.deletionTimestamp !== undefined)
      throw new ReplacedError(`its pod ${name} was deleted`);
    return pod;
  }

  /** Returns why this server must not claim the Secrets yet. Asks an older holder to stop. */
  async findReasonToWait(): Promise<string | undefined> {
    const { clock, holder: ownName, primary } = this.#options;
    const own = await this.getOwnPod();
    const { holder, stopped, successor } = await primary.read();
    const holderPod = await this.#findOtherPod(holder);
    for (const other of [holderPod, await this.#findOtherPod(successor)]) {
      if (other !== undefined && (await this.#replaces(other, own)))
        return `the server in the newer pod ${other.metadata.name} has taken over the state`;
    }
    const hasStopped = holder !== undefined && stopped?.equals(holder) === true;
    if (holderPod === undefined || hasStopped || !isReady(holderPod)) return undefined;
    if (successor?.toString() !== ownName)
      await primary.notifyHolder({ successor: Buffer.from(ownName) });
    this.#askedAtMs ??= clock.monotonic();
    if (clock.monotonic() - this.#askedAtMs >= maxHandoverMs) return undefined;
    return `the server in pod ${holderPod.metadata.name} is handing over the state`;
  }

  /** A rollback makes the older pod the wanted one, so the revision counts before the age. */
  async #replaces(other: KubeObject, own: KubeObject): Promise<boolean> {
    if (other.metadata.deletionTimestamp !== undefined) return false;
    const [otherRevision, ownRevision] = [await this.#revision(other), await this.#revision(own)];
    if (otherRevision !== undefined && ownRevision !== undefined && otherRevision !== ownRevision)
      return otherRevision > ownRevision;
    const orderOf = ({ metadata }: KubeObject) => `${metadata.creationTimestamp} ${metadata.name}`;
    return orderOf(other) > orderOf(own);
  }

  /** Returns the revision of the Deployment to which the pod belongs now, if it has one. */
  async #revision({ metadata }: KubeObject): Promise<number | undefined> {
    const owner = metadata.ownerReferences?.find(({ kind }) => kind === 'ReplicaSet');
    const replicaSet = owner && (await this.#find('/apis/apps/v1', 'replicasets', owner.name));
    const revision = replicaSet?.metadata.annotations?.['deployment.kubernetes.io/revision'];
    return revision === undefined ? undefined : Number(revision);
  }

  async #findOtherPod(serverName: Buffer | undefined): Promise<KubeObject | undefined> {
    const [name = ''] = serverName?.toString().split('/') ?? [];
    if (name === '' || name === this.#options.pod.name) return undefined;
    return this.#find('/api/v1', 'pods', name);
  }

  async #find(prefix: string, resource: string, name: string): Promise<KubeObject | undefined> {
    const { api, namespace } = this.#options;
    const path = `${prefix}/namespaces/${namespace}/${resource}/${encodeURIComponent(name)}`;
    try {
      return (await api.get(path, new AbortController().signal)) as KubeObject;
    } catch (error) {
      if (error instanceof KubeApiError && error.status === 404) return undefined;
      const message = `unable to get ${resource}/${name}: ${messageOf(error)}`;
      throw new SpiffeError('STORAGE_UNAVAILABLE', message);
    }
  }
}

function isReady({ status }: KubeObject): boolean {
  const conditions = (status?.['conditions'] ?? []) as readonly { type: string; status: string }[];
  return conditions.some((condition) => condition.type === 'Ready' && condition.status === 'True');
}

/**
 * How long a server with a state Secret may take to stop. In a large cluster, its last write of the
 * observed calls takes longer than other programs get. Kubernetes kills a pod after 30 seconds.
 */
export const maxShutdownMs = 25_000;
/** The holder looks for a successor every ten seconds, and then shuts down. */
export const maxHandoverMs = 10_000 + maxShutdownMs;
