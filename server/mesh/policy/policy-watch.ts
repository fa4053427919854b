import type { Clock } from '../../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { ListWatch } from '../../../common/kube/list-watch.ts';
import type { Logger } from '../../../common/log/logger.ts';
import { policyApiVersion, policyGroup } from '../../../mesh/policy/resource.ts';

type Client = Pick<KubeClient, 'get' | 'watch'>;

interface PolicyWatchOptions {
  readonly client: Client;
  /** The collection of MeshPolicies or of ClusterMeshPolicies. */
  readonly path: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly onObject: (key: string, object: KubeObject | undefined) => void;
  readonly onState: () => void;
}

/** Follows one kind of policy in a cluster. It is not among the registrar's watches, so its failure never stops registration. */
export class PolicyWatch {
  readonly #watch: ListWatch;
  readonly #clock: Clock;
  /** When the watch was last opened; undefined while the cluster has no CRD. */
  #openedMs: number | undefined;
  /** Keeps a crowd of agents from aborting each other's attempt to open the watch. */
  #isOpening = false;

  constructor({ client, path: collection, clock, log, onObject, onState }: PolicyWatchOptions) {
    let isFailing = false;
    this.#clock = clock;
    this.#watch = new ListWatch({
      client: {
        get: (path, signal, media) => {
          this.#openedMs = undefined;
          return client.get(path, signal, media).catch(async (error: unknown) => {
            throw await causeOfFailedList(client, collection, error, signal);
          });
        },
        watch: (path, signal, options) =>
          client.watch(path, signal, {
            ...options,
            onOpen: () => {
              this.#openedMs = clock.monotonic();
              this.#isOpening = false;
              options?.onOpen?.();
            },
          }),
      },
      clock,
      path: collection,
      optional: true,
      onObject,
      onState: () => {
        const { failure: error } = this.#watch;
        if (error !== undefined && !isFailing)
          log.warn('Failed to read mesh policies; sidecars get no updates until that succeeds', {
            error,
          });
        if (error === undefined && isFailing) log.info('Mesh policies are readable again');
        isFailing = error !== undefined;
        onState();
      },
    });
  }

  get isFollowing(): boolean {
    return this.#watch.isFollowing;
  }

  get failure(): unknown {
    return this.#watch.failure;
  }

  /** Returns UNAVAILABLE unless all policies are known. */
  findError(): SpiffeError | undefined {
    const { isComplete, failure } = this.#watch;
    if (isComplete) return undefined;
    const reason = failure === undefined ? 'they are being listed' : messageOf(failure);
    return new SpiffeError(
      'UNAVAILABLE',
      `the mesh policies of the cluster are not known: ${reason}`,
    );
  }

  /** True just after the watch was opened, while the changes that it missed may still be on their way. */
  get isCatchingUp(): boolean {
    return this.#clock.monotonic() < (this.#openedMs ?? -Infinity) + catchUpMs;
  }

  /**
   * Opens the watch again unless it is new, because a lost connection looks like a cluster without changes. Resolves when
   * the watch has caught up or failed.
   */
  async confirm(signal: AbortSignal): Promise<void> {
    const sinceMs = this.#clock.monotonic() - freshMs;
    const isOld = () => (this.#openedMs ?? Infinity) < sinceMs;
    if (isOld() && !this.#isOpening) {
      this.#isOpening = true;
      this.#watch.reconnect();
    }
    while (this.#watch.isComplete && (isOld() || this.isCatchingUp))
      await this.#clock.sleep(pollMs, signal);
  }

  /** Runs until the signal is aborted. Never rejects. */
  run(signal: AbortSignal): Promise<void> {
    return this.#watch.run(signal);
  }
}

/**
 * Returns the error to report for a failed list. Only 404 means that the cluster has no policies.
 *
 * An API server answers 403 before it looks for the CRD, so a cluster that has neither the CRD nor the role for it would
 * seem to hide policies. Discovery, which every account may read, then answers 404 or lacks the kind. An API server that is starting also
 * answers 404, but has the CRD.
 */
async function causeOfFailedList(
  client: Client,
  collection: string,
  error: unknown,
  signal: AbortSignal,
) {
  const plural = collection.slice(collection.lastIndexOf('/') + 1);
  const discover = () =>
    client.get(`/apis/${policyApiVersion}`, signal).then(
      (group) => {
        const { resources } = group as { resources?: { name: string }[] };
        return resources?.every(({ name }) => name !== plural)
          ? new KubeApiError(404, 'not served')
          : error;
      },
      (cause: unknown) => cause,
    );
  const cause = statusOf(error) === 403 ? await discover() : error;
  if (statusOf(cause) !== 404) return cause;
  const crdError = await client.get(`${crdsPath}/${plural}.${policyGroup}`, signal).then(
    () => undefined,
    (failure: unknown) => failure,
  );
  if (crdError === undefined)
    return new KubeApiError(undefined, 'the API server has their CRD, but does not serve it yet');
  // The role of an earlier release may not read the CRD.
  return hasCode(crdError, 'UNAVAILABLE') ? crdError : cause;
}

function statusOf(error: unknown): number | undefined {
  return error instanceof KubeApiError ? error.status : undefined;
}

const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const catchUpMs = 250;
const freshMs = 2_000;
const pollMs = 50;
