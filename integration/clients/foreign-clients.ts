import { execFileSync, spawn, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { findPythonWithGrpcio } from './python/python-grpcio.ts';

/**
 * A client in another language. `command` builds or installs it on first use, and throws if it
 * cannot.
 */
export interface ForeignClient {
  readonly name: string;
  readonly command: () => readonly string[];
  /** Values of `:authority` that this library cannot send. */
  readonly unsupportedAuthorities: readonly string[];
}

export const foreignClients: readonly ForeignClient[] = [
  {
    name: 'grpc-go and go-spiffe',
    command: () => [join(buildClient('go'), 'grpcgo')],
    unsupportedAuthorities: [],
  },
  {
    name: 'grpc-netty',
    command: () => javaCommand('Client'),
    // The library rejects these, because they are not valid URI authorities.
    unsupportedAuthorities: ['', '/run/api.sock'],
  },
  {
    name: 'tonic',
    command: () => [join(buildClient('rust'), 'tonic')],
    unsupportedAuthorities: ['', '/run/api.sock', 'a%2Fb'],
  },
  {
    name: 'grpcio',
    command: () => {
      const found = findPythonWithGrpcio();
      if ('missing' in found) throw new Error(found.missing);
      return [found.python, fileURLToPath(new URL('./python/client.py', import.meta.url))];
    },
    unsupportedAuthorities: [''],
  },
];

/** Returns the command that runs a class of the folder `java`. */
export function javaCommand(name: string): string[] {
  const folder = buildClient('java');
  const classes = `${join(folder, 'classes')}:${join(folder, 'lib')}/*`;
  return ['java', '-XX:TieredStopAtLevel=1', '-cp', classes, name];
}

/** Builds the programs of a language, once per user, and returns their folder. */
export function buildClient(
  language: 'go' | 'java' | 'java-spiffe' | 'py-spiffe' | 'rust',
): string {
  const script = fileURLToPath(new URL('./build.sh', import.meta.url));
  const stdio: ['ignore', 'pipe', 'pipe'] = ['ignore', 'pipe', 'pipe'];
  return execFileSync('bash', [script, language], {
    encoding: 'utf8',
    stdio,
    timeout: 600_000,
  }).trim();
}

/** A running client whose output is read line by line. */
export class RunningClient {
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>;
  readonly #lines: AsyncIterator<string, undefined>;
  #stderr = '';

  constructor(client: ForeignClient, args: readonly string[]) {
    const [program = '', ...rest] = client.command();
    this.#child = spawn(program, [...rest, ...args], { stdio: ['pipe', 'pipe', 'pipe'] });
    this.#child.stderr.on('data', (text: Buffer) => (this.#stderr += text.toString()));
    const lines = createInterface({ input: this.#child.stdout });
    this.#lines = lines[Symbol.asyncIterator]() as AsyncIterator<string, undefined>;
  }

  /** Returns the next line. Throws with the client's stderr if it has exited. */
  async next(): Promise<string> {
    const { value } = await this.#lines.next();
    if (value !== undefined) return value;
    if (!this.#child.stderr.closed) await once(this.#child.stderr, 'close');
    throw new Error(`the client ended: ${this.#stderr}`);
  }

  proceed(): void {
    this.#child.stdin.write('\n');
  }

  stop(): void {
    this.#child.kill('SIGKILL');
  }
}
