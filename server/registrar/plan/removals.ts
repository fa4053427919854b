import type { MayRemove } from './situation.ts';

/**
 * Something is removed after it has been unwanted for this long, in a view that was complete all the
 * while. Agents get its successor meanwhile (spire-agent polls every 5 s), and a lagging watch catches up.
 */
const removalDelayMs = 10_000;

/** Remembers since when things are unwanted, and when to plan their keys again. */
export class Removals {
  readonly #waiting = new Map<
    string,
    { readonly sinceMs: ReadonlyMap<string, number>; readonly dueMs: number }
  >();
  #trustedSinceMs = Infinity;

  /** Nothing is removed while the view is not trusted, nor within the delay after that. */
  setTrusted(isTrusted: boolean, nowMs: number): void {
    this.#trustedSinceMs = isTrusted ? Math.min(this.#trustedSinceMs, nowMs) : Infinity;
  }

  /** Runs the plan of a key. The key becomes due again unless the plan finds nothing left to do. */
  plan<Step extends { readonly action: string }>(
    key: string,
    nowMs: number,
    plan: (mayRemove: MayRemove) => Step[],
  ): Step[] {
    const before = this.#waiting.get(key)?.sinceMs;
    const sinceMs = new Map<string, number>();
    let dueMs = nowMs + removalDelayMs;
    const steps = plan((what) => {
      const firstMs = before?.get(what) ?? nowMs;
      const endMs = Math.max(firstMs, this.#trustedSinceMs) + removalDelayMs;
      if (endMs <= nowMs) return true;
      sinceMs.set(what, firstMs);
      dueMs = Math.min(dueMs, endMs);
      return false;
    });
    const waits =
      sinceMs.size > 0 || steps.some(({ action }) => action !== 'adopt' && action !== 'foreign');
    if (waits) this.#waiting.set(key, { sinceMs, dueMs });
    else this.#waiting.delete(key);
    return steps;
  }

  *dueBy(nowMs: number): Generator<string> {
    for (const [key, { dueMs }] of this.#waiting) if (dueMs <= nowMs) yield key;
  }
}
