import { formatDuration, parseDuration } from '../config/duration.ts';
import { parseGoInt } from '../config/go-int.ts';

/**
 * A command-line flag. `parse` rejects a value by throwing an Error whose message is the reason,
 * which is then reported in the format of Go's flag package.
 */
export interface Flag<T> {
  readonly help: string;
  /** The value placeholder in the usage text; empty for a boolean. */
  readonly placeholder: string;
  /** True if the flag takes a value only in the form `-flag=value`. */
  readonly boolean?: boolean;
  readonly initial: T;
  /** The default as shown in the usage text. */
  readonly shown?: string;
  /** The values that help and completion offer. `parse` alone decides what is accepted. */
  readonly choices?: readonly string[];
  /** True for a flag that is accepted, but left out of help and completion. */
  readonly hidden?: boolean;
  /** True if the flag keeps every value that it is given. Any other keeps the last, with a warning. */
  readonly repeatable?: boolean;
  parse(text: string, before: T): T;
}

export type Flags = Readonly<Record<string, Flag<unknown>>>;

/** The parsed values of a command's flags. */
export type FlagValues<F extends Flags> = {
  readonly [Name in keyof F]: F[Name] extends Flag<infer T> ? T : never;
};

export function stringFlag(help: string, initial = ''): Flag<string> {
  const shown = initial === '' ? {} : { shown: JSON.stringify(initial) };
  return { help, placeholder: 'string', initial, ...shown, parse: (text) => text };
}

/** Defines a string flag with known values. The command checks the value, so that it can word the error. */
export function choiceFlag(help: string, choices: readonly string[], initial = ''): Flag<string> {
  return { ...stringFlag(help, initial), choices };
}

/** Returns the flags with all but the named ones hidden. */
export function showingOnly<F extends Flags>(flags: F, ...shown: readonly string[]): F {
  const entries = Object.entries(flags).map(([name, flag]) => [
    name,
    { ...flag, hidden: !shown.includes(name) },
  ]);
  return Object.fromEntries(entries) as F;
}

/** Defines an integer flag: decimal, or prefixed with 0x, 0o or 0b as in Go. */
export function intFlag(help: string, initial = 0): Flag<number> {
  const shown = initial === 0 ? {} : { shown: String(initial) };
  return { help, placeholder: 'int', initial, ...shown, parse: parseInteger };
}

export function booleanFlag(help: string, initial = false): Flag<boolean> {
  const shown = initial ? { shown: 'true' } : {};
  return { help, placeholder: '', boolean: true, initial, ...shown, parse: parseBoolean };
}

/** Defines a boolean flag whose value is undefined if it is not given. */
export function optionalBooleanFlag(help: string): Flag<boolean | undefined> {
  return { help, placeholder: '', boolean: true, initial: undefined, parse: parseBoolean };
}

/** Defines a flag that takes a Go duration and yields milliseconds. */
export function durationFlag(help: string, initialMs = 0): Flag<number> {
  const shown = initialMs === 0 ? {} : { shown: formatDuration(initialMs) };
  return { help, placeholder: 'duration', initial: initialMs, ...shown, parse: parseTime };
}

/** Defines a repeatable flag. */
export function listFlag(help: string): Flag<readonly string[]> {
  return {
    help,
    placeholder: 'value',
    initial: [],
    repeatable: true,
    parse: (text, before) => [...before, text],
  };
}

/** Defines a flag that takes a comma-separated list. */
export function commaListFlag(help: string): Flag<readonly string[]> {
  return { help, placeholder: 'value', initial: [], parse: (text) => text.split(',') };
}

function parseInteger(text: string): number {
  const value = parseGoInt(text);
  if (value === undefined) throw new Error('parse error');
  return value;
}

function parseBoolean(text: string): boolean {
  if (/^(1|t|T|true|TRUE|True)$/.test(text)) return true;
  if (/^(0|f|F|false|FALSE|False)$/.test(text)) return false;
  throw new Error('parse error');
}

function parseTime(text: string): number {
  try {
    return parseDuration(text);
  } catch {
    // Go's flag package drops the reason too; scripts match its text.
    throw new Error('parse error');
  }
}
