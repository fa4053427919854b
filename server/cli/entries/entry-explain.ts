import { systemClock } from '../../../common/clock/clock.ts';
import { defineCommand, exitCodes, type CliIo } from '../../../common/cli/command.ts';
import { listFlag, stringFlag, type FlagValues } from '../../../common/cli/flags.ts';
import { formatGoTime } from '../../../common/cli/go-time.ts';
import { printMessage } from '../../../common/cli/output.ts';
import type { RpcClient } from '../../../common/cli/rpc-client.ts';
import { spiffeIdText, spiffeIdToMessage } from '../../../common/cli/spiffe-id-message.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { bundleService } from '../../../common/rpc/services/bundle.ts';
import { registrarService, verdictLines } from '../../../common/rpc/services/server-registrar.ts';
import { parseSelector, selectorText, type Selector } from '../../../common/spiffe/selector.ts';
import { findSelectorWarning } from '../../entries/selector-warnings.ts';
import { adminFlags, withServer } from '../shared/admin-connection.ts';
import type { AgentMessage } from '../agents/agent-text.ts';
import { missingSelectors, routesOf, type ServerSnapshot } from './entry-routes.ts';
import type { EntryMessage } from './entry-text.ts';
import {
  listAllAgents,
  listAllEntries,
  listAllOrigins,
  listAllBlocks,
} from '../shared/list-all.ts';
import { clusterFlag } from '../registration/registration-commands.ts';
import { findTtlWarnings } from './ttl-warnings.ts';

const flags = {
  ...adminFlags,
  entryID: stringFlag('The ID of the entry to explain'),
  spiffeID: stringFlag('Explain every entry with this SPIFFE ID'),
  pod: stringFlag('Explain what registration by Kubernetes gives this pod, as NAMESPACE/NAME'),
  cluster: clusterFlag,
  agentID: stringFlag("The agent of the workload's node"),
  selector: listFlag('A selector, type:value, that the workload has (optional); repeatable'),
};

/** Sigil only: explains which agents serve an entry, or why none does. */
export const entryExplain = defineCommand({
  path: ['entry', 'explain'],
  summary: 'Explains which agents serve an entry, and why a workload gets it or not',
  flags,
  run: async (values, io) => {
    if (values.pod !== '') return explainPod(values, io);
    const query = queryOf(values);
    const now = (io.clock ?? systemClock).now();
    const explanations = await withServer(values, io, (client) => explain(client, query, now));
    if (explanations.length === 0)
      throw new SpiffeError('NOT_FOUND', 'no such entry is registered');
    const text =
      values.output === 'json'
        ? `${JSON.stringify({ entries: explanations })}\n`
        : explanations.map(explanationText).join('\n');
    io.stdout.write(text);
    return exitCodes.ok;
  },
});

async function explainPod(values: FlagValues<typeof flags>, io: CliIo) {
  const { cluster, pod, entryID, spiffeID, agentID, selector } = values;
  if ([entryID, spiffeID, agentID, selector].some(({ length }) => length > 0)) {
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      '-pod cannot be combined with -entryID, -spiffeID, -agentID or -selector',
    );
  }
  const answer = await withServer(values, io, (client) =>
    client.call(registrarService.ExplainPod, { cluster, pod }),
  );
  printMessage(
    io,
    values.output,
    answer,
    () => `${[`Pod ${pod}`, ...verdictLines(answer)].join('\n  ')}\n`,
  );
  return exitCodes.ok;
}

interface ExplainQuery {
  readonly entryId: string;
  readonly spiffeId: string;
  readonly agentId: string;
  readonly selectors: readonly Selector[] | undefined;
}

interface Explanation {
  readonly entry_id: string;
  readonly spiffe_id: string;
  /** Present only for an entry that the registrar created. */
  readonly origin?: { readonly cluster: string; readonly source: string };
  readonly selectors: readonly string[];
  readonly agents: readonly { readonly agent_id: string; readonly via: readonly string[] }[];
  /** Every reason why it is not served; empty if it is served. */
  readonly obstacles: readonly string[];
  /** Why its SVIDs expire sooner than its TTLs request; absent if they do not. */
  readonly warnings?: readonly string[];
}

function queryOf(values: FlagValues<typeof flags>): ExplainQuery {
  if ((values.entryID === '') === (values.spiffeID === '')) {
    throw new SpiffeError('INVALID_ARGUMENT', 'one of -entryID and -spiffeID is required');
  }
  const idOf = (text: string) => (text === '' ? '' : spiffeIdText(spiffeIdToMessage(text)));
  return {
    entryId: values.entryID,
    spiffeId: idOf(values.spiffeID),
    agentId: idOf(values.agentID),
    selectors: values.selector.length === 0 ? undefined : values.selector.map(parseSelector),
  };
}

async function explain(
  client: RpcClient,
  query: ExplainQuery,
  now: number,
): Promise<Explanation[]> {
  const entries = await listAllEntries(client, {});
  const agents = await listAllAgents(client, {});
  const origins = await listAllOrigins(client);
  const bundle = await client.call(bundleService.GetBundle, { output_mask: {} });
  const serverId = `spiffe://${bundle.trust_domain}/spire/server`;
  const desired = entries.filter(
    ({ id, spiffe_id }) => id === query.entryId || spiffeIdText(spiffe_id) === query.spiffeId,
  );
  const blocked = await listAllBlocks(client);
  if (desired.length === 0 && blocked.includes(query.spiffeId))
    throw new SpiffeError(
      'NOT_FOUND',
      `no such entry is registered, and ${blockObstacle(query.spiffeId)}`,
    );
  const explanations: Explanation[] = [];
  for (const entry of desired) {
    const answer = explainEntry(entry, { serverId, entries, agents, origins, blocked }, query, now);
    const warnings = await findTtlWarnings(client, [entry], now);
    explanations.push(warnings.length === 0 ? answer : { ...answer, warnings });
  }
  return explanations;
}

function explainEntry(
  entry: EntryMessage,
  snapshot: ServerSnapshot & { readonly blocked: readonly string[] },
  query: ExplainQuery,
  now: number,
): Explanation {
  const isAlias = spiffeIdText(entry.parent_id) === snapshot.serverId;
  const { agents, deadEnds } = isAlias ? aliasRoutes(entry, snapshot) : routesOf(entry, snapshot);
  const origin = snapshot.origins.get(entry.id);
  return {
    entry_id: entry.id,
    ...(origin && { origin: { cluster: origin.owner, source: origin.source } }),
    spiffe_id: spiffeIdText(entry.spiffe_id),
    selectors: entry.selectors.map(selectorText),
    agents: agents.map(({ agent, via }) => ({ agent_id: spiffeIdText(agent.id), via })),
    obstacles: [
      ...(isAlias
        ? [
            'it is a node alias: it names nodes, and no workload gets it; entries below it are served',
          ]
        : []),
      ...snapshot.blocked.filter((id) => id === spiffeIdText(entry.spiffe_id)).map(blockObstacle),
      ...deadEnds,
      ...agents.flatMap(({ agent }) => agentObstacles(agent, now)),
      ...queryObstacles(entry, agents, query),
      ...entryObstacles(entry, now),
    ],
  };
}

function blockObstacle(id: string): string {
  return `${id} is blocked, so the server signs nothing for it; "mesh unblock" lifts that`;
}

function aliasRoutes(alias: EntryMessage, { agents }: ServerSnapshot): ReturnType<typeof routesOf> {
  const matching = agents.filter(
    (agent) => missingSelectors(alias.selectors, agent.selectors).length === 0,
  );
  const none = matching.length === 0 ? ['no attested agent has all of its selectors'] : [];
  return { agents: matching.map((agent) => ({ agent, via: [] })), deadEnds: none };
}

function agentObstacles(agent: AgentMessage, now: number): string[] {
  const id = spiffeIdText(agent.id);
  if (agent.banned) return [`agent ${id} is banned`];
  const expiresMs = agent.x509svid_expires_at * 1000;
  return expiresMs < now
    ? [`the X509-SVID of agent ${id} expired at ${formatGoTime(expiresMs)}: it must attest again`]
    : [];
}

function queryObstacles(
  entry: EntryMessage,
  agents: readonly { readonly agent: AgentMessage }[],
  { agentId, selectors }: ExplainQuery,
): string[] {
  const serves = agents.some(({ agent }) => spiffeIdText(agent.id) === agentId);
  const missing = selectors === undefined ? [] : missingSelectors(entry.selectors, selectors);
  return [
    ...(agentId !== '' && !serves ? [`agent ${agentId} may not serve it`] : []),
    ...missing.map((text) => `the workload does not have selector ${text}`),
  ];
}

function entryObstacles(entry: EntryMessage, now: number): string[] {
  const expiresMs = entry.expires_at * 1000;
  return [
    ...entry.selectors.map(findSelectorWarning).filter((warning) => warning !== undefined),
    ...(entry.expires_at !== 0 && expiresMs < now
      ? [`the entry expired at ${formatGoTime(expiresMs)} and is about to be deleted`]
      : []),
    ...(entry.store_svid
      ? ['store_svid is set: its SVID goes to an SVIDStore plugin, not to workloads']
      : []),
  ];
}

function explanationText(answer: Explanation): string {
  const via = (ids: readonly string[]) => (ids.length === 0 ? '' : ` through ${ids.join(', ')}`);
  const lines = [
    `Entry ${answer.entry_id}, ${answer.spiffe_id}`,
    ...(answer.origin
      ? [`  registered for ${answer.origin.source} of cluster ${answer.origin.cluster}`]
      : []),
    `  for workloads with all of: ${answer.selectors.join(' ')}`,
    ...answer.agents.map((one) => `  may be served by ${one.agent_id}${via(one.via)}`),
    ...(answer.agents.length === 0 ? ['  is served by no agent'] : []),
    ...[...answer.obstacles, ...(answer.warnings ?? [])].map((text) => `  but ${text}`),
  ];
  return `${lines.join('\n')}\n`;
}
