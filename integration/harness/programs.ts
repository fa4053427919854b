import { execFile } from 'node:child_process';
import { connect } from 'node:net';
import { resolve } from 'node:path';
import { hangDeadlineMs } from './poll.ts';
import { childEnvironment, projectRoot } from './project.ts';

/** How the two programs are run: from the sources, from a package, or the real SPIRE. */
export interface Programs {
  readonly server: readonly string[];
  readonly agent: readonly string[];
}

/** Our programs: the sources, or the build that SIGIL_TEST_DIST=FOLDER names. A build starts sooner. */
export const sigilPrograms: Programs = {
  server: [process.execPath, mainOf('server')],
  agent: [process.execPath, mainOf('agent')],
};

/** Defines `sigil` in a shell. */
export const sigilFunction = `sigil() { '${process.execPath}' '${resolve(projectRoot, mainOf('cli'))}' "$@"; }`;

/** Defines `sigil` for a cluster. The checkout has a Compose file, and `sigil` must not look for its project in this machine's Docker. */
export const sigilFunctionWithoutDocker = `export DOCKER_HOST=unix:///dev/null\n${sigilFunction}`;

function mainOf(program: string): string {
  const dist = process.env['SIGIL_TEST_DIST'];
  return dist === undefined ? `${program}/main.ts` : `${dist}/${program}/main.js`;
}

/**
 * Returns the programs under test: Sigil's, or the real SPIRE's if SIGIL_TEST_SPIRE=FOLDER is set.
 * Running a test against SPIRE shows that it expects SPIRE's behaviour and not only Sigil's.
 */
export function defaultPrograms(): Programs {
  const spire = process.env['SIGIL_TEST_SPIRE'];
  return spire === undefined ? sigilPrograms : fromFolder(spire, 'spire');
}

/** Our programs or the real SPIRE's, which take the same arguments, from a folder of binaries. */
export function fromFolder(folder: string, prefix: 'sigil' | 'spire'): Programs {
  return { server: [`${folder}/${prefix}-server`], agent: [`${folder}/${prefix}-agent`] };
}

export interface CliResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command to completion. A non-zero exit is returned, not thrown. */
export function runCli(
  command: readonly string[],
  deadlineMs = hangDeadlineMs,
): Promise<CliResult> {
  const [program = '', ...args] = command;
  const limits = { timeout: deadlineMs, maxBuffer: 16 * 1024 * 1024 };
  const options = { cwd: projectRoot, env: childEnvironment(), ...limits };
  return new Promise((resolve) => {
    const running = execFile(program, args, options, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
      resolve({ code, stdout, stderr });
    });
    // Close stdin, so that a prompt does not block.
    running.stdin?.end();
  });
}

/** Like `runCli`, but rejects unless the exit code is 0. */
export async function runCliOrFail(
  command: readonly string[],
  deadlineMs?: number,
): Promise<string> {
  const { code, stdout, stderr } = await runCli(command, deadlineMs);
  if (code === 0) return stdout;
  throw new Error(`${command.join(' ')}\nended with ${code}:\n${stdout}${stderr}`);
}

/** Returns true if the Unix socket or port accepts connections. */
export function accepts(target: string | number, host = '127.0.0.1'): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = typeof target === 'string' ? connect(target) : connect({ host, port: target });
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
