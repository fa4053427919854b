/**
 * Adds a standalone Envoy, which has no redirect rules, to the mesh. Its inbound listeners keep the addresses and
 * peers of `envoy/bootstrap.ts`, and hand each connection to the grants listener as an injected sidecar does. That listener
 * enforces the policies and reports the connections. Nothing reaches the application before the agent has served it.
 */
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import {
  parseBootstrapOptions,
  type BootstrapInput,
  type BootstrapOptions,
  type InboundOptions,
} from '../../envoy/bootstrap-options.ts';
import { bootstrapYaml, buildBootstrap, inboundParts, type Parts } from '../../envoy/bootstrap.ts';
import { applicationCluster } from '../../envoy/clusters.ts';
import { lifetimeOf, peerIdForwarding } from '../../envoy/filters.ts';
import { internalListeners, limits } from '../../envoy/http-options.ts';
import { durationOf, type Extension } from '../../envoy/messages.ts';
import { downstreamTls } from '../../envoy/tls-contexts.ts';
import type { Bootstrap, FilterChain } from '../../proto/gen/envoy-config.js';
import { federatedCaller, stateForGrants, stateKeys } from './call-state.ts';
import { internalCluster } from './clusters.ts';
import { httpManager } from './http-filters.ts';
import { afterHandshake } from './inbound-chains.ts';
import { failures } from './inbound-listener.ts';
import { accessLog, fromAgent, setState, stateValue, tcpProxy } from './parts.ts';
import { sidecar } from './sidecar.ts';

/** Renders the bootstrap (YAML) of `envoy bootstrap -mesh`. Throws CONFIG_INVALID, which names the invalid fields. */
export function renderMeshBootstrap(input: BootstrapInput): string {
  const options = parseBootstrapOptions(input);
  const problems = meshProblems(options);
  if (problems.length > 0)
    throw new SpiffeError('CONFIG_INVALID', `envoy bootstrap options: ${problems.join('; ')}`);
  const { static_resources: resources, ...rest } = buildBootstrap(options, meshInboundParts);
  const metadata = {
    httpPorts: httpPortsOf(options).join(),
    // Any bundle name may stand for a foreign bundle, because the agent's SDS names for bundles are configurable.
    callers: 'federated',
    // Only the SPIFFE validator ties a certificate's first URI to the trust domain of its CA.
    disable_spiffe_cert_validation: false,
  };
  const bootstrap: Bootstrap = {
    ...rest,
    node: { ...rest.node, cluster: sidecar.kinds.current, metadata },
    bootstrap_extensions: [internalListeners],
    dynamic_resources: {
      lds_config: fromAgent('DELTA_GRPC', durationOf(options.initial_fetch_timeout_ms)),
    },
    static_resources: {
      ...resources,
      clusters: [...resources.clusters, internalCluster(sidecar.grants)],
    },
  };
  return header + bootstrapYaml(bootstrap);
}

/** A bootstrap cannot set the drain time. */
const header = `# Run Envoy 1.40 or later with --drain-time-s 1, and without --service-cluster.
# With the default drain time, a connection that a new policy denies stays open for 10 minutes.
`;

function meshInboundParts(options: BootstrapOptions, inbound: InboundOptions): Parts {
  const { listener } = inboundParts(options, inbound);
  const cluster = applicationCluster(inbound, listener.name);
  const state = [stateValue(stateKeys.caller, federatedCaller()), ...stateForGrants(cluster.name)];
  const chain: FilterChain = {
    name: 'mesh',
    // Reports state this version for every mTLS connection.
    transport_socket: downstreamTls(options, inbound.allow, 'TLSv1_3'),
    filters: [
      setState(state, 'on_downstream_tls_handshake'),
      proxyToGrants(options, inbound, listener.name),
    ],
  };
  return {
    listener: {
      ...listener,
      filter_chains: [chain],
      access_log: [accessLog(sidecar.logs.failed, failures)],
    },
    // The access log shows the cluster by this name. It tells the agent that the application does not see the client's address.
    clusters: [{ ...cluster, ...limits, alt_stat_name: sidecar.clusters.application }],
  };
}

function proxyToGrants(
  options: BootstrapOptions,
  inbound: InboundOptions,
  name: string,
): Extension {
  const lifetime = lifetimeOf(inbound);
  if (inbound.protocol === 'tcp')
    return tcpProxy(sidecar.grants, name, {
      ...afterHandshake,
      max_downstream_connection_duration: lifetime,
    });
  return httpManager({
    fetchTimeout: durationOf(options.initial_fetch_timeout_ms),
    waitsForPolicy: true,
    fields: { stat_prefix: name, ...peerIdForwarding },
    protocolOptions: { max_connection_duration: lifetime },
  });
}

function httpPortsOf({ inbound }: BootstrapOptions): number[] {
  return inbound.filter(({ protocol }) => protocol === 'http').map(({ port }) => port);
}

function meshProblems(options: BootstrapOptions): string[] {
  const { agent, application } = sidecar.clusters;
  const problems: string[] = [];
  if (options.inbound.length === 0)
    problems.push(
      'mesh: needs an inbound listener, because the called Envoy reports calls and enforces policies (leave it out for an Envoy that only calls)',
    );
  if (httpPortsOf(options).length > sidecar.maxHttpPorts)
    problems.push(
      `inbound: at most ${sidecar.maxHttpPorts} listeners may have protocol "http" in the mesh (use "tcp" for the others)`,
    );
  if (!['sigil', sidecar.kinds.current].includes(options.node_cluster))
    problems.push(
      `node_cluster: cannot be chosen in the mesh, because the agent expects "${sidecar.kinds.current}"`,
    );
  if (options.sds_cluster !== agent)
    problems.push(
      `sds_cluster: must be "${agent}" in the mesh, because the listener that the agent serves reports to that cluster`,
    );
  for (const kind of ['inbound', 'upstreams'] as const) {
    options[kind].forEach(({ name }, index) => {
      if (name === sidecar.grants || name === application || name === agent)
        problems.push(`${kind}[${index}].name: "${name}" is reserved in the mesh`);
    });
  }
  return problems;
}
