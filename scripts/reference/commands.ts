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

${guide.groups['']}. \`${program} help COMMAND\` prints the same as this page.

A flag takes one dash or two. A command exits with 0 on success, 1 on failure and 127 if it does not exist. Commands that read the
configuration also accept the flags of \`run\`. \`-instance NAME\` replaces \`%i\` in the socket path of the variable
\`SPIRE_${name === 'agent' ? 'AGENT_PUBLIC' : 'SERVER_PRIVATE'}_SOCKET_TEMPLATE\`.

${sectionsBelow(context, []).join('\n\n')}`;
}

export async function sigilPage(): Promise<string> {
  const context = { program: 'sigil', ...(await loadSigilCommands()) };
  return `# sigil

${context.guide.groups['']}. [The sigil command](../sigil-command.md) says how it finds a server. A flag takes one dash or two.

${sectionsBelow(context, []).join('\n\n')}`;
}

function sectionsBelow(context: HelpContext, parent: readonly string[]): string[] {
  return childrenOf(context, parent).flatMap(([word, summary]) => {
    const path = [...parent, word];
    const command = context.commands.find((one) => one.path.join(' ') === path.join(' '));
    const flags = command === undefined ? [] : visibleFlags(command);
    const rows = flags.map(([name, flag]) => [code(flagSyntax(name, flag)), prose(flagText(flag))]);
    return [
      `${parent.length === 0 ? '##' : '###'} ${path.join(' ')}`,
      `${prose(summary)}.`,
      ...(command === undefined ? [] : [`\`\`\`sh\n${findExample(context, path)}\n\`\`\``]),
      ...(rows.length === 0 ? [] : [table(['flag', 'meaning'], rows)]),
      ...sectionsBelow(context, path),
    ];
  });
}
