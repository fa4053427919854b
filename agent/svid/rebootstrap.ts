import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { AgentData } from '../storage/agent-data.ts';

/** What to do when the server's CA is none that we know (SPIRE's rebootstrap_mode and _delay). */
export interface RebootstrapPolicy {
  readonly mode: 'never' | 'auto' | 'always';
  readonly delayMs: number;
}

/** Throws CONFIG_INVALID in the mode `always` when the stored SVID came from an attestation that works once, as SPIRE does. */
export function requireRebootstrap({ mode }: RebootstrapPolicy, stored: AgentData): void {
  if (mode !== 'always' || stored.svidDer.length === 0 || stored.reattestable) return;
  throw new SpiffeError(
    'CONFIG_INVALID',
    'rebootstrap_mode is "always", but the NodeAttestor or the server does not let this agent attest again: use "auto" or "never"',
  );
}

/** Remembers since when the server could not be verified, and says when to look for a new bundle. */
export class UnknownAuthorityWatch {
  readonly #policy: RebootstrapPolicy;
  #sinceMs: number | undefined;

  constructor(policy: RebootstrapPolicy) {
    this.#policy = policy;
  }

  /** An agent that cannot attest again by itself would lock itself out, so for it nothing is due. */
  seen(nowMs: number, reattestable: boolean): void {
    if (this.#policy.mode === 'never' || !reattestable) return;
    this.#sinceMs ??= nowMs;
  }

  isDue(nowMs: number): boolean {
    return this.#sinceMs !== undefined && nowMs - this.#sinceMs >= this.#policy.delayMs;
  }

  reset(): void {
    this.#sinceMs = undefined;
  }
}
