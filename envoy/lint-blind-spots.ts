import type { ConfigReader } from './config-resources.ts';
import { validationSettings, type TlsContext } from './lint-model.ts';

/** Warns of the ways around a checked context that no rule can judge. */
export function warnOfBlindSpots(context: TlsContext, warn: ConfigReader['warn']): void {
  const { common, owner } = context;
  const extensions = [
    ...(common.get('custom_handshaker')?.items() ?? []),
    ...validationSettings(context, 'custom_validator_config'),
    ...(owner.get('fcds_config')?.items() ?? []),
  ];
  for (const node of extensions)
    warn(node, 'the peers that this extension accepts were not checked');
  for (const node of validationSettings(context, 'trusted_ca')) {
    warn(node, 'these CAs were not checked, because they do not come from the agent');
  }
  const alternatives = [
    'filter_chains',
    'default_filter_chain',
    'transport_socket_matches',
  ].flatMap((field) => owner.get(field)?.items() ?? []);
  for (const node of alternatives) {
    const socket = node.get('transport_socket');
    if (
      socket === undefined ||
      socket.at('typed_config', '@type')?.text()?.endsWith('.RawBuffer')
    ) {
      warn(node, 'connections that match here use no TLS, so their peers are not verified');
    }
  }
}
