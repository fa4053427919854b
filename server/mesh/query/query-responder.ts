// Answers the MeshQuery objects of a cluster. A server claims a query before it computes the
// answer, so no query is computed twice, not even one that ended its server.
import { gzipSync } from 'node:zlib';
import { Alarm } from '../../../common/clock/alarm.ts';
import type { Clock } from '../../../common/clock/clock.ts';
import { hasCode } from '../../../common/errors/spiffe-error.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { ListWatch } from '../../../common/kube/list-watch.ts';
import type { Logger } from '../../../common/log/logger.ts';
import { parseJsonAs } from '../../../common/text/json-as.ts';
import {
  maxAnswerLength,
  queriesPath,
  querySpecSchema,
  type QuerySpec,
} from '../../../mesh/query/mesh-query.ts';

interface ResponderOptions {
  readonly client: Pick<KubeClient, 'get' | 'watch' | 'mergePatch' | 'delete'>;
  /** Returns the encoded response. */
  readonly answer: (namespace: string, spec: QuerySpec, signal: AbortSignal) => Promise<Uint8Array>;
  readonly clock: Clock;
  readonly log: Logger;
}

interface Query {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  next: 'answer' | 'delete';
  dueMs: number;
}

/**
 * Handles one query at a time, and keeps only the names of the others. After each answer its namespace waits nine times as
 * long as the answer took, so that it gets about a tenth of the server's time at most.
 */
export class QueryResponder {
  readonly #options: ResponderOptions;
  readonly #queries = new Map<string, Query>();
  /** By namespace. */
  readonly #pausedUntilMs = new Map<string, number>();

  constructor(options: ResponderOptions) {
    this.#options = options;
  }

  /** Runs until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { client, clock, log } = this.#options;
    const alarm = new Alarm(clock);
    let wasFailing = false;
    const watch = new ListWatch({
      ...{ client, clock, path: queriesPath(''), metadataOnly: true, optional: true },
      onObject: (key, object) => {
        this.#set(key, object);
        alarm.ring();
      },
      onState() {
        if (watch.failure !== undefined && !wasFailing)
          log.warn('Failed to watch mesh queries', { error: watch.failure });
        wasFailing = watch.failure !== undefined;
      },
    });
    void watch.run(signal);
    while (!signal.aborted) {
      const [query] = [...this.#queries.values()].sort(
        (a, b) => this.#dueMsOf(a) - this.#dueMsOf(b),
      );
      const waitMs = Math.min(query ? this.#dueMsOf(query) - clock.monotonic() : Infinity, 60_000);
      if (query === undefined || waitMs > 0)
        await alarm.wait(waitMs, signal).catch(() => undefined);
      else await this.#handle(query, signal);
    }
  }

  #set(key: string, object: KubeObject | undefined): void {
    if (object === undefined) this.#queries.delete(key);
    else if (object.metadata.uid !== this.#queries.get(key)?.uid) {
      const { namespace = '', name, uid } = object.metadata;
      this.#queries.set(key, {
        namespace,
        name,
        uid,
        next: 'answer',
        dueMs: this.#options.clock.monotonic(),
      });
    }
  }

  #dueMsOf({ namespace, next, dueMs }: Query): number {
    return next === 'delete' ? dueMs : Math.max(dueMs, this.#pausedUntilMs.get(namespace) ?? 0);
  }

  /** Answers or deletes the query. One whose answer cannot be written is deleted too, and its sender says so. */
  async #handle(query: Query, signal: AbortSignal): Promise<void> {
    const { client, clock, log } = this.#options;
    const { namespace, name, uid, next } = query;
    const path = `${queriesPath(namespace)}/${name}`;
    let keepMs = unansweredKeptMs;
    try {
      const { metadata, spec, status } = (await client.get(path, signal)) as KubeObject;
      // Names are used again, so each write names the version that it means.
      const { resourceVersion } = metadata;
      if (metadata.uid !== uid) return;
      if (next === 'delete') {
        if (status === undefined)
          log.warn('Deleting a mesh query that no server has answered', { namespace });
        // A finalizer would keep the namespace from being deleted.
        if ('finalizers' in metadata)
          await client.mergePatch(
            path,
            { metadata: { resourceVersion, finalizers: null } },
            signal,
          );
        await client.delete(path, signal, { preconditions: { uid } });
      } else if (status !== undefined) keepMs = keptMs;
      else if (metadata.annotations?.[claimAnnotation] === undefined) {
        const claim = { metadata: { resourceVersion, annotations: { [claimAnnotation]: 'true' } } };
        const claimed = (await client.mergePatch(path, claim, signal)) as KubeObject;
        keepMs = keptMs;
        const patch = {
          metadata: { resourceVersion: claimed.metadata.resourceVersion },
          status: await this.#statusFor(namespace, spec, signal),
        };
        await client.mergePatch(`${path}/status`, patch, signal);
      }
    } catch (error) {
      const wasOtherFirst =
        error instanceof KubeApiError && (error.status === 404 || error.status === 409);
      if (!wasOtherFirst && !signal.aborted)
        log.warn('Failed to handle a mesh query', { namespace, error });
    } finally {
      query.next = 'delete';
      query.dueMs = clock.monotonic() + keepMs;
    }
  }

  async #statusFor(namespace: string, spec: unknown, signal: AbortSignal) {
    const { clock, log } = this.#options;
    const startedMs = clock.monotonic();
    try {
      const parsed = parseJsonAs(querySpecSchema, JSON.stringify(spec), 'the query');
      const encoded = await this.#options.answer(namespace, parsed, signal);
      const answer = encoded.length <= maxEncodedBytes && gzipSync(encoded).toString('base64');
      if (answer !== false && answer.length <= maxAnswerLength) return { answer };
      const reason = 'is too large for a query';
      log.warn('Stopped a report that exceeded its budget', {
        method: parsed.method,
        namespace,
        reason,
      });
      return {
        error: `the answer ${reason}; for "connections", add -workloads, and for "policy", choose a shorter time with -since`,
      };
    } catch (error) {
      if (
        hasCode(error, 'INVALID_ARGUMENT', 'NOT_FOUND', 'PERMISSION_DENIED', 'RESOURCE_EXHAUSTED')
      )
        return { error: error.message.slice(0, 4_096) };
      // Any other error may name the database, or a file of another namespace.
      log.warn('Failed to answer a mesh query', { namespace, error });
      return {
        error:
          'the server cannot read the cluster, its manifests or its database now; its log says why',
      };
    } finally {
      const nowMs = clock.monotonic();
      for (const [other, untilMs] of this.#pausedUntilMs)
        if (untilMs < nowMs - keptMs) this.#pausedUntilMs.delete(other);
      this.#pausedUntilMs.set(namespace, nowMs + Math.min(9 * (nowMs - startedMs), maxPauseMs));
    }
  }
}

/** How long an answer can be read. Only the server deletes a query, so this also limits their rate. */
const keptMs = 10_000;
/** Longer than the server that has claimed a query needs to answer and delete it. */
const unansweredKeptMs = 45_000;
const claimAnnotation = 'sigil.dev/claimed';
/** More would not fit after compression, which holds the server's thread. */
const maxEncodedBytes = 16 * 2 ** 20;
/** An answer that took longer has mostly waited, as for the log of a dead node. The next query must not time out for that. */
const maxPauseMs = 18_000;
