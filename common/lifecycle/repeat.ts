import type { Clock } from '../clock/clock.ts';

interface Repetition {
  readonly clock: Pick<Clock, 'sleep'>;
  /** The pause before each run. */
  readonly everyMs: number;
  readonly signal: AbortSignal;
  /** Receives the error of a run, and the loop goes on. Without it, an error ends the loop. */
  readonly onFailure?: (error: unknown) => void;
}

/** Sleeps, works, and starts over; runs never overlap. Resolves when the signal is aborted. */
export async function repeat(
  { clock, everyMs, onFailure, signal }: Repetition,
  work: () => unknown,
): Promise<void> {
  for (;;) {
    try {
      await clock.sleep(everyMs, signal);
      await work();
    } catch (error) {
      if (signal.aborted) return;
      if (onFailure === undefined) throw error;
      onFailure(error);
    }
  }
}
