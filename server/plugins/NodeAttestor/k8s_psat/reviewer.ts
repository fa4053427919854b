import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Clock } from '../../../../common/clock/clock.ts';
import { messageOf, SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import type { ClusterAccess, FindClusterAccess } from '../../../../common/kube/cluster-access.ts';
import { KubeApiError } from '../../../../common/kube/kube-client.ts';
import type { Logger } from '../../../../common/log/logger.ts';
import type { Counter, Metrics } from '../../../../common/telemetry/metrics.ts';
import { isStorageError } from '../../../datastore/storage-error.ts';
import type { ReviewerStore } from '../../../datastore/token-store.ts';
import type { UnusedCredential } from '../../../fleet/reviewer-files.ts';
import type { KubeCalls } from './cluster-api.ts';
import { validateReviewer } from './reviewer-validation.ts';

/** The calls made with one credential, and their endpoint. */
export interface Credential {
  readonly calls: KubeCalls;
  readonly access: FindClusterAccess;
}

/** A credential file as it was opened. */
export interface OpenCredential {
  /** Reads the file at each call. */
  readonly live: Credential;
  /** Uses the credential that the last live call read, whatever the file contains now. */
  readonly kept: Credential;
}

interface ReviewerOptions {
  readonly cluster: string;
  readonly currentPath: string;
  /** Empty for none. */
  readonly previousPath: string;
  /** How long the previous credential stays usable. */
  readonly graceMs: number;
  /** The agents' namespace, used for a test read. */
  readonly namespace: string;
  readonly open: (path: string) => OpenCredential;
  /** Opens the previous credential without retries, so that a fallback sends one request at most. */
  readonly openPrevious: (path: string) => Credential;
  readonly store: ReviewerStore;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly readFile?: (path: string) => Uint8Array;
}

/** Why a request fell back. A 403 may just mean a missing permission, so it is counted separately. */
type FallbackReason = 'unreadable' | 'unauthorized' | 'forbidden';

interface Validated {
  readonly version: string;
  readonly credential: OpenCredential;
}

/**
 * Calls a cluster with the credential at `currentPath`. A new credential is validated before use; if it is rejected,
 * the old one stays in use. A request falls back to the credential at `previousPath` at most once, when the current
 * one is unreadable or gets a 401 or 403. The fallback works only during the grace period, which starts when the
 * credential became the previous one and is recorded in the datastore.
 */
export class Reviewer implements KubeCalls {
  readonly #options: ReviewerOptions;
  readonly #previous: Credential;
  readonly #fallbacks: Counter<'cluster' | 'reason'>;
  #validated: Validated | undefined;
  #validating: { readonly version: string; readonly done: Promise<Credential> } | undefined;
  #rejected:
    { readonly version: string; readonly untilMs: number; readonly error: unknown } | undefined;

  constructor(options: ReviewerOptions) {
    this.#options = options;
    this.#previous = options.openPrevious(options.previousPath);
    this.#fallbacks = options.metrics.counter(
      'reviewer_fallbacks',
      'Requests that were repeated with the previous reviewer credential',
      ['cluster', 'reason'],
    );
  }

  get(path: string, signal: AbortSignal): Promise<unknown> {
    return this.#call((calls) => calls.get(path, signal));
  }

  post(path: string, body: unknown, signal: AbortSignal): Promise<unknown> {
    return this.#call((calls) => calls.post(path, body, signal));
  }

  /**
   * Checks the files for an operator, validating a new credential as a call would. Returns the credential at
   * `currentPath` if it is not in use. File and API server errors are returned, not thrown.
   */
  async look(): Promise<UnusedCredential | undefined> {
    const path = this.#options.currentPath;
    const error = await this.#current().then(
      () => this.#rejected?.error,
      (failure: unknown) => failure,
    );
    // Start the previous credential's grace period, whatever the state of the current one.
    await this.#mayUsePrevious();
    if (error instanceof UnreadableCredential) {
      return { state: 'unreadable', version: '', path, detail: messageOf(error) };
    }
    const version = this.#versionOf(path);
    if (error === undefined || version === this.#validated?.version) return undefined;
    // Truncate: an API server's error can have any length.
    return { state: 'refused', version, path, detail: messageOf(error).slice(0, 512) };
  }

  /**
   * Returns the endpoints that calls may reach: the current credential's, and the previous one's during its grace
   * period.
   */
  async accesses(): Promise<readonly ClusterAccess[]> {
    const current = await this.#current().then(
      ({ access }) => access(),
      (error: unknown) => ({ error }),
    );
    const previous = await this.#previousAccess();
    if (!('error' in current)) return previous === undefined ? [current] : [current, previous];
    if (previous === undefined || fallbackReason(current.error) === undefined) throw current.error;
    return [previous];
  }

  async #call(send: (calls: KubeCalls) => Promise<unknown>): Promise<unknown> {
    try {
      return await send((await this.#current()).calls);
    } catch (error) {
      const reason = fallbackReason(error);
      if (reason === undefined || !(await this.#mayUsePrevious())) throw error;
      const { cluster, log } = this.#options;
      this.#fallbacks.inc({ cluster, reason });
      log.warn('Using the previous reviewer credential', { cluster, reason });
      return await send(this.#previous.calls);
    }
  }

  async #previousAccess(): Promise<ClusterAccess | undefined> {
    // Without the datastore, no request falls back to the previous credential either.
    if (!(await this.#mayUsePrevious().catch(() => false))) return undefined;
    // An unreadable credential cannot serve a request either.
    return this.#previous.access().catch(() => undefined);
  }

  /** Returns the credential to use now. Throws the validation error of a new credential if there is no earlier one. */
  async #current(): Promise<Credential> {
    const { clock, currentPath } = this.#options;
    const version = this.#versionOf(currentPath);
    const known = this.#validated;
    if (known?.version === version) return known.credential.live;
    const rejected = this.#rejected;
    if (rejected?.version === version && clock.monotonic() < rejected.untilMs) {
      if (known !== undefined) return known.credential.kept;
      // Rethrow, or every attesting agent would trigger a validation. Transient errors are retried at once.
      if (fallbackReason(rejected.error) !== undefined) throw rejected.error;
    }
    if (this.#validating?.version !== version) {
      const done = this.#adopt(version).finally(() => (this.#validating = undefined));
      this.#validating = { version, done };
    }
    return this.#validating.done;
  }

  async #adopt(version: string): Promise<Credential> {
    const { clock, cluster, currentPath, log, namespace, open, store } = this.#options;
    const credential = open(currentPath);
    try {
      await validateReviewer(credential.live.calls, namespace, neverAborted);
    } catch (error) {
      this.#rejected = { version, untilMs: clock.monotonic() + retryMs, error };
      log.error('Failed to validate a reviewer credential; it will not be used', {
        cluster,
        path: currentPath,
        version,
        error,
      });
      if (this.#validated === undefined) throw error;
      return this.#validated.credential.kept;
    }
    try {
      const row = await store.find(cluster, version);
      if (row === undefined || row.currentSinceMs === 0 || row.previousSinceMs > 0) {
        await store.makeCurrent(cluster, version, currentPath, clock.now());
      }
    } catch (error) {
      if (!isStorageError(error)) throw error;
      // Known agents must be able to attest during an outage. A later call records the credential.
      return credential.live;
    }
    this.#validated = { version, credential };
    log.info('Using a reviewer credential', { cluster, path: currentPath, version });
    await this.#mayUsePrevious();
    return credential.live;
  }

  /** Returns true if the previous credential is usable. Starts its grace period the first time it is seen. */
  async #mayUsePrevious(): Promise<boolean> {
    const { clock, cluster, currentPath, graceMs, previousPath, store } = this.#options;
    if (previousPath === '') return false;
    let version: string;
    try {
      version = this.#versionOf(previousPath);
    } catch {
      // There is no previous credential.
      return false;
    }
    if (version === this.#validated?.version) return false;
    let row = await store.find(cluster, version);
    // The credential that was current until now has moved to the previous path.
    const isElsewhere = row?.path === '' || row?.path === currentPath;
    if (row === undefined || row.previousSinceMs === 0 || isElsewhere) {
      row = await store.notePrevious(cluster, version, previousPath, clock.now());
    }
    return row.retiredAtMs === 0 && clock.now() < row.previousSinceMs + graceMs;
  }

  /** Identifies a credential without revealing it, by a prefix of the file's hash. */
  #versionOf(path: string): string {
    const { readFile = readFileSync } = this.#options;
    try {
      return createHash('sha256').update(readFile(path)).digest('hex').slice(0, 12);
    } catch (cause) {
      throw new UnreadableCredential(path, cause);
    }
  }
}

class UnreadableCredential extends SpiffeError {
  constructor(path: string, cause: unknown) {
    super('UNAVAILABLE', `unable to read reviewer credential ${JSON.stringify(path)}`, { cause });
  }
}

/** Returns undefined for errors that are not about the credential, such as timeouts, 429 and 5xx. */
function fallbackReason(error: unknown): FallbackReason | undefined {
  if (error instanceof UnreadableCredential) return 'unreadable';
  if (!(error instanceof KubeApiError)) return undefined;
  if (error.status === 401) return 'unauthorized';
  return error.status === 403 ? 'forbidden' : undefined;
}

/** Validation is shared, so one agent's disconnect must not abort it. Each call has its own timeout. */
const neverAborted = new AbortController().signal;

/** A rejected credential is validated again after this long, because its permissions may have been granted since. */
const retryMs = 30_000;
