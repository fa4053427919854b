// Derives the commands of `sigil` from the server's definitions. Flags are checked here and passed on as they were typed.
import { defineCommand, type CliIo, type Command } from '../common/cli/command.ts';
import { booleanFlag, intFlag, type Flag, type Flags } from '../common/cli/flags.ts';
import { outputFlag } from '../common/cli/output.ts';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { meshCommands } from '../server/cli/mesh/mesh-commands.ts';
import { readPolicyFiles } from '../server/cli/mesh/policy-files.ts';
import { socketFlags } from '../server/cli/shared/admin-connection.ts';
import { findCluster, findServer, serverFlags } from './find-server.ts';
import type { Server } from './server.ts';

type Definition = Pick<Command, 'path' | 'summary' | 'flags'>;

/** For each of the server's flags, the texts that were given. */
type Texts = Readonly<Record<string, readonly string[] | undefined>>;

export function serverCommands(version: string): Command[] {
  const check = {
    path: ['k8s', 'check'],
    summary: 'Checks rights and settings in Kubernetes, with the fix for what is missing',
    flags: { output: outputFlag() },
  } as const;
  const configuration = ['-config=/etc/sigil/server.conf', '-expandEnv'];
  return [
    ...meshCommands.map((one) => {
      const path = one.path.slice(1) as [string, ...string[]];
      const isChange = /^(un)?block$/.test(path[0]);
      const find: typeof findServer = (choice, io) => findServer({ ...choice, isChange }, io);
      return remoteCommand({ ...one, path }, one.path, find, version);
    }),
    remoteCommand(
      check,
      [...check.path, ...configuration],
      (choice, io) => findCluster({ ...choice, mayBeUnready: true }, io),
      version,
    ),
    defineCommand({
      path: ['console'],
      summary:
        'Prints the link that signs in to the web console, and forwards its port from a cluster',
      flags: { ...serverFlags, port: intFlag('The local port; by default a free one') },
      run: async (flags, io) => (await findServer(flags, io)).openConsole(flags.port, io),
    }),
  ];
}

/** Returns the flags for `sigil-server`. `current` is the namespace that applies without `-n`. */
function serverArguments(flags: Flags, texts: Texts, isAll: boolean, current: string): string[] {
  const namespace = texts['n']?.at(-1) ?? texts['namespace']?.at(-1) ?? current;
  const qualify = (name: string) => (name.includes('/') ? name : `${namespace}/${name}`);
  const all: Texts = {
    ...texts,
    namespace: isAll ? [] : [namespace],
    output: [texts['output'] ?? [], texts['o'] ?? []].flat(),
    from: texts['from']?.map(qualify),
    to: texts['to']?.map(qualify),
    // The files are on this machine, so their policies go through standard input.
    f: texts['f']?.slice(0, 1).map(() => '-'),
  };
  return Object.keys(flags).flatMap((name) => all[name]?.map((text) => `-${name}=${text}`) ?? []);
}

/** Returns a command that runs `words` with its flags on the server that `find` returns. */
export function remoteCommand(
  { path, summary, flags: all }: Definition,
  words: readonly string[],
  find: typeof findServer,
  version: string,
): Command {
  const flags = Object.fromEntries(Object.entries(all).filter(([name]) => !(name in socketFlags)));
  const positionalFlags = ['from', 'to', 'spiffeID'].filter((name) => name in flags);
  const namespace = textFlag({
    help: "The namespace; by default that of kubectl's context, or of the Compose project",
    placeholder: 'string',
  });
  const short = {
    ...('output' in flags && { o: { ...outputFlag(), help: 'Short for -output' } }),
  };
  const own: Flags = {
    ...Object.fromEntries(
      Object.entries({ ...flags, ...short }).map(([name, flag]) => [name, textFlag(flag)]),
    ),
    ...(('namespace' in flags || 'from' in flags) && {
      namespace,
      n: { ...namespace, help: 'Short for -namespace' },
    }),
    ...('namespace' in flags && {
      A: booleanFlag('All namespaces, if the command does not need one'),
      'all-namespaces': { ...booleanFlag('The same as -A'), hidden: true },
    }),
  };
  return defineCommand({
    path,
    summary,
    flags: { ...own, ...serverFlags },
    positionalFlags,
    async run(values, io) {
      const given: Readonly<Record<string, unknown>> = values;
      const texts = given as Texts;
      for (const name of ['from', 'to'].filter((one) => texts[one]?.length === 0))
        throw new SpiffeError('USAGE', `${name.toUpperCase()} is required`);
      if (new Set([texts['n'] ?? [], texts['namespace'] ?? []].flat()).size > 1)
        io.stderr.write('Warning: -n and -namespace differ; only -n counts\n');
      const policies = texts['f']?.length ? await readPolicyFiles(texts['f'], io) : undefined;
      const input = policies && Buffer.from(policies.join('\n---\n'));
      const server = await find(values, io);
      const isAll = given['A'] === true || given['all-namespaces'] === true;
      const command = [...words, ...serverArguments(flags, texts, isAll, server.namespace)];
      return runChecked(server, command, input, version, io);
    },
  });
}

/** Returns a flag that is validated as the given one, but collects its texts. */
function textFlag(flag: Partial<Flag<unknown>> & Pick<Flag<unknown>, 'help' | 'placeholder'>) {
  const parse = (text: string, before: readonly string[]) => {
    flag.parse?.(text, flag.initial);
    return flag.repeatable ? [...before, text] : [text];
  };
  return { ...flag, initial: [], parse } satisfies Flag<readonly string[]>;
}

/** Runs a command. The words are valid for this version, so a server that does not know them has another. */
async function runChecked(
  server: Server,
  words: readonly string[],
  input: Uint8Array | undefined,
  version: string,
  io: CliIo,
): Promise<number> {
  let complaint: string | undefined;
  const stderr = (text: string) => {
    complaint ??= /^(flag provided but not defined|unknown command|Usage:)[^,\n]*/.exec(text)?.[0];
    if (complaint === undefined) io.stderr.write(text);
  };
  const code = await server.run(words, { input, stdout: (text) => io.stdout.write(text), stderr });
  if (complaint === undefined) return code;
  let other = '';
  const collect = (text: string) => (other += text);
  await server.run(['-version'], { stdout: collect, stderr: collect });
  throw new SpiffeError(
    'UNIMPLEMENTED',
    `this is sigil ${version}, but the server is ${other.trim()} and lacks this command or flag (${complaint}); use the same version for both`,
  );
}
