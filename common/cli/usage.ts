import type { Command } from './command.ts';
import type { Flag } from './flags.ts';

/** What a program's help says beyond its commands' own summaries and flags. Keys are the words of a command or group. */
export interface Guide {
  /** The first words of all commands, under headings that say what people want to do. */
  readonly sections: Readonly<Record<string, readonly string[]>>;
  /** The description of each group. */
  readonly groups: Readonly<Record<string, string>>;
  /** For each command, the arguments of a typical call. The order is that of the help. */
  readonly examples: Readonly<Record<string, string>>;
}

export interface HelpContext {
  readonly program: string;
  readonly commands: readonly Command[];
  readonly guide: Guide;
}

export const emptyGuide: Guide = { sections: {}, groups: {}, examples: {} };

export function commandUsage(context: HelpContext, command: Command): string {
  const flags = visibleFlags(command).map(
    ([name, flag]) => `  ${flagSyntax(name, flag)}\n        ${flagText(flag)}`,
  );
  return paragraphs(
    `Usage: ${usageLine(context.program, command)}`,
    `${command.summary}.`,
    block('Example:', exampleLines(context, command.path)),
    block('Commands:', childLines(childrenOf(context, command.path))),
    block('Flags:', flags),
  );
}

/** Returns the help of the group at `path`, or of the whole program for an empty path. */
export function groupUsage(context: HelpContext, path: readonly string[]): string {
  const { guide, program } = context;
  const children = childrenOf(context, path);
  const lines = childLines(children);
  const headingOf = (name: string) =>
    (path.length === 0 &&
      Object.keys(guide.sections).find((one) => guide.sections[one]?.includes(name))) ||
    'Commands';
  const sections = Map.groupBy(lines, (_, index) => headingOf(children[index]?.[0] ?? ''));
  const description = guide.groups[path.join(' ')];
  return paragraphs(
    `Usage: ${[program, ...path].join(' ')} COMMAND [flags]`,
    description === undefined ? '' : `${description}.`,
    ...[...sections].map(([heading, own]) => block(`${heading}:`, own)),
    block('Example:', exampleLines(context, path)),
    `Run "${[program, 'help', ...path].join(' ')} COMMAND" for its flags${path.length === 0 ? `, and "${program} -version" for the version` : ''}.`,
  );
}

/** Returns the words that may follow `path`, each with its description, in the order of the guide. */
export function childrenOf(
  { commands, guide }: HelpContext,
  path: readonly string[],
): [string, string][] {
  const order = [...Object.values(guide.sections).flat(), ...Object.keys(guide.examples)];
  const below = commands.filter((one) => path.every((word, at) => one.path[at] === word));
  const names = new Set(below.flatMap((one) => one.path[path.length] ?? []).sort());
  const keyOf = (name: string) => [...path, name].join(' ');
  const rank = (name: string) => order.findIndex((key) => `${key} `.startsWith(`${keyOf(name)} `));
  return [...names]
    .sort((a, b) => rank(a) - rank(b))
    .map((name) => [
      name,
      below.find((one) => one.path.join(' ') === keyOf(name))?.summary ??
        guide.groups[keyOf(name)] ??
        '',
    ]);
}

function usageLine(program: string, command: Command): string {
  const flags = visibleFlags(command).length > 0 ? ['[flags]'] : [];
  return [
    program,
    ...command.path,
    ...flags,
    ...(command.operand === undefined ? [] : [command.operand]),
    ...(command.positionalFlags ?? []).map((name) => name.toUpperCase()),
  ].join(' ');
}

export function visibleFlags({ flags }: Command): [string, Flag<unknown>][] {
  return Object.entries(flags)
    .filter(([, { hidden }]) => hidden !== true)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

export function flagSyntax(name: string, { choices, placeholder }: Flag<unknown>): string {
  return `-${name} ${choices?.join('|') ?? placeholder}`.trimEnd();
}

export function flagText({ help, shown }: Flag<unknown>): string {
  return shown === undefined ? help : `${help} (default ${shown})`;
}

/** Returns the example of a command, or that of a group's first command. */
export function findExample(
  { guide, program }: HelpContext,
  path: readonly string[],
): string | undefined {
  const own = path.join(' ');
  const key = Object.hasOwn(guide.examples, own)
    ? own
    : Object.keys(guide.examples).find((one) => path.length === 0 || one.startsWith(`${own} `));
  return key && `${program} ${key} ${guide.examples[key]}`.trimEnd();
}

function exampleLines(context: HelpContext, path: readonly string[]): string[] {
  const example = findExample(context, path);
  return example === undefined ? [] : [`  ${example}`];
}

function childLines(children: readonly (readonly [string, string])[]): string[] {
  const width = Math.max(0, ...children.map(([name]) => name.length));
  return children.map(([name, summary]) => `  ${name.padEnd(width)}  ${summary}`.trimEnd());
}

function block(heading: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : [heading, ...lines].join('\n');
}

function paragraphs(...texts: readonly string[]): string {
  return `${texts.filter(Boolean).join('\n\n')}\n`;
}
