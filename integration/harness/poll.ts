import { setTimeout as sleep } from 'node:timers/promises';

/** Thrown by a check to make `eventually` fail immediately. */
export class PermanentFailure extends Error {}

/** How long a test waits for anything. It only ends a test that hangs, so it is far above what a busy machine needs. */
export const hangDeadlineMs = 300_000;

/**
 * Polls `check` until it returns a value other than undefined, and returns that value. A thrown
 * error counts as "not yet", except PermanentFailure. After the deadline it throws, with the last
 * error as the cause.
 */
export async function eventually<T>(
  what: string,
  check: () => T | undefined | Promise<T | undefined>,
  { deadlineMs = hangDeadlineMs, everyMs = 50 } = {},
): Promise<T> {
  const start = performance.now();
  let cause: unknown;
  for (;;) {
    const askedAt = performance.now();
    try {
      const value = await check();
      if (value !== undefined) return value;
      cause = undefined;
    } catch (error) {
      if (error instanceof PermanentFailure) throw error;
      cause = error;
    }
    const spentMs = performance.now() - start;
    if (spentMs > deadlineMs) {
      throw new Error(`after ${Math.round(spentMs)} ms still not: ${what}`, { cause });
    }
    // A slow check usually starts a program. A longer pause keeps it from starving what it waits for.
    const tookMs = performance.now() - askedAt;
    await sleep(Math.max(everyMs, Math.min(1_000, tookMs < 50 ? tookMs : 3 * tookMs)));
  }
}

/** Like `eventually`, for a condition that must never throw: an error fails the test at once. */
export async function untilTrue(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, () =>
    holds().then(when, (cause: unknown) => {
      throw new PermanentFailure(what, { cause });
    }),
  );
}

/** `true` or undefined, the form that `eventually` waits for. */
export function when(condition: boolean): true | undefined {
  return condition ? true : undefined;
}
