import { asError, SpiffeError } from '../errors/spiffe-error.ts';
import type { Clock } from './clock.ts';

/**
 * Waits for `run`, but throws DEADLINE_EXCEEDED after `ms`, and the signal's reason once it is aborted. `run` gets a
 * signal for both; it is not waited for when it ignores that.
 */
export async function withDeadline<T>(
  clock: Clock,
  ms: number,
  signal: AbortSignal,
  run: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const over = new AbortController();
  const leave = () => over.abort(signal.reason);
  signal.addEventListener('abort', leave);
  const cancel = clock.after(ms, () =>
    over.abort(new SpiffeError('DEADLINE_EXCEEDED', `no answer within ${ms / 1000} s`)),
  );
  try {
    return await new Promise<T>((resolve, reject) => {
      over.signal.addEventListener('abort', () => reject(asError(over.signal.reason)));
      run(over.signal).then(resolve, reject);
    });
  } finally {
    cancel();
    signal.removeEventListener('abort', leave);
  }
}
