// common/lifecycle handles ordered shutdown, background loops and process signals. The shutdown
// signal aborts before any component stops, and components stop once, in reverse start order.

import { once } from 'node:events';
import type { Logger } from '../log/logger.ts';

/**
 * Tracks the components that a process started and stops them in reverse order. If one fails to
 * stop, the error is logged and the rest are still stopped.
 */
export class Lifecycle {
  readonly #log: Logger;
  readonly #stops: { readonly name: string; readonly stop: () => void | Promise<void> }[] = [];
  readonly #stopping = new AbortController();

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Aborted as soon as shutdown begins. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Registers the stop function of a component that was just started. */
  defer(name: string, stop: () => void | Promise<void>): void {
    this.#stops.push({ name, stop });
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Error('shutting down'));
    for (let next = this.#stops.pop(); next !== undefined; next = this.#stops.pop()) {
      try {
        await next.stop();
      } catch (error) {
        this.#log.error('Failed to stop', { name: next.name, error });
      }
    }
  }
}

/** Runs `start` with a new lifecycle. If it throws, stops the components that it had started. */
export async function startParts<T>(
  log: Logger,
  start: (lifecycle: Lifecycle) => Promise<T>,
): Promise<T> {
  const lifecycle = new Lifecycle(log);
  try {
    return await start(lifecycle);
  } catch (error) {
    await lifecycle.stop();
    throw error;
  }
}

/**
 * Runs a background loop. An error before `signal` aborts goes to `onFailure` instead of becoming
 * an unhandled rejection.
 */
export function runLoop(
  signal: AbortSignal,
  onFailure: (error: unknown) => void,
  loop: () => Promise<void>,
): void {
  void loop().catch((error: unknown) => {
    if (!signal.aborted) onFailure(error);
  });
}

/** Resolves with the name of the first SIGINT or SIGTERM. */
export async function terminationSignal(): Promise<NodeJS.Signals> {
  const listening = new AbortController();
  const names = ['SIGINT', 'SIGTERM'] as const;
  const first = await Promise.race(
    names.map((name) => once(process, name, { signal: listening.signal }).then(() => name)),
  );
  listening.abort();
  return first;
}

/** Exits with code 0 if the process still runs after `ms`. The timer does not keep it alive. */
export function exitAfter(ms: number, log: Logger): void {
  AbortSignal.timeout(ms).addEventListener('abort', () => {
    log.warn('Exiting without waiting any longer for a peer that does not answer');
    process.exit(0);
  });
}

/** Calls `run` on each signal called `name`. Returns a function that removes the handler. */
export function onSignal(name: NodeJS.Signals, run: () => void): () => void {
  process.on(name, run);
  return () => process.off(name, run);
}
