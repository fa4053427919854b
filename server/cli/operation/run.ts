// This folder holds the commands that operate the server itself: running it or its console,
// checking its health and configuration, and backup and restore. `run` validates the whole
// configuration before it starts anything, and `restore` refuses to run while a server does.
import { defineCommand, type Command } from '../../../common/cli/command.ts';
import { runProgram, type Program, type ProgramParts } from '../../../common/cli/run-program.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { findOpenMemory } from '../../../common/process/debug-options.ts';
import { forbidCoreDumps } from '../../../common/native/core-dumps.ts';
import { startServer } from '../../server.ts';
import { maxShutdownMs } from '../../state/handover.ts';
import { configFlags, loadConfig } from './config-flags.ts';

/** The properties of the running process that commands need. */
export interface ProgramHost {
  readonly version: string;
  readonly stdout: NodeJS.WritableStream;
  /** Node's own command-line options. */
  readonly execArgv: readonly string[];
}

/** Creates the `run` command, which runs the server until SIGINT or SIGTERM. */
export function createRunCommand({ stdout, version, execArgv }: ProgramHost): Command {
  return defineCommand({
    path: ['run'],
    summary: 'Starts the server, which admits agents and signs identities',
    flags: configFlags,
    errorPrefix: '',
    async run(flags, io) {
      const { config, plugins } = await loadConfig(flags, io);
      const { dataDir, trustDomain } = config;
      const program: Program = {
        name: 'server',
        config,
        warning: 'Configuration',
        starting: [
          'Starting server',
          { data_dir: dataDir, trust_domain_id: `spiffe://${trustDomain}`, version },
        ],
        shutdownLimitMs: config.stateSecret === undefined ? undefined : maxShutdownMs,
        stopped: 'Server stopped gracefully',
        crashed: 'Fatal run error',
        stdout,
        start({ logSink: logControl, ...parts }) {
          keepMemoryPrivate(config.enrollment.production, execArgv, parts);
          return startServer(config, { ...parts, plugins, logControl, version });
        },
      };
      return runProgram(program, io);
    },
  });
}

/**
 * Disables core dumps and checks for Node options that expose process memory. Throws FAILED_PRECONDITION for those in
 * production, and warns otherwise.
 */
function keepMemoryPrivate(
  production: boolean,
  execArgv: readonly string[],
  { log, env }: Pick<ProgramParts, 'log' | 'env'>,
): void {
  forbidCoreDumps(log);
  const reason = findOpenMemory(execArgv, env['NODE_OPTIONS']);
  if (reason === undefined) return;
  if (production) throw new SpiffeError('FAILED_PRECONDITION', reason);
  log.warn('A Node option exposes the memory of the server', { reason });
}
