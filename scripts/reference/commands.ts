import { loadCommands as loadAgentCommands } from '../../agent/cli/commands.ts';
import { guide as agentGuide } from '../../agent/cli/guide.ts';
import { loadCommands as loadSigilCommands } from '../../cli/commands.ts';
import {
  childrenOf,
  findExample,
  flagSyntax,
  flagText,
  visibleFlags,
  type HelpContext,
} from '../../common/cli/usage.ts';
import { loadCommands as loadServerCommands } from '../../server/cli/commands.ts';
import { guide as serverGuide } from '../../server/cli/guide.ts';
import { code, prose, table } from './markdown.ts';

export async function commandsPage(name: 'agent' | 'server'): Promise<string> {
  const [load, guide] =
    name === 'agent' ? [loadAgentCommands, agentGuide] : [loadServerCommands, serverGuide];
  const program = `sigil-${name}`;
  const context = { program, guide, commands: await load(undefined, process) };
  return `# ${program}

${guide.groups['']}. \`${program} help COMMAND\` lists all flags of one command.

A flag takes one dash or two. A command exits with 0 on success, 1 on failure and 127 if it does not exist. Commands that read the
configuration also accept the flags of \`run\`. \`-instance NAME\` replaces \`%i\` in the socket path of the variable
\`SPIRE_${name === 'agent' ? 'AGENT_PUBLIC' : 'SERVER_PRIVATE'}_SOCKET_TEMPLATE\`.

${commandSections(context)}`;
}

export async function sigilPage(): Promise<string> {
  const context = { program: 'sigil', ...(await loadSigilCommands()) };
  return `# sigil

${context.guide.groups['']}. [The sigil command](../sigil-command.md) says how it finds a server. A flag takes one dash or two.

${commandSections(context)}`;
}

/** Returns a table of the flags that many commands share, and a section for each group and command, which only names those. */
function commandSections(context: HelpContext): string {
  const shared = sharedFlags(context.commands.flatMap(flagsOf));

  const sectionsBelow = (
    parent: readonly string[],
    inherited: readonly DescribedFlag[],
  ): string[] => {
    const siblings = new Map<string, DescribedFlag[]>();
    return childrenOf(context, parent).flatMap(([word, summary]) => {
      const path = [...parent, word];
      const title = path.join(' ');
      const below = context.commands.filter((one) =>
        path.every((part, at) => one.path[at] === part),
      );
      const command = below.find((one) => one.path.length === path.length);
      const common = shared.filter((flag) => below.every((one) => has(flagsOf(one), flag)));
      const flags = command === undefined ? common : flagsOf(command);
      const names = flags.filter((flag) => has(shared, flag) && !has(inherited, flag));
      const own = flags.filter((flag) => !has(shared, flag));
      const described = describeFlags(own, siblings);
      siblings.set(title, own);
      const example = command === undefined ? undefined : findExample(context, path);
      const hasArguments = example !== undefined && example !== `${context.program} ${title}`;
      return [
        `${parent.length === 0 ? '##' : '###'} ${title}`,
        `${prose(summary)}.`,
        ...(hasArguments ? [`\`\`\`sh\n${example}\n\`\`\``] : []),
        ...described,
        ...(names.length === 0 ? [] : [`[Shared flags](#shared-flags): ${namesOf(names)}.`]),
        ...sectionsBelow(path, common),
      ];
    });
  };
  return [
    '## Shared flags',
    "A command takes those that its own section or its group's section names.",
    flagTable(shared),
    ...sectionsBelow([], []),
  ].join('\n\n');
}

/** Returns the table of a command's own flags. If an earlier sibling has several of them, as `create` has for `update`, it links there. */
function describeFlags(
  flags: readonly DescribedFlag[],
  siblings: ReadonlyMap<string, DescribedFlag[]>,
): string[] {
  for (const [title, theirs] of siblings) {
    const repeated = flags.filter((flag) => has(theirs, flag));
    if (repeated.length > 1)
      return [
        ...describeFlags(
          flags.filter((flag) => !has(theirs, flag)),
          siblings,
        ),
        `As for [${title}](#${title.replaceAll(' ', '-')}): ${namesOf(repeated)}.`,
      ];
  }
  return flags.length === 0 ? [] : [flagTable(flags)];
}

interface DescribedFlag {
  readonly name: string;
  readonly cells: readonly string[];
}

function flagsOf(command: HelpContext['commands'][number]): DescribedFlag[] {
  return visibleFlags(command).map(([name, flag]) => ({
    name,
    cells: [code(flagSyntax(name, flag)), prose(flagText(flag))],
  }));
}

/** Returns the most frequent meaning of each flag name, if at least three commands have it. */
function sharedFlags(flags: readonly DescribedFlag[]): DescribedFlag[] {
  return [...Map.groupBy(flags, ({ name }) => name).values()]
    .flatMap((named) => {
      const [uses = []] = [...Map.groupBy(named, keyOf).values()].sort(
        (a, b) => b.length - a.length,
      );
      return uses.length < 3 ? [] : uses.slice(0, 1);
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function keyOf({ cells }: DescribedFlag): string {
  return cells.join('\n');
}

function flagTable(flags: readonly DescribedFlag[]): string {
  return table(
    ['flag', 'meaning'],
    flags.map(({ cells }) => cells),
  );
}

function has(flags: readonly DescribedFlag[], flag: DescribedFlag): boolean {
  return flags.some((one) => keyOf(one) === keyOf(flag));
}

function namesOf(flags: readonly DescribedFlag[]): string {
  return flags.map(({ name }) => code(`-${name}`)).join(', ');
}
