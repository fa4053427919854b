import { z } from 'zod';
import type { Clock } from '../clock/clock.ts';
import { withDeadline } from '../clock/deadline.ts';
import { hostSchema, portSchema } from '../config/schema.ts';
import { messageOf } from '../errors/spiffe-error.ts';
import type { Logger } from '../log/logger.ts';
import type { HttpResponse, HttpHandler } from './http-server.ts';

/**
 * The result of one check. The details are served over HTTP without authentication, so they must
 * hold no secrets.
 */
export interface CheckState {
  readonly live: boolean;
  readonly ready: boolean;
  /** Whether a load balancer should send clients here. Defaults to `ready`. */
  readonly serving?: boolean;
  readonly liveDetails?: Readonly<Record<string, unknown>>;
  readonly readyDetails?: Readonly<Record<string, unknown>>;
}

interface HealthChecksOptions {
  /** The checks, keyed by their name in the JSON response: `agent` or `server`. */
  readonly checks: Readonly<Record<string, (signal: AbortSignal) => Promise<CheckState>>>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** SPIRE's `health_checks` block. */
export const healthChecksSchema = () =>
  z
    .strictObject({
      listener_enabled: z.boolean().default(false),
      bind_address: hostSchema().default('localhost'),
      bind_port: portSchema().default(80),
      live_path: z.string().startsWith('/', 'must begin with "/"').default('/live'),
      ready_path: z.string().startsWith('/', 'must begin with "/"').default('/ready'),
    })
    .refine(({ live_path, ready_path }) => live_path !== ready_path, {
      path: ['ready_path'],
      error: 'must not be live_path',
    });

/**
 * Runs health checks in the background and caches the results. Runs every second until all checks
 * have been live and ready once, then every five seconds. SPIRE 1.15 checks every minute, but
 * checks are cheap and probes should not act on stale results. Nothing is live before the first
 * run.
 */
export class HealthChecks {
  readonly #options: HealthChecksOptions;
  readonly #stopping = new AbortController();
  #checks: HealthChecksOptions['checks'];
  #states: ReadonlyMap<string, CheckState>;
  #round = new AbortController();

  constructor(options: HealthChecksOptions) {
    this.#options = options;
    this.#checks = options.checks;
    this.#states = new Map(Object.keys(options.checks).map((name) => [name, unknownState]));
  }

  /** Runs the checks and resolves after `stop`. */
  async run(): Promise<void> {
    const { clock } = this.#options;
    let settled = false;
    while (!this.#stopping.signal.aborted) {
      const { signal } = this.#round;
      this.#states = await this.#checkAll();
      settled ||= [...this.#states.values()].every((state) => state.live && state.ready);
      await clock.sleep(settled ? 5_000 : 1000, signal).catch(() => undefined);
    }
  }

  /** Replaces the checks and runs the new ones immediately. */
  replace(checks: HealthChecksOptions['checks']): void {
    this.#checks = checks;
    const before = this.#round;
    this.#round = new AbortController();
    before.abort(new Error('checks replaced'));
  }

  stop(): void {
    this.#stopping.abort(new Error('stopping'));
    this.#round.abort(this.#stopping.signal.reason);
  }

  get live(): boolean {
    return [...this.#states.values()].every((state) => state.live);
  }

  get ready(): boolean {
    return [...this.#states.values()].every((state) => state.ready);
  }

  get serving(): boolean {
    return [...this.#states.values()].every((state) => state.serving ?? state.ready);
  }

  /** Returns the handlers by path. A configured path takes precedence over `/serving`. */
  routes(paths: { live_path: string; ready_path: string }): Record<string, HttpHandler> {
    return {
      '/serving': () => this.#respond(this.serving, (state) => state.readyDetails),
      [paths.live_path]: () => this.#respond(this.live, (state) => state.liveDetails),
      [paths.ready_path]: () => this.#respond(this.ready, (state) => state.readyDetails),
    };
  }

  async #checkAll(): Promise<ReadonlyMap<string, CheckState>> {
    const rows = Object.entries(this.#checks).map(async ([name, check]) => {
      return [name, await this.#check(name, check)] as const;
    });
    return new Map(await Promise.all(rows));
  }

  async #check(
    name: string,
    check: (signal: AbortSignal) => Promise<CheckState>,
  ): Promise<CheckState> {
    const { clock, log } = this.#options;
    try {
      return await withDeadline(clock, checkTimeoutMs, this.#stopping.signal, check);
    } catch (error) {
      if (!this.#stopping.signal.aborted) log.warn('Health check failed', { name, error });
      const details = { err: messageOf(error) };
      return { live: false, ready: false, liveDetails: details, readyDetails: details };
    }
  }

  #respond(
    good: boolean,
    detailsOf: (state: CheckState) => Readonly<Record<string, unknown>> | undefined,
  ): HttpResponse {
    const rows = [...this.#states].map(([name, state]) => [name, detailsOf(state) ?? {}] as const);
    return {
      status: good ? 200 : 500,
      contentType: 'application/json',
      body: JSON.stringify(Object.fromEntries(rows)),
    };
  }
}

const unknownState: CheckState = { live: false, ready: false };
const checkTimeoutMs = 10_000;
