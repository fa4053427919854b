import { composeGenerate } from '../agent/cli/compose-generate.ts';
import { defineCommand, exitCodes, type CliIo, type Command } from '../common/cli/command.ts';
import { completionCommands } from '../common/cli/completion.ts';
import { runCli } from '../common/cli/run-cli.ts';
import type { Guide } from '../common/cli/usage.ts';
import { versionAbove } from '../common/cli/version.ts';
import { guide as serverGuide } from '../server/cli/guide.ts';
import { otherProgramsText, programsWith } from './other-programs.ts';

const version = versionAbove(import.meta.url);

/** Runs a command line of `sigil`, and resolves with the exit code. */
export async function runSigil(argv: readonly string[], io: CliIo): Promise<number> {
  const program = { name: 'sigil', version, io, helpStream: 'stdout' } as const;
  const [first, ...words] = argv;
  // The words are Compose's, so they bypass the parser of flags.
  if (first === 'compose' && words[0] !== 'generate')
    return runCli({ ...program, commands: [composeCommand(words)], argv: [first] });
  const { commands, guide } = await loadCommands();
  const loadGuide = () => Promise.resolve(guide);
  const ordered = withFlagsLast(argv, commands);
  const redirection = findRedirection(ordered[0] === 'help' ? ordered.slice(1) : ordered, commands);
  if (redirection === undefined) return runCli({ ...program, commands, loadGuide, argv: ordered });
  io.stderr.write(redirection);
  return exitCodes.unknownCommand;
}

/** Returns the error for a command that only another program has. */
function findRedirection(words: readonly string[], commands: readonly Command[]) {
  const [first] = words;
  if (first === undefined || commands.some(({ path }) => path[0] === first)) return undefined;
  const programs = programsWith(words);
  if (programs.length === 0) return undefined;
  const helps = programs.map((name) => `"${name} help ${first}"`).join(' or ');
  return `unknown command "${first}": it belongs to ${programs.join(' and ')}; run ${helps}\n`;
}

export async function loadCommands(): Promise<{ commands: readonly Command[]; guide: Guide }> {
  const { serverCommands } = await import('./server-commands.ts');
  const { sidecarCommand } = await import('./sidecar/sidecar-command.ts');
  const own = [...serverCommands(version), sidecarCommand];
  const commands = [...own, composeCommand([]), composeGenerate, versionCommand];
  const guide = {
    sections: {
      'Work with the mesh': [...new Set(own.map(({ path }) => path[0]))],
      'Set up': ['compose', 'completion', 'version'],
    },
    groups: {
      ...meshEntries(serverGuide.groups),
      '': `Works with Sigil's mesh in a Kubernetes cluster or a Docker Compose project.\n${otherProgramsText}`,
      k8s: 'Checks the installation in a cluster',
      completion: 'Prints scripts for shell completion',
    },
    examples: {
      // The first example is also that of the whole program.
      status: '',
      ...meshEntries(serverGuide.examples),
      console: '',
      sidecar: '-n shop orders-5687875448-2rpxs',
      'k8s check': '--context production',
      compose: 'up --wait',
      'compose generate': '-o compose.sigil.yaml',
      version: '',
      ...Object.fromEntries(['bash', 'zsh', 'fish'].map((shell) => [`completion ${shell}`, ''])),
    },
  };
  commands.push(...completionCommands('sigil', () => commands, guide));
  return { commands, guide };
}

/** Accepts two habits of kubectl's users: flags before the command, and `-ojson`. */
export function withFlagsLast(argv: readonly string[], commands: readonly Command[]): string[] {
  const isBoolean = (word: string) =>
    commands.some(({ flags }) => flags[word.replace(/^--?/, '')]?.boolean === true);
  let count = 0;
  for (let word = argv[0]; word?.startsWith('-'); word = argv[count]) {
    if (/^--?(h|help|v|version)$/.test(word)) break;
    count += /=|^-ojson$/.test(word) || isBoolean(word) ? 1 : 2;
  }
  return [...argv.slice(count), ...argv.slice(0, count)].map((word) =>
    word === '-ojson' ? '-o=json' : word,
  );
}

const versionCommand = defineCommand({
  path: ['version'],
  summary: 'Prints the version',
  flags: {},
  run(_, { stdout }) {
    stdout.write(`${version}\n`);
    return Promise.resolve(exitCodes.ok);
  },
});

function composeCommand(words: readonly string[]): Command {
  return defineCommand({
    path: ['compose'],
    summary: 'Runs "docker compose" with the arguments that follow, and with the project in a mesh',
    flags: {},
    run: async (_, io) => (await import('./compose/run-compose.ts')).runCompose(words, version, io),
  });
}

/** Rewrites the server's help of the `mesh` commands for this program. */
function meshEntries(texts: Readonly<Record<string, string>>): Record<string, string> {
  const entries = Object.entries(texts).filter(([key]) => key.startsWith('mesh '));
  return Object.fromEntries(
    entries.map(([key, text]) => [
      key.slice('mesh '.length),
      text.replace('-namespace ', '-n ').replaceAll(/-(from|to|spiffeID) /g, ''),
    ]),
  );
}
