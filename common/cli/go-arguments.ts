import { SpiffeError } from '../errors/spiffe-error.ts';
import { findSuggestion } from '../config/near-miss.ts';
import type { Flag, Flags } from './flags.ts';

interface GivenFlag {
  readonly name: string;
  readonly flag: Flag<unknown>;
  readonly text: string;
}

/**
 * Parses arguments like Go's flag package: one or two dashes, `-f v`, `-f=v`, and booleans without
 * a value. Returns undefined if help was requested. Throws USAGE. Go stops parsing at a positional
 * argument; this function rejects it unless `operand` accepts it. An operand, which may be `-`, can
 * come before, between or after the flags.
 */
export function readArguments(
  arguments_: readonly string[],
  flags: Flags,
  operand?: (word: string) => boolean,
): readonly GivenFlag[] | undefined {
  const given: GivenFlag[] = [];
  const rest = [...arguments_];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--' && rest.length === 0) break;
    const [, typed, attached] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const isOperand = word === '-' || !word.startsWith('-');
    if (isOperand && operand?.(word) === true) continue;
    if (typed === undefined) throw unexpectedArgument(word, rest);
    const name = spellings.includes(typed)
      ? (spellings.find((one) => Object.hasOwn(flags, one)) ?? typed)
      : typed;
    const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
    if (flag === undefined) {
      if (name === 'h' || name === 'help') return undefined;
      const suggestion = findSuggestion(name, Object.keys(flags));
      const hint = suggestion === undefined ? '' : `, did you mean -${suggestion}?`;
      throw new SpiffeError('USAGE', `flag provided but not defined: -${name}${hint}`);
    }
    const text = attached ?? (flag.boolean === true ? 'true' : rest.shift());
    if (text === undefined) throw new SpiffeError('USAGE', `flag needs an argument: -${name}`);
    given.push({ name, flag, text });
  }
  return given;
}

/** Released commands differ in how they spell this flag, so each accepts both spellings. */
const spellings = ['dryRun', 'dry-run'];

function unexpectedArgument(word: string, rest: readonly string[]): SpiffeError {
  if (word.startsWith('-') && word.length > 1 && word !== '--') {
    return new SpiffeError('USAGE', `bad flag syntax: ${word}`);
  }
  const stray = word === '--' ? (rest[0] ?? word) : word;
  return new SpiffeError('USAGE', `unexpected argument: ${JSON.stringify(stray)}`);
}
