/**
 * Lets a sidecar use its pod's rules for two things that Envoy cannot do. A signal is the SYN of a health check, which
 * `mesh/cni/sigil-redirect` recognises by its priority, records and refuses. It needs no capability, and never leaves the pod.
 *
 * - A signal to 127.0.0.1 says that a policy selects the pod. From then on, the rules refuse what the listener `unrestricted`
 *   passes to the application. They outlive the sidecar, so the pod stays closed after a restart without the agent.
 * - A signal to any other address says that a blocked identity may have answered there. While it is repeated, the rules
 *   reset the mTLS connections to that address that were opened before the block.
 */
import { socketAddress } from '../../envoy/messages.ts';
import type {
  Cluster,
  ExtraSourceAddress,
  HealthCheck,
  SocketOption,
} from '../../proto/gen/envoy-config.js';
import { sidecar } from './sidecar.ts';
import { priorityOption } from './socket-options.ts';

export const policySignal = '127.0.0.1';
/**
 * The rules spare the connections with this hop limit, whose cluster already refuses the blocked
 * identity. So a second block at one address does not reset those opened since the first.
 */
export const hopLimitAfterBlock = sidecar.hopLimit - 1;
export const unrestrictedSuffix = `_${sidecar.unrestricted}`;

/** Returns a cluster that sends a signal to each address, at once and then every five seconds. */
export function signalCluster(name: string, addresses: readonly string[]): Cluster {
  const endpoints = addresses.map((address) => ({
    endpoint: { address: socketAddress(address, sidecar.ports.rulesCheck) },
  }));
  const check: HealthCheck = {
    tcp_health_check: {},
    timeout: '1s',
    interval: '5s',
    no_traffic_interval: '5s',
    healthy_threshold: 1,
    unhealthy_threshold: 1,
  };
  return {
    name,
    load_assignment: { cluster_name: name, endpoints: [{ lb_endpoints: endpoints }] },
    health_checks: [check],
    upstream_bind_config: { socket_options: [priorityOf(sidecar.signalPriority)] },
  };
}

/** Returns the copy of a cluster to the application that the listener `unrestricted` uses. */
export function unrestrictedCopyOf(cluster: Cluster): Cluster {
  const { name = '', upstream_bind_config: bind } = cluster;
  const priority = priorityOf(sidecar.unrestrictedPriority);
  return {
    ...cluster,
    name: name + unrestrictedSuffix,
    alt_stat_name: sidecar.clusters.application,
    upstream_bind_config: {
      ...bind,
      socket_options: [...(bind?.socket_options ?? []), priority],
      extra_source_addresses: bind?.extra_source_addresses?.map((source): ExtraSourceAddress => ({
        ...source,
        socket_options: { socket_options: [priority] },
      })),
    },
  };
}

function priorityOf(value: number): SocketOption {
  return { ...priorityOption, int_value: value };
}
