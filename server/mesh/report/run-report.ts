// The boundary that every report passes, for teams, administrators and the console. Reports run in
// the process that signs, so one that is too large must fail alone.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { createContext, Script } from 'node:vm';
import type { Clock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { Logger } from '../../../common/log/logger.ts';
import type { Steps } from './steps.ts';

interface ReportRequest {
  /** The RPC method or the console's page. */
  readonly method: string;
  /** Empty for a report about all. */
  readonly namespace: string;
  /** Says how to ask for less. */
  readonly advice: string;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Computes a report in short turns of the event loop. Throws RESOURCE_EXHAUSTED, and logs that, if
 * it computes for too long, if one step does not end, or if it fills the heap.
 */
export async function runReport<T>(
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  { method, namespace, advice, signal }: ReportRequest,
  steps: Steps<T>,
): Promise<T> {
  const stop = (reason: string) => {
    log.warn('Stopped a report that exceeded its budget', { method, namespace, reason });
    return new SpiffeError('RESOURCE_EXHAUSTED', `the report ${reason}; ${advice}`);
  };
  const startBytes = oldHeapBytes();
  let [usedMs, awaited]: [number, unknown] = [0, undefined];
  for (let pausedMs = clock.monotonic(); ;) {
    const startMs = clock.monotonic();
    // In a busy server, a report would starve unless its turns grew with those of the other work.
    const turnMs = Math.min(Math.max(startMs - pausedMs, minTurnMs), maxTurnMs);
    const step = withWatchdog(() => {
      let next = steps.next(awaited);
      for (
        let left = turnMs * maxStepsPerMs;
        left > 0 && !next.done && next.value === undefined;
        left--
      ) {
        if (clock.monotonic() - startMs >= turnMs) break;
        next = steps.next();
      }
      return next;
    });
    if (step === undefined) throw stop(`held the server for ${maxStepMs / 1000} s`);
    if (step.done) return step.value;
    pausedMs = clock.monotonic();
    usedMs += pausedMs - startMs;
    awaited = await (step.value ?? nextTurn());
    signal?.throwIfAborted();
    if (usedMs > maxComputeMs) throw stop(`takes over ${maxComputeMs / 1000} s`);
    if (oldHeapBytes() > Math.max(startBytes + alwaysAllowedBytes, maxHeapBytes))
      throw stop('needs more memory than the server has free');
  }
}

/**
 * Returns undefined if V8 had to end the work, which can happen at any statement. A report changes
 * nothing but caches, such as that of `PolicySet.of`. Each must store only a finished value.
 */
function withWatchdog<T>(work: () => T): T | undefined {
  context['work'] = work;
  try {
    return callWork.runInContext(context, { timeout: maxStepMs, displayErrors: false }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    return undefined;
  } finally {
    context['work'] = undefined;
  }
}

/** Leaves out the young generation, which is mostly garbage. */
function oldHeapBytes(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name: name }) => !name.startsWith('new_'))
    .reduce((sum, space) => sum + space.space_used_size, 0);
}

const context: Record<string, unknown> = createContext({});
const callWork = new Script('work()');
const minTurnMs = 10;
const maxTurnMs = 100;
const maxStepsPerMs = 400;
/** A last resort. It is wall time, which also passes while a pod's CPU is throttled. */
const maxStepMs = 5_000;
/** A command waits for 30 s. */
const maxComputeMs = 20_000;
/** V8's limit includes the young generation, so this leaves about a tenth of the old one free. */
const maxHeapBytes = 0.8 * getHeapStatistics().heap_size_limit;
/** A small report also works in a server that is short of memory. */
const alwaysAllowedBytes = 16 * 2 ** 20;
