// common/cli is the command-line framework of the agent and the server: flag parsing, help, output
// formats, shared commands and process startup. Scripts written for SPIRE must keep working, so
// flag syntax, error texts and exit codes follow SPIRE's. Commands read and write through `CliIo`.

import { errnoSentence, errnoText } from '../errors/errno-text.ts';
import { hasCode, messageOf, SpiffeError } from '../errors/spiffe-error.ts';
import { exitCodes, type CliIo, type Command } from './command.ts';
import type { Flag } from './flags.ts';
import { findSuggestion } from '../config/near-miss.ts';
import { readArguments } from './go-arguments.ts';
import {
  childrenOf,
  commandUsage,
  emptyGuide,
  groupUsage,
  type Guide,
  type HelpContext,
} from './usage.ts';

interface Program {
  readonly name: string;
  readonly version: string;
  readonly commands: readonly Command[];
  /** Called only when help is printed. */
  readonly loadGuide?: () => Promise<Guide>;
  /** Where requested help and the version go. The default is SPIRE's, standard error. */
  readonly helpStream?: 'stdout' | 'stderr';
  /** The arguments after the runtime and the script. */
  readonly argv: readonly string[];
  readonly io: CliIo;
}

/**
 * Runs the command that `argv` names and resolves with the exit code. Never throws for a user or
 * server error. As in SPIRE 1.15, usage errors and failures exit with 1, and an unknown command
 * exits with 127.
 */
export async function runCli(program: Program): Promise<number> {
  const { commands, io, name, version, helpStream = 'stderr' } = program;
  const [first] = program.argv;
  if (first !== undefined && /^(--?version|-v)$/.test(first)) {
    io[helpStream].write(`${version}\n`);
    return exitCodes.ok;
  }
  const argv = first === 'help' ? [...program.argv.slice(1), '-h'] : program.argv;
  const helpContext = async (): Promise<HelpContext> => ({
    program: name,
    commands,
    guide: (await program.loadGuide?.()) ?? emptyGuide,
  });
  const path = longestPath(argv, commands);
  const command = commands.find((candidate) => candidate.path.join(' ') === path.join(' '));
  if (command !== undefined) {
    const usage = async () => commandUsage(await helpContext(), command);
    return runCommand(command, argv.slice(path.length), program, usage);
  }
  const context = await helpContext();
  const isRequested = asksForHelp(argv[path.length]);
  io[isRequested ? helpStream : 'stderr'].write(
    unknownCommandText(argv, path, context) + groupUsage(context, path),
  );
  if (isRequested) return exitCodes.ok;
  return path.length === 0 ? exitCodes.unknownCommand : exitCodes.failed;
}

function asksForHelp(word: string | undefined): boolean {
  return word !== undefined && /^(--?help|-h)$/.test(word);
}

async function runCommand(
  command: Command,
  words: readonly string[],
  { io, helpStream = 'stderr' }: Program,
  usage: () => Promise<string>,
): Promise<number> {
  try {
    const parsed = parseFlags(command, words);
    if (parsed === undefined) {
      io[helpStream].write(await usage());
      return exitCodes.ok;
    }
    // The values stay out of the warning, because one may be a token.
    for (const name of parsed.overridden)
      io.stderr.write(`Warning: -${name} is given more than once; only its last value counts\n`);
    return await command.run(parsed.values, io, parsed.given, parsed.operand);
  } catch (error) {
    if (hasCode(error, 'USAGE')) {
      io.stderr.write(`${error.message}\n${await usage()}`);
    } else {
      io.stderr.write(`${command.errorPrefix}${errorText(error)}\n`);
    }
    return exitCodes.failed;
  }
}

/** Formats an error. File system errors get Go's wording of the reason instead of Node's. */
function errorText(error: unknown): string {
  const plain = errnoSentence(error) ?? messageOf(error);
  if (!hasCode(error, 'STORAGE_FAILED', 'STORAGE_CORRUPT')) return plain;
  const reason = errnoText(error.cause);
  return reason === undefined ? plain : `${plain}: ${reason}`;
}

interface ParsedFlags {
  readonly values: Readonly<Record<string, unknown>>;
  readonly given: ReadonlySet<string>;
  /** The flags that lost a value to a later one. */
  readonly overridden: ReadonlySet<string>;
  readonly operand: string;
}

/** Returns undefined if help was requested. */
function parseFlags(command: Command, words: readonly string[]): ParsedFlags | undefined {
  let operand = '';
  const positional: string[] = [];
  const named = readArguments(words, command.flags, (word) => {
    const name = command.positionalFlags?.[positional.length];
    if (name !== undefined) return positional.push(`-${name}=${word}`) > 0;
    if (command.operand === undefined || operand !== '') return false;
    operand = word;
    return true;
  });
  if (named === undefined) return undefined;
  const given = [...(readArguments(positional, command.flags) ?? []), ...named];
  if (command.operand !== undefined && operand === '') {
    throw new SpiffeError('USAGE', `${command.operand} is required`);
  }
  const values = new Map(Object.entries(command.flags).map(([name, flag]) => [name, flag.initial]));
  for (const { name, flag, text } of given) {
    values.set(name, parseValue(name, flag, text, values.get(name)));
  }
  const last = new Map(given.map(({ name, text }) => [name, text]));
  const lost = given.filter(({ name, flag, text }) => !flag.repeatable && text !== last.get(name));
  return {
    values: Object.fromEntries(values),
    given: new Set(last.keys()),
    overridden: new Set(lost.map(({ name }) => name)),
    operand,
  };
}

function parseValue(name: string, flag: Flag<unknown>, text: string, before: unknown): unknown {
  try {
    return flag.parse(text, before);
  } catch (error) {
    const what = flag.boolean === true ? 'boolean value' : 'value';
    const joint = flag.boolean === true ? 'for' : 'for flag';
    const reason = messageOf(error);
    throw new SpiffeError(
      'USAGE',
      `invalid ${what} ${JSON.stringify(text)} ${joint} -${name}: ${reason}`,
    );
  }
}

/**
 * Returns the "unknown command" line that precedes the usage, or '' if no unknown word was given.
 * SPIRE prints only the usage.
 */
function unknownCommandText(
  argv: readonly string[],
  path: readonly string[],
  context: HelpContext,
): string {
  const word = argv[path.length];
  if (word === undefined || word.startsWith('-')) return '';
  const suggestion = findSuggestion(
    word,
    childrenOf(context, path).map(([name]) => name),
  );
  const [wrong, right] = [word, suggestion].map((last) => [...path, last].join(' '));
  const hint = suggestion === undefined ? '' : `, did you mean ${JSON.stringify(right)}?`;
  return `unknown command ${JSON.stringify(wrong)}${hint}\n\n`;
}

/** Returns the longest prefix of `argv` that is a command or the start of one. */
function longestPath(argv: readonly string[], commands: readonly Command[]): string[] {
  const path: string[] = [];
  for (const word of argv) {
    const next = [...path, word];
    const known = commands.some((command) => next.every((part, at) => command.path[at] === part));
    if (!known) break;
    path.push(word);
  }
  return path;
}
