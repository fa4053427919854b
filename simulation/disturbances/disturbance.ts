import type { World } from '../world.ts';

/** Something goes wrong, or somebody does something. Returns what lasts of it. */
export type Disturbance = (world: World) => Trouble | undefined | Promise<Trouble | undefined>;

export interface Trouble {
  /** Whether it may keep an agent from renewing. No other trouble excuses a lost identity. */
  readonly blocksRenewal?: boolean;
  /** Puts it right. */
  readonly end?: () => void;
  /** What a careful operator does only after everything has been found well. */
  readonly afterRecovery?: () => unknown;
}

/** Switches a trouble on, and off at its end. Renewals must go on meanwhile. */
export function nuisance({ story }: World, text: string, set: (isOn: boolean) => unknown): Trouble {
  story.tell(text);
  set(true);
  return {
    end() {
      story.tell(`over: ${text}`);
      set(false);
    },
  };
}

/** The same for a trouble that may stop renewals. */
export function outage(...args: Parameters<typeof nuisance>): Trouble {
  return { ...nuisance(...args), blocksRenewal: true };
}
