import type { Clock } from '../clock/clock.ts';
import type { Flags, FlagValues } from './flags.ts';

/** A command's input and output. `process` satisfies it; tests pass their own. */
export interface CliIo {
  readonly stdout: TextSink;
  readonly stderr: TextSink;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: AsyncIterable<Uint8Array | string>;
  /** Aborted to stop the command early. */
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
}

interface TextSink {
  write(text: string): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
}

/** Defines a command. `run` resolves with the process's exit code. */
interface CommandDefinition<F extends Flags> {
  /** The words that invoke the command, such as `['entry', 'create']`. */
  readonly path: readonly [string, ...string[]];
  readonly summary: string;
  readonly flags: F;
  /**
   * The name of the command's one positional argument, such as `FILE`. If absent, positional
   * arguments are rejected.
   */
  readonly operand?: string;
  /** The flags that may also be given without their names, in this order. Not with `operand`. */
  readonly positionalFlags?: readonly string[];
  /** The prefix of the error message when `run` throws. Defaults to `Error: `. */
  readonly errorPrefix?: string;
  /**
   * Runs the command. `given` holds the names of the flags on the command line. `operand` is never
   * empty if the command declares one.
   */
  run(
    flags: FlagValues<F>,
    io: CliIo,
    given: ReadonlySet<string>,
    operand: string,
  ): Promise<number>;
}

/** A command with its flag types erased. */
export interface Command {
  readonly path: readonly [string, ...string[]];
  readonly summary: string;
  readonly flags: Flags;
  readonly operand?: string;
  readonly positionalFlags?: readonly string[];
  readonly errorPrefix: string;
  run(
    flags: Readonly<Record<string, unknown>>,
    io: CliIo,
    given: ReadonlySet<string>,
    operand: string,
  ): Promise<number>;
}

export function defineCommand<const F extends Flags>(definition: CommandDefinition<F>): Command {
  return {
    path: definition.path,
    summary: definition.summary,
    flags: definition.flags,
    ...(definition.operand === undefined ? {} : { operand: definition.operand }),
    ...(definition.positionalFlags && { positionalFlags: definition.positionalFlags }),
    errorPrefix: definition.errorPrefix ?? 'Error: ',
    // The values were parsed with this definition's own flags.
    run: (flags, io, given, operand) => definition.run(flags as FlagValues<F>, io, given, operand),
  };
}

/** Exit codes of SPIRE's programs. */
export const exitCodes = { ok: 0, failed: 1, unknownCommand: 127 } as const;
