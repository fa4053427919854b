import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { repeat } from '../../common/lifecycle/repeat.ts';

/** A lease in the database, which a server loses a few seconds after its last renewal. */
export interface TurnLease {
  readonly isHeld: boolean;
  poll(wanted: { readonly renew: boolean; readonly take: boolean }): Promise<void>;
  isStillHeld(): Promise<boolean>;
  release(): Promise<void>;
}

/** Throws UNAVAILABLE if the lease has gone to another server, as after a stall of the database. */
export async function confirmTurn(lease: TurnLease | undefined): Promise<void> {
  if (lease === undefined || (await lease.isStillHeld())) return;
  throw new SpiffeError('UNAVAILABLE', 'another server is changing the shared CA');
}

/** Waits for the lease, and holds it while `work` runs. Throws what the database throws. */
export async function inTurn<T>(
  lease: TurnLease,
  clock: Clock,
  work: () => Promise<T>,
): Promise<T> {
  for (;;) {
    await lease.poll({ renew: true, take: true });
    if (lease.isHeld) break;
    await clock.sleep(pollMs);
  }
  const done = new AbortController();
  // If the lease cannot be renewed or released, it expires. `work` reports a failure of the database itself.
  const ignore = () => undefined;
  const renewing = repeat({ clock, everyMs: renewMs, signal: done.signal, onFailure: ignore }, () =>
    lease.poll({ renew: true, take: false }),
  );
  try {
    return await work();
  } finally {
    done.abort();
    await renewing;
    await lease.release().catch(ignore);
  }
}

const pollMs = 100;
const renewMs = 1_000;
