// Reads a command line of `docker compose`, and rewrites it for a project whose services have sidecars. Words that it does not
// know pass unchanged.
import { parseArgs } from 'node:util';
import { copiesOf, networkServiceOf, type OneOff } from '../../mesh/compose/override.ts';
import type { ComposeProject } from '../../mesh/compose/project.ts';
import { findExclusion, sidecarServiceOf } from '../../mesh/compose/service-workload.ts';

interface Rewritten {
  /** The command and its arguments. */
  readonly words: readonly string[];
  readonly oneOff?: OneOff;
  /** The sidecars to start first, because the command starts no dependencies. */
  readonly startFirst: readonly string[];
  /** The services to remove afterwards. */
  readonly removeLast: readonly string[];
}

const valuedOptions = [
  ...['file f', 'project-name p', 'project-directory', 'env-file', 'profile'],
  ...['ansi', 'parallel', 'progress'],
];

/** Splits off Compose's own options, which stand before its command. */
export function parseComposeLine(words: readonly string[]) {
  const { valuesOf, without, rest } = readOptions(words, valuedOptions);
  const directory = valuesOf('project-directory').at(-1);
  return { files: valuesOf('file'), directory, options: without('file'), command: rest };
}

/** Returns the value of `--project-name`, and those of Compose's own `options` that neither choose a project nor read its files. */
export function splitProjectOptions(options: readonly string[]) {
  const { valuesOf, without } = readOptions(options, valuedOptions);
  const others = without('project-name', 'project-directory', 'env-file');
  return { name: valuesOf('project-name').at(-1), others };
}

/** `runId` tells the containers of this call apart from those of another `run`. */
export function rewriteCommand(
  words: readonly string[],
  project: ComposeProject,
  runId: string,
): Rewritten {
  const [command = '', ...rest] = words;
  if (command === 'run') return rewriteRun(rest, project, runId);
  const named = rest.filter(
    (word, at) =>
      findMeshed(project, word) !== undefined &&
      !/^--(attach|no-attach|exit-code-from)$/.test(rest[at - 1] ?? ''),
  );
  const copies = named.flatMap((name) => {
    const service = findMeshed(project, name);
    return service === undefined ? [] : copiesOf(name, service);
  });
  const replicas = copies.filter((copy) => !named.includes(copy));
  const helpers = copies.flatMap(helpersOf);
  const unchanged = { words, startFirst: [], removeLast: [] };
  const adding = (more: readonly string[]) => ({ ...unchanged, words: [...words, ...more] });
  switch (command) {
    case 'attach':
    case 'exec':
      return { ...unchanged, words: [command, ...withReplica(rest, project, (copy) => copy)] };
    case 'port': {
      // Unlike exec, it also takes options after the service.
      const { options, operands } = splitOptions(rest, ['index', 'protocol']);
      const ordered = [...options, ...operands];
      return { ...unchanged, words: [command, ...withReplica(ordered, project, networkServiceOf)] };
    }
    case 'up': {
      const starts = !rest.some((one) => /^--(dry-run|no-start)(=true)?$/.test(one));
      return {
        ...adding(replicas),
        startFirst: starts && rest.includes('--no-deps') ? copies.map(sidecarServiceOf) : [],
      };
    }
    case 'kill':
      // A signal such as HUP is meant for the application alone.
      return adding(
        rest.some((one) => /^(-s|--signal)/.test(one)) ? replicas : [...replicas, ...helpers],
      );
    case 'down':
    case 'rm':
    case 'start':
    case 'stop':
      return adding([...replicas, ...helpers]);
    default:
      return /^(build|create|logs|pause|ps|restart|top|unpause)$/.test(command)
        ? adding(replicas)
        : unchanged;
  }
}

/** Replaces the service and its `--index` with `serviceOf` that replica. Any other index is left to Compose. */
function withReplica(
  words: readonly string[],
  project: ComposeProject,
  serviceOf: (copy: string) => string,
): readonly string[] {
  const { valuesOf, without, rest } = readOptions(words, [
    'index',
    'protocol',
    'detach-keys',
    'env e',
    'user u',
    'workdir w',
  ]);
  const [name = '', ...more] = rest;
  const service = findMeshed(project, name);
  if (service === undefined) return words;
  const copy = copiesOf(name, service)[Number(valuesOf('index').at(-1)) - 1];
  return [...(copy === undefined ? without() : without('index')), serviceOf(copy ?? name), ...more];
}

/** Separates long options, with their values, from the other words. */
function splitOptions(words: readonly string[], valued: readonly string[]) {
  const { options = [], operands = [] } = Object.groupBy(words, (word, at) =>
    word.startsWith('-') || valued.some((name) => words[at - 1] === `--${name}`)
      ? 'options'
      : 'operands',
  );
  return { options, operands };
}

/** Gives the container a network namespace of its own, as it has without the mesh, and moves its ports there. */
function rewriteRun(words: readonly string[], project: ComposeProject, runId: string): Rewritten {
  const { valuesOf, has, without, rest } = readOptions(words, [
    ...['publish p', 'env e', 'label l', 'user u', 'volume v', 'workdir w', 'entrypoint'],
    ...['cap-add', 'cap-drop', 'env-from-file', 'name', 'pull'],
  ]);
  const [name = ''] = rest;
  const service = findMeshed(project, name);
  if (service === undefined) return { words: ['run', ...words], startFirst: [], removeLast: [] };
  const publish = valuesOf('publish');
  const targets = publish.flatMap((one) => /(?:^|:)([\d-]+)(?:\/tcp)?$/.exec(one)?.[1] ?? []);
  const permissive = [service.labels['sigil/permissive-ports'] ?? [], ...targets].flat().join();
  // The name must stay unique within the 63 characters of a Kubernetes name.
  const copy = `${name.slice(0, 48)}-run-${runId}`;
  return {
    words: ['run', ...without('publish', 'P', 'service-ports', 'use-aliases'), ...rest],
    oneOff: {
      name,
      copy,
      publish,
      isUnnamed: !has('use-aliases'),
      service: {
        ...service,
        ports: has('P', 'service-ports') ? service.ports : [],
        labels: { ...service.labels, 'sigil/permissive-ports': permissive },
      },
    },
    startFirst: has('no-deps') && !has('dry-run') ? [sidecarServiceOf(copy)] : [],
    removeLast: has('d', 'detach', 'dry-run') ? [] : helpersOf(copy),
  };
}

function helpersOf(copy: string): string[] {
  return [sidecarServiceOf(copy), networkServiceOf(copy)];
}

function findMeshed({ services }: ComposeProject, name: string) {
  const service = Object.hasOwn(services, name) ? services[name] : undefined;
  return service && findExclusion(service) === undefined ? service : undefined;
}

/** Reads the options before the first other word. `valued` has those that take a value, as `LONG` or `LONG SHORT`. */
function readOptions(words: readonly string[], valued: readonly string[]) {
  const options = Object.fromEntries(
    valued.map((names) => {
      const [long = '', short] = names.split(' ');
      return [long, { type: 'string', ...(short && { short }) } as const];
    }),
  );
  const { tokens } = parseArgs({ args: [...words], options, strict: false, tokens: true });
  const end = tokens.find(({ kind }) => kind === 'positional')?.index ?? words.length;
  const given = tokens.flatMap((one) => (one.kind === 'option' && one.index < end ? [one] : []));
  const named = (names: readonly string[]) => given.filter(({ name }) => names.includes(name));
  return {
    rest: words.slice(end),
    has: (...names: string[]) => named(names).some(({ value }) => value !== 'false'),
    // Compose also reads `-f=FILE`.
    valuesOf: (name: string) => named([name]).map(({ value = '' }) => value.replace(/^=/, '')),
    /** Returns the words of the options without the named ones. A group such as `-itp` keeps its other letters. */
    without: (...names: string[]) =>
      words.slice(0, end).flatMap((word, at) => {
        const dropped = named(names);
        if (dropped.some(({ index, inlineValue }) => inlineValue === false && index === at - 1))
          return [];
        if (!dropped.some(({ index }) => index === at)) return [word];
        return given
          .filter((one) => one.index === at && !dropped.includes(one))
          .map(({ rawName, inlineValue, value }) => rawName + (inlineValue ? value : ''));
      }),
  };
}
