import type { CliIo } from '../common/cli/command.ts';

/** A running server, in a cluster or in a Compose project. */
export interface Server {
  /** The namespace that applies without `-n`. */
  readonly namespace: string;
  /** Runs `sigil-server` beside the server, and resolves with its exit code. */
  run(words: readonly string[], streams: CommandStreams): Promise<number>;
  /** Prints the console's link, and resolves with the exit code once the link needs this process no more. */
  openConsole(localPort: number, io: CliIo): Promise<number>;
}

interface CommandStreams {
  readonly input?: Uint8Array | undefined;
  readonly stdout: (text: string) => unknown;
  readonly stderr: (text: string) => unknown;
}

/** Finds the link in the output of `sigil-server console`. Its last one counts, because each start has a new key. */
export function findConsoleLink(output: string): URL | undefined {
  const link = output.match(/(?<=^The console is at )\S+(?=\r?\n)/gm)?.at(-1);
  return link === undefined ? undefined : new URL(link);
}
