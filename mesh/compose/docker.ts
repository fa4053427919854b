import { execFile } from 'node:child_process';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** One call of the Docker CLI. */
export interface DockerCall {
  readonly words: readonly string[];
  readonly env: Environment;
  /** Standard input. */
  readonly input?: string | Uint8Array | undefined;
  readonly timeoutMs?: number;
}

/** Runs the Docker CLI and resolves with its output. Throws INVALID_ARGUMENT with Docker's own error. */
export function docker({ words, env, input, timeoutMs = 0 }: DockerCall) {
  const options = { env, maxBuffer: 256 * 1024 * 1024, timeout: timeoutMs };
  return new Promise<{ stdout: string; stderr: string }>((resolve, reject) => {
    const child = execFile('docker', words, options, (error, stdout, stderr) => {
      if (error === null) resolve({ stdout, stderr });
      else
        reject(
          dockerError(error, `docker ${words[0]} failed: ${stderr.trim() || messageOf(error)}`),
        );
    });
    // Docker may exit without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

/** Throws INVALID_ARGUMENT if Docker or its Compose plugin is missing. */
export async function checkComposeExists(env: Environment): Promise<void> {
  await docker({ words: ['--version'], env });
  await docker({ words: ['compose', 'version'], env }).catch((cause: unknown) => {
    if (
      !/un(known|recognized) command|not a docker command|compose provider/.test(messageOf(cause))
    )
      return;
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      '"docker compose" is missing; install Docker Compose 2.24.4 or newer',
      { cause },
    );
  });
}

export function dockerError(cause: Error & { code?: unknown }, reason = cause.message) {
  const missing = 'docker is not on the PATH; install Docker with Compose 2.24.4 or newer';
  return new SpiffeError('INVALID_ARGUMENT', cause.code === 'ENOENT' ? missing : reason);
}
