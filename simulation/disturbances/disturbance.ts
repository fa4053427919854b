// This folder holds the disturbances that a run draws from. Their names are the values of `--only`,
// and their order determines the run of each seed.
import type { World } from '../world.ts';

/** Injects a failure or performs an operator action. Returns its lasting effect, if any. */
export type Disturbance = (world: World) => Incident | undefined | Promise<Incident | undefined>;

export interface Incident {
  /** Whether it may keep an agent from renewing. No other incident excuses a lost identity. */
  readonly blocksRenewal?: boolean;
  /** The least time until the next disturbance. */
  readonly lastsMs?: number;
  /** Ends the incident. */
  readonly end?: () => void;
  /** A step that a careful operator takes only after the recovery checks have passed. */
  readonly afterRecovery?: () => unknown;
}

/**
 * Calls `set(true)` now and `set(false)` when the incident ends. Renewals must continue meanwhile.
 */
export function degradation(
  { timeline }: World,
  text: string,
  set: (isOn: boolean) => unknown,
): Incident {
  timeline.record(text);
  set(true);
  return {
    end() {
      timeline.record(`over: ${text}`);
      set(false);
    },
  };
}

/** Like `degradation`, for an incident that may block renewals. */
export function outage(...args: Parameters<typeof degradation>): Incident {
  return { ...degradation(...args), blocksRenewal: true };
}
