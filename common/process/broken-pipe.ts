interface Stream {
  on(event: 'error', listener: (error: NodeJS.ErrnoException) => void): unknown;
}

/**
 * Ends a command as SIGPIPE ends other programs when its reader has what it wants, `| head` for instance. Node
 * ignores that signal and would report an error instead. Not for what serves others while nobody reads its log.
 */
export function endWithReader(
  streams: readonly Stream[],
  exit: (code: number) => void = (code) => process.exit(code),
): void {
  for (const stream of streams) {
    stream.on('error', (error) => {
      if (error.code !== 'EPIPE') throw error;
      exit(exitCodeOfSigpipe);
    });
  }
}

/** 128 and the number of the signal, as shells have it. */
const exitCodeOfSigpipe = 141;
