import type { RpcClient } from '../../../common/cli/rpc-client.ts';
import { hasCode } from '../../../common/errors/spiffe-error.ts';
import type { Init } from '../../../common/rpc/contract.ts';
import { agentService } from '../../../common/rpc/services/agent.ts';
import { entryService } from '../../../common/rpc/services/entry.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { registrarService } from '../../../common/rpc/services/server-registrar.ts';
import type { EntryOrigin } from '../../../common/spiffe/registration-entry.ts';
import type { spire } from '../../../proto/gen/spire-api.js';

type EntryFilter = Init<spire.api.server.entry.v1.ListEntriesRequest.Filter>;
type AgentFilter = Init<spire.api.server.agent.v1.ListAgentsRequest.Filter>;

/** Lists all entries that match the filter, following every page. */
export async function listAllEntries(
  client: RpcClient,
  filter: EntryFilter,
): Promise<spire.api.types.Entry[]> {
  const entries: spire.api.types.Entry[] = [];
  let token = '';
  do {
    const request = { filter, page_size: entryPageSize, page_token: token };
    const page = await client.call(entryService.ListEntries, request, 'error fetching entries');
    entries.push(...page.entries);
    token = page.next_page_token;
  } while (token !== '');
  return entries;
}

/** Lists all agents that match the filter, following every page. */
export async function listAllAgents(
  client: RpcClient,
  filter: AgentFilter,
): Promise<spire.api.types.Agent[]> {
  const agents: spire.api.types.Agent[] = [];
  let token = '';
  do {
    const request = { filter, page_size: agentPageSize, page_token: token };
    const page = await client.call(agentService.ListAgents, request);
    agents.push(...page.agents);
    token = page.next_page_token;
  } while (token !== '');
  return agents;
}

/** The origins of the registrar's entries, by entry ID. */
export type Origins = ReadonlyMap<string, EntryOrigin>;

/**
 * Lists the origins. Returns none for a SPIRE server, or a Sigil server that predates the
 * registrar.
 */
export async function listAllOrigins(client: RpcClient): Promise<Origins> {
  const origins = new Map<string, EntryOrigin>();
  try {
    for await (const page of client.stream(registrarService.ListOrigins, {})) {
      for (const { entry_id: id, cluster: owner, source, placed, nodes } of page.origins) {
        origins.set(id, { owner, source, ...(placed && { nodes }) });
      }
    }
  } catch (error) {
    if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
  }
  return origins;
}

/** Lists the blocked SPIFFE IDs. Returns none for a server that cannot list them. */
export async function listAllBlocks(client: RpcClient): Promise<readonly string[]> {
  try {
    return (await client.call(meshService.ListBlocks, {})).spiffe_ids;
  } catch (error) {
    if (hasCode(error, 'UNIMPLEMENTED')) return [];
    throw error;
  }
}

/** Both page sizes stay well under the 4 MiB message limit. */
const entryPageSize = 500;
const agentPageSize = 1000;
