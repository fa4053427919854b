// The registrar keeps registration entries and federation relationships in line with a Kubernetes cluster. `model/`
// computes the desired entries, `plan/` compares them with the stored ones, `writer.ts` applies the steps and
// `report/` publishes the results. Only the lease holder reconciles. Nothing is removed while the view of the cluster
// is incomplete, and entries that the registrar does not own are left alone until an operator adopts them.
import { Alarm } from '../../common/clock/alarm.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { KubeClient } from '../../common/kube/kube-client.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { ClusterView } from '../cluster/cluster-view.ts';
import type { ManifestFolders } from '../cluster/manifest-folders.ts';
import { Lease } from './lease.ts';
import { Model } from './model/model.ts';
import { kindsFor } from './needed-rights.ts';
import type { RegistrarState } from './plan/registrar-state.ts';
import { wholePlan } from './plan/whole-plan.ts';
import { Reconciler } from './reconciler.ts';
import type { RegistrarMetrics } from './report/registrar-metrics.ts';
import { Reporter } from './report/reporter.ts';
import type { FindFetch } from './report/resource-report.ts';
import { Writer } from './writer.ts';

interface ClusterRegistrarOptions extends Omit<RegistrarState, 'model'> {
  readonly client: Pick<KubeClient, 'get' | 'watch' | 'post' | 'mergePatch'>;
  readonly manifests?: ManifestFolders | undefined;
  readonly store: Pick<Datastore, 'entries' | 'federation' | 'leases'>;
  readonly follower: { catchUp(): Promise<void> };
  readonly federationListeners: Set<() => void>;
  readonly findFetch: FindFetch;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: RegistrarMetrics;
}

type PodExplanation = Readonly<Record<'source' | 'reason' | 'message', string>>;

/**
 * Registers one cluster. Every server watches the cluster, so each can explain a pod and take over at once; only the
 * lease holder writes. The lease, the entries and the statuses each have an independent loop.
 */
export class ClusterRegistrar {
  readonly name: string;
  readonly client: ClusterRegistrarOptions['client'];
  readonly settings: RegistrarState['settings'];
  readonly entries: RegistrarState['entries'];
  readonly view: ClusterView;
  /** Each is called with the desired SPIFFE IDs of a subject, `KIND/KEY`, when they were computed. */
  readonly identityListeners = new Set<(subject: string, ids: readonly string[]) => void>();
  /** Each adds lines to `explain -pod`. */
  readonly podExplainers: ((key: string) => readonly PodExplanation[])[] = [];
  readonly #options: ClusterRegistrarOptions;
  readonly #state: RegistrarState;
  readonly #lease: Lease;
  readonly #writer: Writer;
  readonly #reconciler: Reconciler;
  readonly #reporter: Reporter;
  readonly #alarms: Readonly<Record<'lease' | 'entries' | 'statuses', Alarm>>;
  #isLeader = false;
  #isFailing = false;
  #hasReconciled = false;
  #hasFailedToWrite = false;

  constructor(options: ClusterRegistrarOptions) {
    const { settings, client, store, clock, metrics } = options;
    const model = new Model(settings, (subject, results) => {
      const ids = results.flatMap((result) =>
        result.kind === 'desired' ? result.entry.spiffeId : [],
      );
      for (const listener of this.identityListeners) listener(subject, ids);
    });
    this.client = client;
    this.name = settings.name;
    this.settings = settings;
    this.entries = options.entries;
    this.#options = options;
    this.#state = { ...options, model };
    this.#alarms = {
      lease: new Alarm(clock),
      entries: new Alarm(clock),
      statuses: new Alarm(clock),
    };
    this.#lease = new Lease(`registrar/${settings.name}`, store.leases, clock);
    this.#writer = new Writer({ ...options, lease: this.#lease, writes: metrics.writes });
    this.#reconciler = new Reconciler(this.#state, this.#writer, clock);
    this.#reporter = new Reporter({ ...options, state: this.#state });
    this.view = new ClusterView(kindsFor(settings), client, clock, options.manifests);
    this.view.subscribe({
      onObject: (kind, key, object) => {
        if (kind === 'MeshPolicy') return;
        const { objects } = model;
        const members = objects.podMembers;
        objects.set(kind, key, object);
        if (objects.podMembers !== members) this.view.relist('Pod');
        if (objects.stale.size > 0 || kind === 'Namespace') this.#wake();
      },
      onState: () => this.#viewChanged(),
    });
    options.entries.listeners.add((key) => {
      this.#reconciler.touch([key]);
      this.#wake();
    });
    options.federationListeners.add(() => {
      this.#reconciler.touchWaiting(Infinity);
      if (settings.federatesWith.length > 0) this.#reconciler.touchAll();
      this.#wake();
    });
  }

  /** True while this server holds the cluster's lease, and so writes entries and statuses. */
  get isLeader(): boolean {
    return this.#isLeader;
  }

  /** Whether the stored entries have followed the whole cluster since the start. */
  get firstPass(): 'done' | 'running' | 'failing' {
    if (this.#hasReconciled || this.settings.isDryRun) return 'done';
    return this.#isFailing || this.#hasFailedToWrite ? 'failing' : 'running';
  }

  /** Each is called when a bundle or a federation relationship has changed. */
  get federationListeners(): Set<() => void> {
    return this.#options.federationListeners;
  }

  /** Returns true if an entry of the subject, `KIND/KEY`, federates with the trust domain, and its bundle is there. */
  givesBundle(subject: string, trustDomain: TrustDomain): boolean {
    const { bundles, model } = this.#state;
    return (
      bundles.has(trustDomain) &&
      model.results
        .ofSubject(subject)
        .some((one) => one.kind === 'desired' && one.entry.federatesWith.includes(trustDomain))
    );
  }

  /** Runs until `signal` aborts, then releases the lease. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const isLeader = () => this.#isLeader && !signal.aborted;
    await Promise.all([
      this.view.run(signal),
      this.#repeat('lease', tickMs, signal, () => this.#maintainLease()),
      this.#repeat('entries', tickMs, signal, async () => {
        const isTrusted = this.#isLeader && this.view.isComplete;
        this.#reconciler.setTrusted(isTrusted);
        await this.#reconciler.pass(isLeader);
        this.#hasReconciled ||= isTrusted;
      }),
      this.#repeat('statuses', reportMs, signal, async () => {
        await this.#reconciler.refresh();
        if (isLeader() && this.view.isComplete) await this.#reporter.report(signal);
      }),
    ]);
    // If the release fails, the next server takes over a few seconds later.
    await this.#lease.release().catch(() => undefined);
  }

  /** Returns the current desired and stored state. Throws UNAVAILABLE while the cluster view is incomplete. */
  async currentState(): Promise<RegistrarState> {
    await this.refresh();
    const error = this.findViewError();
    if (error !== undefined) throw error;
    return this.#state;
  }

  /** Computes the desired entries of all objects that are known, and calls `identityListeners`. */
  refresh(): Promise<void> {
    return this.#reconciler.refresh();
  }

  /** Returns UNAVAILABLE while the cluster view is incomplete. */
  findViewError(): SpiffeError | undefined {
    if (this.view.isComplete) return undefined;
    const reason = this.view.failure ?? 'it is being listed';
    return new SpiffeError(
      'UNAVAILABLE',
      `the view of cluster ${JSON.stringify(this.name)} is incomplete: ${reason}`,
    );
  }

  /**
   * Adopts the entries and relationships of the current plan. Throws FAILED_PRECONDITION if `confirmation` belongs to
   * another plan.
   */
  async adopt(confirmation: string): Promise<number> {
    await this.#options.follower.catchUp();
    const plan = wholePlan(await this.currentState());
    if (plan.confirmation === confirmation) return this.#writer.adopt(plan);
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      'the confirmation is not that of the current plan: run "registration plan" again',
    );
  }

  async #maintainLease(): Promise<void> {
    const { settings, follower, metrics, clock, log } = this.#options;
    const { isComplete, failure } = this.view;
    metrics.complete.set(Number(isComplete), { cluster: this.name });
    await this.#lease.poll({
      renew: failure === undefined,
      take: isComplete && !settings.isDryRun,
    });
    const { isHeld } = this.#lease;
    metrics.leader.set(Number(isHeld), { cluster: this.name });
    this.#reconciler.touchWaiting(clock.monotonic());
    if (isHeld === this.#isLeader) return;
    if (isHeld) {
      await follower.catchUp();
      this.view.reconnect();
      this.#reconciler.touchAll();
    }
    this.#isLeader = isHeld;
    this.#reconciler.setTrusted(false);
    this.#reporter.reset();
    this.#wake();
    log.info(isHeld ? 'This server registers the cluster' : 'Another server registers the cluster');
  }

  #viewChanged(): void {
    const { isComplete, failure: reason } = this.view;
    if (isComplete) this.#alarms.lease.ring();
    else this.#reconciler.setTrusted(false);
    if (this.#isFailing === (reason !== undefined)) return;
    this.#isFailing = reason !== undefined;
    if (this.#isFailing)
      this.#options.log.warn(
        'Registrar cannot read the cluster; no entries are removed until it can',
        {
          reason,
        },
      );
    else this.#options.log.info('Registrar can read the cluster again');
  }

  #wake(): void {
    this.#reporter.touch();
    this.#alarms.entries.ring();
  }

  /** Runs `work` when its alarm rings or the time has passed. Logs the first of a series of failures. */
  async #repeat(
    name: 'lease' | 'entries' | 'statuses',
    everyMs: number,
    signal: AbortSignal,
    work: () => Promise<void>,
  ): Promise<void> {
    const { clock, log } = this.#options;
    for (let isFailing = false; ;) {
      try {
        await (isFailing ? clock.sleep(everyMs, signal) : this.#alarms[name].wait(everyMs, signal));
        await work();
        isFailing = false;
      } catch (error) {
        if (signal.aborted) return;
        if (!isFailing) log.warn('Registrar failed to write; retrying', { name, error });
        isFailing = true;
        this.#hasFailedToWrite = true;
      }
    }
  }
}

const tickMs = 1_000;
const reportMs = 3_000;
