import { setTimeout as sleep } from 'node:timers/promises';

/** Traffic continues until more than this many requests were sent, however short the disturbance was. */
const minRequests = 100;
const intervalMs = 20;

/** Fetches a URL, and returns the status and the whole body. */
export async function fetchPage(url: string): Promise<{ status: number; body: string }> {
  const response = await fetch(url, {
    signal: AbortSignal.timeout(10_000),
  });
  return { status: response.status, body: (await response.text()).trim() };
}

/** Requests a URL at a constant rate until `stop`, whether or not earlier requests were answered. */
export class WebTraffic {
  readonly #url: string;
  readonly #ending = new AbortController();
  readonly #failures: string[] = [];
  readonly #inFlight = new Set<Promise<void>>();
  readonly #running: Promise<void>;
  #requests = 0;

  constructor(url: string) {
    this.#url = url;
    this.#running = this.#run();
  }

  get requests(): number {
    return this.#requests;
  }

  /** Returns the failures. */
  async stop(): Promise<readonly string[]> {
    this.#ending.abort();
    await this.#running;
    await Promise.all(this.#inFlight);
    return this.#failures;
  }

  async #run(): Promise<void> {
    while (!this.#ending.signal.aborted || this.#requests <= minRequests) {
      const one = this.#send();
      this.#inFlight.add(one);
      void one.finally(() => this.#inFlight.delete(one));
      await sleep(intervalMs);
    }
  }

  async #send(): Promise<void> {
    this.#requests += 1;
    try {
      const { status, body } = await fetchPage(this.#url);
      if (status !== 200) this.#failures.push(`${status} ${body}`);
    } catch (error) {
      this.#failures.push(String(error));
    }
  }
}
