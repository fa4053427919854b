// Servers that share a database have no connection to each other. A roll call finds those that run,
// through two rows of the table of leases. The beat of the first row is the number of the latest
// round. The holder of the second is a JSON object with each server's latest answer. No clock is
// compared, and nothing is written unless somebody asks. Servers before 0.6 do not answer.
import { randomUUID } from 'node:crypto';
import type { Clock } from '../../common/clock/clock.ts';
import { repeat } from '../../common/lifecycle/repeat.ts';
import type { Logger } from '../../common/log/logger.ts';

/** Implemented by the datastore's LeaseStore. */
interface LeaseRows {
  find(name: string): Promise<{ readonly holder: string; readonly beat: number } | undefined>;
  take(
    claim: { readonly name: string; readonly holder: string },
    seenBeat: number,
  ): Promise<boolean>;
}

interface RollCallOptions<Answer> {
  readonly leases: LeaseRows;
  /** Returns this server's answer, which must survive JSON. */
  readonly answer: () => Answer;
  readonly clock: Clock;
  readonly log: Logger;
}

type Answers<Answer> = Record<string, { readonly round: number; readonly answer: Answer }>;

export class RollCall<Answer> {
  readonly #options: RollCallOptions<Answer>;
  readonly #serverId = randomUUID();
  #answeredRound = 0;

  constructor(options: RollCallOptions<Answer>) {
    this.#options = options;
  }

  /** Answers each round, until the signal aborts. */
  run(signal: AbortSignal): void {
    const { clock, log } = this.#options;
    // An outage of the database is logged elsewhere.
    const onFailure = (error: unknown) => log.debug('Failed to answer a roll call', { error });
    void repeat({ clock, everyMs: pollMs, signal, onFailure }, () => this.#answer());
  }

  /** Returns the answers of the other running servers, after three seconds. */
  async ask(signal: AbortSignal): Promise<Answer[]> {
    const { clock, leases } = this.#options;
    const beat = (await leases.find(roundRow))?.beat ?? 0;
    // If this fails, another server has just started the same round.
    await leases.take({ name: roundRow, holder: this.#serverId }, beat);
    await clock.sleep(waitMs, signal);
    const { answers } = await this.#readAnswers();
    return Object.entries(answers)
      .filter(([serverId, { round }]) => serverId !== this.#serverId && round > beat)
      .map(([, { answer }]) => answer);
  }

  async #answer(): Promise<void> {
    const { leases, answer } = this.#options;
    const round = (await leases.find(roundRow))?.beat ?? 0;
    while (round !== this.#answeredRound) {
      const { answers, beat } = await this.#readAnswers();
      const recent = Object.entries(answers).filter(([, kept]) => kept.round > round - keptRounds);
      const own = { round, answer: answer() };
      const holder = JSON.stringify({ ...Object.fromEntries(recent), [this.#serverId]: own });
      if (await leases.take({ name: answersRow, holder }, beat)) this.#answeredRound = round;
    }
  }

  async #readAnswers(): Promise<{ answers: Answers<Answer>; beat: number }> {
    const { holder = '{}', beat = 0 } = (await this.#options.leases.find(answersRow)) ?? {};
    return { answers: JSON.parse(holder) as Answers<Answer>, beat };
  }
}

const roundRow = 'roll-call/round';
const answersRow = 'roll-call/answers';
const pollMs = 1_000;
const waitMs = 3 * pollMs;
/** Several rounds can be open at once, so an answer stays until far more have started. */
const keptRounds = 50;
