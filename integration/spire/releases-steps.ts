// The steps of the tests of earlier releases. They call the APIs from this process, because a
// command line that runs from its sources takes about a second to start.
import assert from 'node:assert/strict';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import type { Init, Method } from '../../common/rpc/contract.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { entryService } from '../../common/rpc/services/entry.ts';
import { workloadService } from '../../common/rpc/services/workload.ts';
import type { TestPostgres } from '../../testkit/database/postgres.ts';
import type { RunningAgent } from '../harness/agent.ts';
import { eventually, hangDeadlineMs, when } from '../harness/poll.ts';
import type { RunningServer, ServerOptions } from '../harness/server.ts';

export const quickReload = 'experimental { cache_reload_interval = "1s" }';

export function postgresOptions(
  database: TestPostgres,
  schema: string,
): Pick<ServerOptions, 'datastore' | 'settings'> {
  return {
    datastore: [
      'database_type = "postgres"',
      `connection_string = "${database.socketString} search_path=${schema}"`,
    ],
    settings: [quickReload],
  };
}

/** Creates an entry for this process on the agent's node. `name` is its ID and the path of its SPIFFE ID. */
export async function entry(
  server: RunningServer,
  agent: RunningAgent,
  name: string,
  ttlSeconds = 0,
): Promise<void> {
  const idOf = (path: string) => ({ trust_domain: server.trustDomain, path });
  const created = {
    id: name,
    spiffe_id: idOf(`/${name}`),
    parent_id: idOf(new URL(agent.nodeId).pathname),
    selectors: [{ type: 'unix', value: `uid:${process.getuid?.() ?? 0}` }],
    x509_svid_ttl: ttlSeconds,
  };
  const { results } = await call(server, entryService.BatchCreateEntry, { entries: [created] });
  assert.equal(results[0]?.status?.code, 0, results[0]?.status?.message);
}

/** Waits until this process gets exactly the identities of these entries, given in sorted order. */
export function served(agent: RunningAgent, ...names: readonly string[]): Promise<true> {
  const ids = names.map((name) => `spiffe://demo.test/${name}`);
  return eventually(
    `the workload gets ${names.join(' ') || 'nothing'}`,
    async () => {
      const fetched = (await fetchSvids(agent)).map((svid) => svid.spiffe_id);
      return when(fetched.sort().join() === ids.join());
    },
    { everyMs: 200 },
  );
}

/** Returns the chain of this process's first X509-SVID. */
export async function svidOf(agent: RunningAgent): Promise<string | undefined> {
  const [svid] = await fetchSvids(agent);
  return svid && Buffer.from(svid.x509_svid).toString('base64');
}

export async function authorities(server: RunningServer): Promise<string[]> {
  const { x509_authorities: roots } = await call(server, bundleService.GetBundle, {});
  return roots.map(({ asn1 }) => Buffer.from(asn1).toString('base64')).sort();
}

/** Returns the serial number of the first agent's X509-SVID. */
export async function serialOf(server: RunningServer): Promise<string | undefined> {
  const { agents } = await call(server, agentService.ListAgents, {});
  return agents[0]?.x509svid_serial_number;
}

function call<Q, R>(server: RunningServer, method: Method<Q, R>, request: Init<Q>): Promise<R> {
  const channel = dialUnix(server.socketPath);
  return channel
    .unary(method, request, { timeoutMs: hangDeadlineMs })
    .finally(() => channel.close());
}

/** Returns no SVIDs if the agent answers that the caller has no identity. Throws for any other failure. */
async function fetchSvids(agent: RunningAgent) {
  const channel = dialUnix(agent.socketPath);
  try {
    const stream = channel.open(workloadService.FetchX509SVID, {
      metadata: { 'workload.spiffe.io': 'true' },
      timeoutMs: hangDeadlineMs,
    });
    await stream.send({});
    stream.end();
    for await (const { svids } of stream.messages) return svids;
    return assert.fail('the stream ended without a response');
  } catch (error) {
    if (hasCode(error, 'PERMISSION_DENIED') && /no identity issued/.test(error.message)) return [];
    throw error;
  } finally {
    channel.close();
  }
}
