import { Agent, get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { findingsAbout, type CheckHost, type Finding } from '../../../common/catalog/finding.ts';
import { ownNamespace } from '../../../common/cli/pod-check.ts';
import { withRpcClient, type RpcClient } from '../../../common/cli/rpc-client.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import type { ServerConfig } from '../../config.ts';
import { listAll } from '../../mesh/nodes/list-all.ts';
import { clientFor } from '../../publication/config-map.ts';
import { listAllAgents } from '../shared/list-all.ts';
import { agentFindings } from './agent-findings.ts';
import { healthFindings, type HealthDetails } from './health-findings.ts';
import { checkDivergedCopies } from './state-findings.ts';
import { checkTrust } from './trust-findings.ts';

const { warning, missing } = findingsAbout('The running server');

/** Checks the health of the server in this pod, and whether the agents of its namespace reach it. */
export async function checkRunningServer(
  config: ServerConfig,
  host: CheckHost,
): Promise<Finding[]> {
  // The check may run before the server, but one that runs must answer.
  const unseen = (what: string, fix: string) => (error: unknown) => [
    error instanceof Error && error.name === 'AbortError'
      ? missing(what, 'the server does not answer', "read the server's log")
      : warning(what, `not checked: ${messageOf(error)}`, fix),
  ];
  const health = await readHealth(config).then(
    healthFindings,
    unseen('its health', 'start the server, with health_checks.listener_enabled'),
  );
  // What a broken server knows of agents is outdated.
  if (health.some(({ outcome }) => outcome === 'missing')) return health;
  const agents = await withRpcClient({ socketPath: config.socketPath, peer: 'server' }, (client) =>
    checkAgents(config, client, host),
  ).catch(unseen('its agents', 'start the server, and let it list the pods of its namespace'));
  const copies = config.stateSecret && (await checkDivergedCopies(config.stateSecret, host));
  const trust = await withRpcClient({ socketPath: config.socketPath, peer: 'server' }, (client) =>
    checkTrust(config, client),
  ).catch((error: unknown) => [
    warning('its lifetimes and clocks', `not checked: ${messageOf(error)}`, 'start the server'),
  ]);
  return [...health, ...(copies ?? []), ...agents, ...trust];
}

async function readHealth({ healthChecks }: ServerConfig): Promise<HealthDetails> {
  const {
    listener_enabled: isEnabled,
    bind_address: host,
    bind_port: port,
    ready_path: path,
  } = healthChecks;
  if (!isEnabled) throw new Error('the health listener is off');
  // An agent of its own ignores the proxy of the environment.
  const request = { host, port, path, agent: new Agent(), signal: AbortSignal.timeout(10_000) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(request, resolve).on('error', reject);
  });
  return (await json(response)) as HealthDetails;
}

async function checkAgents(config: ServerConfig, client: RpcClient, host: CheckHost) {
  const path = `/api/v1/namespaces/${ownNamespace()}/pods`;
  const selector = { labelSelector: 'app.kubernetes.io/name=sigil-agent' };
  const pods = await Array.fromAsync(listAll(clientFor('', host), path, selector, host.signal));
  if (pods.length === 0)
    return [
      warning(
        'its agents',
        'not checked: this namespace has no pod of sigil-agent',
        'look at the events of its DaemonSet',
      ),
    ];
  const agents = await listAllAgents(client, {});
  const valuesOf = (some: typeof agents, prefix: string) =>
    new Set(
      some
        .flatMap(({ selectors }) => selectors)
        .flatMap(({ value }) => (value.startsWith(prefix) ? value.slice(prefix.length) : [])),
    );
  const uids = new Set(pods.map(({ metadata }) => `agent_pod_uid:${metadata.uid}`));
  const own = agents.filter(({ selectors }) => selectors.some(({ value }) => uids.has(value)));
  const [cluster] = valuesOf(own, 'cluster:');
  const hasMesh = config.registration.some(({ name, mesh }) => name === cluster && mesh);
  let mesh;
  try {
    if (hasMesh) mesh = await client.call(meshService.CheckCluster, { cluster: cluster ?? '' });
  } catch (error) {
    const fix =
      'grant the missing rights, or wait for the API server; until then sidecars get no updates';
    return [missing('a current view of the cluster', messageOf(error), fix)];
  }
  const nowMs = host.clock.now();
  const valid = agents.filter((one) => one.x509svid_expires_at * 1000 > nowMs);
  const known = {
    attested: valuesOf(valid, 'agent_node_name:'),
    banned: valuesOf(
      agents.filter((one) => one.banned),
      'agent_node_name:',
    ),
    connected: mesh && new Set(mesh.connected_nodes),
  };
  // Only k8s_psat ties an agent to a node.
  if (
    own.length === 0 &&
    valid.some((one) => !/^(k8s_psat|join_token)$/.test(one.attestation_type))
  )
    return [
      warning(
        'its agents',
        'not checked: none uses k8s_psat',
        'run "sigil-agent k8s check" on each node',
      ),
    ];
  return [
    ...(mesh?.findings ?? []).map(({ subject, message, fix }) =>
      warning('dependencies outside the mesh', `${subject} ${message}`, fix),
    ),
    ...agentFindings(pods, known, nowMs),
  ];
}
