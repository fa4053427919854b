import { arch, release } from 'node:os';
import type { Clock } from '../../common/clock/clock.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { StreamRegistry } from '../../sds/registry.ts';
import type { AgentPlugins } from '../catalog/catalog.ts';
import type { ServerClient } from '../client/server-client.ts';
import type { AgentConfig } from '../config.ts';
import type { Manager } from '../manager/manager.ts';
import { Heartbeat } from '../heartbeat/heartbeat.ts';
import type { Incidents } from '../heartbeat/incidents.ts';
import { reportFacts } from '../heartbeat/report-facts.ts';
import { endpointAt, reportSender } from '../heartbeat/send-report.ts';

interface HeartbeatDeps {
  readonly client: ServerClient;
  readonly incidents: Incidents;
  readonly manager: Manager;
  readonly plugins: AgentPlugins;
  readonly streams: StreamRegistry;
  readonly version: string;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Creates the loop that reports the agent's version, SVID expiry times and failures to the server.
 * It authenticates with a node token, which it first requests over the agent's gRPC connection.
 */
export function createHeartbeat(
  {
    requirePqKem,
    server,
    trustDomain,
  }: Pick<AgentConfig, 'requirePqKem' | 'server' | 'trustDomain'>,
  { client, clock, incidents, log, manager, plugins, streams, version }: HeartbeatDeps,
): Heartbeat {
  return new Heartbeat({
    issue: async (signal) => {
      const issued = await client.issueNodeToken(signal);
      return { ...issued, endpoint: endpointAt(issued.endpoint, server.host) };
    },
    send: reportSender({ trustDomain, bundle: () => manager.bundle, clock, requirePqKem }),
    facts: reportFacts({
      version,
      evidence: {
        agent_version: version,
        kernel: release(),
        architecture: arch(),
        node_attestor: plugins.nodeAttestor.type,
        workload_attestors: plugins.workloadAttestors.map(({ name }) => name).join(' '),
      },
      streams,
      incidents,
      used: () => manager.outageFacts().used,
    }),
    clock,
    log: log.child({ subsystem_name: 'heartbeat' }),
  });
}
