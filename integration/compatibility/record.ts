/**
 * Records the compatibility corpus from every release. It needs Helm, and loads the libraries of the clouds.
 *
 * usage: scripts/loopback-only.sh node integration/compatibility/record.ts [FOLDER]
 *
 * FOLDER keeps the sources and the captured inputs for the next run.
 */
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { prepareSources, releases } from '../spire/previous-release.ts';
import { corpusFolder, replay, type Input } from './corpus.ts';
import { filterFacts, type Facts, type FactTree } from './facts.ts';
import { inputsOf } from './release-inputs.ts';
import type { ApiInput } from './replay-api.ts';
import type { ConfigInput } from './replay-config.ts';
import type { Subject } from './subject.ts';

const maxInputChars = 12_000;
const tenYearsMs = 3650 * 86_400_000;

if (Object.keys(networkInterfaces()).some((name) => name !== 'lo'))
  throw new Error('cloud libraries look for credentials: run this under scripts/loopback-only.sh');

const [workFolder = temporaryFolder()] = process.argv.slice(2);
/** The inputs and plugin results so far. What an earlier release has is not recorded again. */
const seen = new Set<string>();
for (const { commit, version } of releases) {
  const sources = join(workFolder, version);
  prepareSources(commit, sources);
  const subject = await subjectOf(sources);
  const lines = new Map<string, string[]>();
  const bases = new Map<string, FactTree>();
  for (const one of inputsOf(sources)) {
    const { kind, ...stored } = one;
    const key = keyOf(one);
    // The first input of a group has the defaults. The others store only the facts that differ from its.
    const group = kind === 'api' ? key : kind + ((one.input as Partial<ConfigInput>).program ?? '');
    const base = bases.get(group);
    if (key.length > maxInputChars || (seen.has(key) && (kind === 'api' || base))) continue;
    seen.add(key);
    const facts = await stableFacts(subject, one);
    if (Object.keys(facts).length === 0) continue;
    // A plugin's data is captured both with its file and alone.
    const plugins = Object.entries(facts['plugins'] ?? {}).map((plugin) => JSON.stringify(plugin));
    if (key.includes('"text":"{\\"plugins') && plugins.every((plugin) => seen.has(plugin)))
      continue;
    for (const plugin of plugins) seen.add(plugin);
    if (base === undefined) bases.set(group, facts);
    const result = filterFacts(
      facts,
      base,
      (fact, baseFact, name) => fact !== baseFact || name === 'accepted',
    );
    if (kind === 'api') stored.input = untilLastAccepted(one.input as ApiInput, result);
    lines.set(kind, [...(lines.get(kind) ?? []), JSON.stringify({ ...stored, result })]);
  }
  const folder = join(corpusFolder, version);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const [kind, cases] of lines)
    writeFileSync(join(folder, `${kind}.jsonl`), `${cases.join('\n')}\n`);
}

/** Requests hold random keys, so calls count as the same if their methods and approximate sizes are. */
function keyOf({ kind, input }: Input): string {
  if (kind !== 'api') return JSON.stringify(input);
  return (input as ApiInput).calls
    .map(([name, { length }]) => `${name} ${length < 250 ? length : 'large'}`)
    .join();
}

/** Replays an input twice, ten years apart, to leave out what is refused and what depends on chance or the date. */
async function stableFacts(subject: Subject, input: Input): Promise<FactTree> {
  const first = await replay(subject, input);
  if (typeof first !== 'object' || first === null) return {};
  const { now } = Date;
  Date.now = () => now() + tenYearsMs + 1000;
  const second = input.kind === 'chart' ? first : await replay(subject, input);
  Date.now = now;
  const isRefusal = (fact: Facts) => typeof fact === 'string' && fact.startsWith('refused: ');
  return filterFacts(first, second, (fact, other) => fact === other && !isRefusal(fact));
}

function untilLastAccepted(input: ApiInput, result: FactTree): ApiInput {
  const last = Math.max(...Object.keys(result).map((key) => Number.parseInt(key)));
  return { ...input, calls: input.calls.slice(0, last + 1) };
}

/** Finds a release's modules by their file names, because folders have moved. */
async function subjectOf(folder: string): Promise<Subject> {
  const load = async (glob: string): Promise<Record<string, unknown>> => {
    const [path] = globSync(join(folder, glob));
    return path ? ((await import(path)) as Record<string, unknown>) : {};
  };
  const shared: Record<string, unknown> = {};
  for (const glob of [
    'common/catalog/prepare-plugins.ts',
    ...['config-error', 'decode', 'load-config', 'plugins'].map(
      (name) => `common/config/${name}.ts`,
    ),
    ...['load-config', 'mesh', 'running-server'].map((name) => `testkit/**/${name}.ts`),
  ])
    Object.assign(shared, await load(glob));
  const programOf = async (program: string, loader: string) => {
    const schema = (await load(`${program}/config-schema.ts`))[`${program}FileSchema`];
    return {
      ...(await load(`${program}/catalog/built-ins.ts`)),
      schema: typeof schema === 'function' ? (schema as () => unknown)() : schema,
      load: shared[loader],
    };
  };
  return {
    ConfigReport: shared['FaultReport'],
    ...shared,
    agent: await programOf('agent', 'loadAgentConfig'),
    server: await programOf('server', 'loadServerConfig'),
    chartFolder: join(folder, 'manifests/chart'),
  } as Subject;
}
