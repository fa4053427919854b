// The sidecar of a pod, a Compose service or a machine has a few settings that would be mistakes in
// another Envoy. This file recognizes them, so that lint can check the rest of such a bootstrap.
import type { ConfigNode } from './config-tree.ts';

/**
 * Returns true for the bootstrap of `mesh/sidecar/sidecar-bootstrap.ts`. Its node is named by
 * flags, and the agent writes its dynamic listeners and clusters.
 */
export function isInjectedSidecar(bootstrap: ConfigNode | undefined): boolean {
  const metadata = bootstrap?.at('node', 'metadata')?.entries() ?? [];
  const keys = new Set(metadata.map(([key]) => key));
  return (
    ['identity', 'trustDomain', 'fetchTimeout'].every((key) => keys.has(key)) &&
    isAgent(bootstrap?.at('dynamic_resources', 'lds_config')) &&
    isAgent(bootstrap?.at('dynamic_resources', 'cds_config'))
  );
}

/** Returns true if a sidecar verifies callers of all federated trust domains for its policies. */
export function hasFederatedCallers(bootstrap: ConfigNode | undefined): boolean {
  return bootstrap?.at('node', 'metadata', 'callers')?.text() === 'federated';
}

/**
 * Returns true for a sidecar's filter chain that is meant to have no TLS: the chain that closes
 * calls to the sidecar's own ports, or a chain for permissive ports.
 */
export function isMeantAsPlaintext(chain: ConfigNode): boolean {
  return /^(loop|plaintext( \d+)?)$/.test(chain.get('name')?.text() ?? '');
}

/** Returns true for a sidecar's cluster for a probe. Like the kubelet, it verifies no server. */
export function isProbeCluster(cluster: ConfigNode): boolean {
  return /^door_\d+$/.test(cluster.get('name')?.text() ?? '');
}

function isAgent(source: ConfigNode | undefined): boolean {
  const [service] = source?.at('api_config_source', 'grpc_services')?.items() ?? [];
  return service?.at('envoy_grpc', 'cluster_name')?.text() === 'sigil_agent';
}
