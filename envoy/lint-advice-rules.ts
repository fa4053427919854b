import type { ConfigNode } from './config-tree.ts';
import type { TlsContext } from './lint-model.ts';
import type { Rule } from './lint-rule.ts';

/**
 * Rules that cause only a warning, once for each file. An Envoy that breaks them can work, and
 * admits only the peers that it is meant to.
 */
export const adviceRules: readonly Rule[] = [
  {
    rule: 'session-resumption',
    risk: 'a resumed session is not verified again, so a peer can connect after its X509-SVID has expired',
    fix: 'set disable_stateless_session_resumption and disable_stateful_session_resumption to true in listeners, and max_session_keys to 0 in clusters',
    find: (config) => config.contexts.filter(resumesSessions).map((context) => context.node),
  },
  {
    rule: 'node-identity-missing',
    risk: 'Envoy needs a node ID and a node cluster to use SDS',
    fix: 'set node.id and node.cluster in the bootstrap, unless you pass --service-node and --service-cluster',
    find: (config) => {
      if (config.sources.length === 0 || config.bootstrap === undefined) return [];
      if (config.isInjected) return [];
      const node = config.bootstrap.get('node');
      const isComplete = ['id', 'cluster'].every((key) => (node?.get(key)?.text() ?? '') !== '');
      return isComplete ? [] : [node ?? config.bootstrap];
    },
  },
  {
    rule: 'node-in-every-message',
    risk: 'each acknowledgement carries the whole Node, about 60 kB, instead of 90 bytes',
    fix: 'set set_node_on_first_message_only: true in api_config_source',
    find: (config) =>
      config.sources
        .map(({ api }) => api)
        .filter((api) => !isTrue(api.get('set_node_on_first_message_only'))),
  },
  {
    rule: 'google-grpc',
    risk: 'the second gRPC client of Envoy is missing from many builds, and its socket was not checked',
    fix: 'use envoy_grpc with the name of a cluster whose endpoint is the socket of the agent',
    find: (config) =>
      config.sources
        .flatMap(({ api }) => api.get('grpc_services')?.items() ?? [])
        .flatMap((service) => service.get('google_grpc') ?? []),
  },
];

function resumesSessions({ direction, node, common }: TlsContext): boolean {
  if (direction === 'upstream') return Number(node.get('max_session_keys')?.text() ?? 1) !== 0;
  // TLS 1.3 resumes only by tickets, which are the stateless kind.
  const needsTls13 = common.at('tls_params', 'tls_minimum_protocol_version')?.text() === 'TLSv1_3';
  const resumesById = !needsTls13 && !isTrue(node.get('disable_stateful_session_resumption'));
  return resumesById || !isTrue(node.get('disable_stateless_session_resumption'));
}

function isTrue(node: ConfigNode | undefined): boolean {
  return node?.text() === 'true';
}
