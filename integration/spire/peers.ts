// The suites in this folder run Sigil against the real SPIRE. Each program must work with the other
// project's counterpart, and where a test compares the two, SPIRE's behaviour is the reference.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunningAgent } from '../harness/agent.ts';
import { fromFolder, sigilPrograms, runCli, type Programs } from '../harness/programs.ts';
import type { RunningServer } from '../harness/server.ts';
import { projectRoot } from '../harness/workspace.ts';

/** The SPIRE version under test. Set SIGIL_SPIRE for an older one. */
const spireVersion = process.env['SIGIL_SPIRE'] ?? 'v1.15.3';

/** The real SPIRE programs, built first if necessary. */
export const spire: Programs = fromFolder(
  execFileSync('bash', [join(projectRoot, 'scripts/setup-spire.sh'), spireVersion], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim(),
  'spire',
);

export const ours = sigilPrograms;

/** The mixed pairings of Sigil and SPIRE that must work. */
export const pairings: readonly { readonly name: string; readonly programs: Programs }[] = [
  {
    name: 'our agent with a real spire-server',
    programs: { server: spire.server, agent: ours.agent },
  },
  {
    name: 'a real spire-agent with our server',
    programs: { server: ours.server, agent: spire.agent },
  },
];

/** For the `api` commands, whose default of 5 s can run out on a busy machine. */
export const longTimeout = ['-timeout', '28s'];

interface FetchedX509 {
  readonly svids: readonly Readonly<Record<'spiffe_id' | 'x509_svid' | 'bundle', string>>[];
  readonly federated_bundles: Readonly<Record<string, string>>;
}

/**
 * Runs `api fetch x509` with `program`, by default the agent's own. Returns undefined if the agent
 * answers that the caller has no identity. Any other failure, such as a timeout, says nothing about
 * the caller's identities and is thrown.
 */
export async function fetchX509(
  agent: RunningAgent,
  program?: readonly string[],
): Promise<FetchedX509 | undefined> {
  const words = ['api', 'fetch', 'x509', '-output', 'json', ...longTimeout];
  const { code, stdout, stderr } = await (program === undefined
    ? agent.cli(...words)
    : runCli([...program, ...words, '-socketPath', agent.socketPath]));
  if (code === 0) return JSON.parse(stdout) as FetchedX509;
  if (/PermissionDenied.*no identity issued/.test(stderr)) return undefined;
  throw new Error(`api fetch x509 ended with ${code}:\n${stdout}${stderr}`);
}

/** The SPIFFE IDs that `fetchX509` gets, sorted; empty when none. */
export async function fetchIds(
  agent: RunningAgent,
  program?: readonly string[],
): Promise<readonly string[]> {
  const fetched = await fetchX509(agent, program);
  return fetched?.svids.map((svid) => svid.spiffe_id).sort() ?? [];
}

/** The chain of the first X509-SVID that `fetchX509` gets. */
export async function fetchChain(
  agent: RunningAgent,
  program?: readonly string[],
): Promise<string | undefined> {
  return (await fetchX509(agent, program))?.svids[0]?.x509_svid;
}

/** The `unix:uid` selector of this process, which the tests' entries use. */
export const ownSelector = `unix:uid:${process.getuid?.() ?? 0}`;

/** Creates many entries in one call of the command line; none of them matches a caller. */
export async function createBystanders(
  server: RunningServer,
  parentId: string,
  path: string,
  count: number,
): Promise<void> {
  const entries = Array.from({ length: count }, (_, at) => ({
    entry_id: `bystander-${String(at).padStart(5, '0')}`,
    spiffe_id: `spiffe://${server.trustDomain}/bystander/${at}`,
    parent_id: parentId,
    selectors: [{ type: 'unix', value: 'uid:4294967000' }],
  }));
  writeFileSync(path, JSON.stringify({ entries }));
  await server.json('entry', 'create', '-data', path);
}
