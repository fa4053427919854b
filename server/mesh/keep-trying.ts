import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import { repeat } from '../../common/lifecycle/repeat.ts';
import type { Logger } from '../../common/log/logger.ts';

export interface Loop {
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Repeats `step` until the signal is aborted, and logs the first of a series of failures. */
export function keepTrying(
  { clock, log, signal }: Loop,
  failure: string,
  everyMs: number,
  step: () => Promise<void>,
): Promise<void> {
  let isFailing = false;
  const onFailure = (error: unknown) => {
    if (!isFailing && !hasCode(error, 'UNAVAILABLE')) log.warn(failure, { error });
    isFailing = !hasCode(error, 'UNAVAILABLE');
  };
  return repeat({ clock, everyMs, signal, onFailure }, async () => {
    await step();
    isFailing = false;
  });
}
