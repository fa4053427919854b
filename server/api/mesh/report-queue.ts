import { setImmediate as nextTurn } from 'node:timers/promises';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';

/**
 * Lets the connection reports of agents pass one in each turn of the event loop, so that a fleet
 * that reports at once delays no change of the table. A waiting report is held in memory, so their
 * totals are limited.
 */
export class ReportQueue {
  #last: Promise<unknown> = Promise.resolve();
  #waitingTotals = 0;

  /** Runs `record` in its turn. Throws RESOURCE_EXHAUSTED if the queue is full; agents then try again. */
  async run<T>(totals: number, record: () => Promise<T>): Promise<T> {
    if (this.#waitingTotals >= maxWaitingTotals)
      throw new SpiffeError('RESOURCE_EXHAUSTED', 'too many connection reports are waiting');
    this.#waitingTotals += totals;
    // Waiting for the end of the previous report keeps those that wait for the same thing, such as
    // the database, from all continuing in one turn.
    const recorded = this.#last.then(() => nextTurn()).then(record);
    this.#last = recorded.catch(() => undefined);
    try {
      return await recorded;
    } finally {
      this.#waitingTotals -= totals;
    }
  }
}

/** About 10 MiB. */
const maxWaitingTotals = 20_000;
