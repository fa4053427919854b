import { cpuUsage, memoryUsage } from 'node:process';
import { systemClock, type Clock } from '../clock/clock.ts';
import { messageWithCauses } from '../errors/spiffe-error.ts';
import type { OwnIdentity } from '../http/prometheus-listener.ts';
import { exitAfter, Lifecycle, onSignal, terminationSignal } from '../lifecycle/lifecycle.ts';
import { giveBackMemory, keepHeapSmall, memoryOfProcess } from '../process/spare-memory.ts';
import type { LogConfig } from '../log/log-config.ts';
import type { LogFields, Logger } from '../log/logger.ts';
import { createLog, type LogSink } from '../log/pino-logger.ts';
import { loadTrim, trimOnFree } from '../native/malloc-trim.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { TelemetryConfig } from '../telemetry/telemetry-schema.ts';
import { exitCodes, type CliIo } from './command.ts';
import type { TlsConfig } from '../config/tls-config.ts';
import { setListenerPolicy } from '../x509/listener-policy.ts';
import {
  startHealthChecks,
  startProfiling,
  startMetrics,
  type Checks,
  type HealthChecksConfig,
} from './listeners.ts';

/** The configuration that the agent and the server share. */
interface ProgramConfig {
  readonly trustDomain: string;
  readonly log: LogConfig;
  readonly requirePqKem?: boolean;
  readonly tls?: TlsConfig;
  readonly telemetry: TelemetryConfig;
  readonly healthChecks: HealthChecksConfig;
  /** The port for profiles; undefined when profiling is off. */
  readonly profilingPort?: number;
  readonly warnings: readonly string[];
}

/** The dependencies that `runProgram` provides to a program. */
export interface ProgramParts {
  readonly log: Logger;
  readonly logSink: LogSink;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly env: CliIo['env'];
  /** Aborted when shutdown is requested, including during startup. */
  readonly ending: AbortSignal;
  /** Says in the health details why the start takes longer. They are public, so it must hold no secret. */
  readonly waitingFor: (reason: string) => void;
  /** Stops the program, which then exits with an error. */
  readonly fail: (error: Error) => void;
}

interface RunningProgram {
  /** The checks that the health listener serves. */
  readonly checks: Checks;
  readonly identity?: OwnIdentity | undefined;
  stop(): Promise<void>;
  /** Called on SIGUSR1. */
  reconfigure(): Promise<void>;
}

/**
 * A program that runs until shutdown is requested. `starting`, `stopped` and `crashed` are log
 * messages.
 */
export interface Program {
  /** The program's name in `Lifecycle` and in the health checks. */
  readonly name: string;
  readonly config: ProgramConfig;
  /** The log message for a configuration warning. */
  readonly warning: string;
  readonly starting: readonly [message: string, fields: LogFields];
  readonly stopped: string;
  readonly crashed: string;
  readonly stdout: NodeJS.WritableStream;
  /** How long the program may take to stop, if that is more than the default. */
  readonly shutdownLimitMs?: number | undefined;
  /** If true, collects garbage after a burst of activity, at the cost of a short pause. */
  readonly staysSmall?: boolean;
  start(parts: ProgramParts): Promise<RunningProgram>;
}

/**
 * Starts the log, metrics, health checks and the program. On SIGINT or SIGTERM, stops them in
 * reverse order and resolves with the exit code. During startup the program reports live but not
 * ready. Throws only if the log cannot be opened.
 */
export async function runProgram(program: Program, io: CliIo): Promise<number> {
  const { config } = program;
  const logSink = createLog({ ...config.log, stdout: program.stdout });
  const { logger: log } = logSink;
  for (const reason of config.warnings) log.warn(program.warning, { reason });
  setListenerPolicy(config.tls);
  const lifecycle = new Lifecycle(log);
  let reconfigure = () => {
    log.warn('SIGUSR1 ignored: still starting');
    return Promise.resolve();
  };
  const ending = new AbortController();
  const ended = (io.signal === undefined ? terminationSignal() : abortOf(io.signal)).then(
    (signal) => {
      log.info('Shutting down', { signal });
      if (io.signal === undefined)
        exitAfter(program.shutdownLimitMs ?? defaultShutdownLimitMs, log);
      ending.abort(new Error('shutdown requested'));
    },
  );
  handleSignals(logSink, lifecycle, () => reconfigure());
  log.info(...program.starting);
  try {
    const host = { clock: systemClock, log, lifecycle };
    let identity: OwnIdentity | undefined = undefined;
    const tls = { identity: () => identity, requirePqKem: config.requirePqKem };
    const metrics = await startMetrics(config.telemetry, config.trustDomain, { ...host, ...tls });
    const { clock } = host;
    if (program.staysSmall === true) trimOnFree();
    const memory = memoryOfProcess({ cpuUsage, memoryUsage }, loadTrim());
    lifecycle.defer('memory', giveBackMemory(clock, memory, program.staysSmall === true));
    await startProfiling(config.profilingPort, host);
    const starting = { err: 'starting' };
    const replaceChecks = await startHealthChecks(
      config.healthChecks,
      whileStarting(program, starting),
      host,
    );
    const failure = new AbortController();
    const either = AbortSignal.any([ending.signal, failure.signal]);
    const parts = { log, logSink, clock, metrics, env: io.env, ending: either };
    const running = await program.start({
      ...parts,
      waitingFor: (reason) => (starting.err = `starting: ${reason}`),
      fail: (error) => failure.abort(error),
    });
    if (program.staysSmall === true) keepHeapSmall();
    lifecycle.defer(program.name, () => running.stop());
    identity = running.identity;
    reconfigure = () => running.reconfigure();
    replaceChecks(running.checks);
    await Promise.race([ended, abortOf(failure.signal)]);
    failure.signal.throwIfAborted();
    await lifecycle.stop();
    log.info(program.stopped);
    return exitCodes.ok;
  } catch (error) {
    if (ending.signal.aborted && error === ending.signal.reason) {
      await lifecycle.stop();
      log.info(program.stopped);
      return exitCodes.ok;
    }
    log.error(program.crashed, { error });
    // The person who started the program does not see the log file, so print the error to stderr
    // too.
    if (config.log.file !== undefined) io.stderr.write(`${messageWithCauses(error)}\n`);
    await lifecycle.stop();
    return exitCodes.failed;
  }
}

/** Above the 5 s that open calls get, and below the 10 s after which Docker kills. Stored state survives any exit. */
const defaultShutdownLimitMs = 8_000;

function whileStarting({ name }: Program, readyDetails: { err: string }): Checks {
  const state = { live: true, ready: false, readyDetails };
  return { [name]: () => Promise.resolve(state) };
}

function handleSignals(log: LogSink, lifecycle: Lifecycle, reconfigure: () => Promise<void>): void {
  lifecycle.defer(
    'SIGUSR2',
    onSignal('SIGUSR2', () => log.reopen()),
  );
  const failed = (error: unknown) => log.logger.error('Failed to reconfigure plugins', { error });
  lifecycle.defer(
    'SIGUSR1',
    onSignal('SIGUSR1', () => void reconfigure().catch(failed)),
  );
}

function abortOf(signal: AbortSignal): Promise<string> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve('abort');
    else signal.addEventListener('abort', () => resolve('abort'), { once: true });
  });
}
