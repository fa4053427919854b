/**
 * Decides what may enter the mesh destination table while a part of the cluster is not known.
 *
 * - The first table needs everything.
 * - Policies and namespaces decide which pods are closed. While one of them is not known, no row changes, and the table is
 *   marked as stale.
 * - While another kind cannot be read, only the policies change, and the table is marked as stale.
 * - While another kind is listed again, all rows change. The table is marked as stale unless that list is routine.
 */
import type { Clock } from '../../common/clock/clock.ts';
import type { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { blockedKey, staleKey, type Row } from '../../mesh/destinations/table.ts';
import type { ClusterRegistrar } from '../registrar/cluster-registrar.ts';
import type { TableBuilder } from './model/table-builder.ts';
import type { PolicySet } from './policy/policy-set.ts';
import type { PolicyWatch } from './policy/policy-watch.ts';

interface TableUpdaterOptions {
  readonly registrar: Pick<ClusterRegistrar, 'view' | 'refresh' | 'findViewError'>;
  readonly policyWatches: readonly PolicyWatch[];
  readonly policies: PolicySet;
  readonly builder: TableBuilder;
  /** The rows that come from the server's configuration. */
  readonly fixedRows?: readonly Row[];
  readonly clock: Clock;
}

interface Outcome {
  /** The table is stale unless this is `current`. */
  readonly state: 'current' | 'listing' | 'failing';
  /** Says which part of the cluster is not known. A routine list leaves the table current, but has an error too. */
  readonly error: SpiffeError | undefined;
}

export class TableUpdater {
  readonly #options: TableUpdaterOptions;
  #blocked: Row = { key: blockedKey };
  #relistingMs = -Infinity;

  constructor(options: TableUpdaterOptions) {
    this.#options = options;
  }

  /** True during a routine list, and until the agents' reports from that time have been replaced. */
  get isRelisting(): boolean {
    return this.#options.clock.monotonic() < this.#relistingMs + reportsLagMs;
  }

  /** Blocks come from the database, so they enter the table whatever is known of the cluster. */
  setBlocked(ids: ReadonlySet<string>): void {
    const { table } = this.#options.builder;
    this.#blocked = { key: blockedKey, blocked_ids: [...ids].sort() };
    if (table.version !== '') table.change([this.#blocked]);
  }

  async update(): Promise<Outcome> {
    const { registrar, policyWatches, policies, builder, clock } = this.#options;
    const [{ view }, { table }] = [registrar, builder];
    await registrar.refresh();
    const policyError = policyWatches.map((watch) => watch.findError()).find(Boolean);
    const error = registrar.findViewError() ?? policyError;
    const state = this.#isFailing ? 'failing' : 'listing';
    if (error !== undefined && table.version === '') return { state, error };

    const isFollowing = [view, ...policyWatches].every((one) => one.isFollowing);
    if (error !== undefined && isFollowing) this.#relistingMs = clock.monotonic();
    const stale = { key: staleKey, is_stale: true };
    if (policyError !== undefined || !view.hasAll('Namespace')) table.change([stale]);
    else if (state === 'failing') builder.changePolicies([...policies.refresh(), stale]);
    else if (!isFollowing) builder.refresh(clock.monotonic(), [...policies.refresh(), stale]);
    else {
      builder.refresh(clock.monotonic(), [
        ...policies.refresh(),
        ...(table.version === '' ? [this.#blocked, ...(this.#options.fixedRows ?? [])] : []),
        ...(policyWatches.some((watch) => watch.isCatchingUp) ? [] : [{ key: staleKey }]),
      ]);
      return { state: 'current', error };
    }
    return { state, error };
  }

  /** Makes sure that the API server still answers. Call it, and then `update`, before an agent's table is replaced. */
  async confirm(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#options.policyWatches.map((watch) => watch.confirm(signal)));
  }

  /** Waits a while for a starting server to read the cluster, which costs less than the retries of a whole fleet. */
  async waitForFirstTable(signal: AbortSignal): Promise<void> {
    const { builder, clock } = this.#options;
    const untilMs = clock.monotonic() + maxWaitMs;
    while (builder.table.version === '' && !this.#isFailing && clock.monotonic() < untilMs)
      await clock.sleep(pollMs, signal);
  }

  get #isFailing(): boolean {
    const { registrar, policyWatches } = this.#options;
    return [registrar.view, ...policyWatches].some(({ failure }) => failure !== undefined);
  }
}

const reportsLagMs = 6_000;
const maxWaitMs = 20_000;
const pollMs = 250;
