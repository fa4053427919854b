import type { ConfigReader } from './config-resources.ts';
import { mapsBelow, type ConfigNode } from './config-tree.ts';
import { isMeantAsPlaintext } from './lint-injected-sidecar.ts';
import { doubtAbout } from './lint-loose-matcher.ts';
import {
  sanMatchers,
  sniSettings,
  untrustedSettings,
  usesSpiffeValidator,
  validationSettings,
  type EnvoyConfig,
  type TlsContext,
} from './lint-model.ts';

/** Warns of the ways around a checked context that no rule can judge. */
export function warnOfBlindSpots(
  config: EnvoyConfig,
  context: TlsContext,
  warn: ConfigReader['warn'],
): void {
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
  for (const node of alternatives.filter(isPlaintext)) {
    if (config.isInjected && isMeantAsPlaintext(node)) continue;
    warn(node, 'connections that match here use no TLS, so their peers are not verified');
  }
  const matches = owner.get('transport_socket_matches')?.items() ?? [];
  // A transport_socket_matcher selects by name, so an empty match then catches nothing.
  const hasCatchAll =
    owner.get('transport_socket_matcher') === undefined &&
    matches.some((one) => (one.get('match')?.entries() ?? []).length === 0);
  if (matches.length > 0 && !hasCatchAll && isPlaintext(owner)) {
    warn(
      owner,
      'endpoints that fit none of transport_socket_matches use no TLS, so they are not verified',
    );
  }
}

/** Warns of settings that are probably mistakes, but are not known to admit a wrong peer. */
export function warnOfDoubts(context: TlsContext, warn: ConfigReader['warn']): void {
  if (usesSpiffeValidator(context)) {
    for (const node of [...untrustedSettings(context), ...sniSettings(context)]) {
      warn(
        node,
        'the SPIFFE validator ignores this setting, but with plain roots it would admit wrong peers',
      );
    }
  }
  for (const map of context.direction === 'upstream' ? mapsBelow(context.owner) : []) {
    const node = map.get('auto_san_validation');
    if (node?.text() === 'true')
      warn(node, "the peer needs the request's host as a DNS name, besides a matching SPIFFE ID");
  }
  const filters = ['filter_chains', 'default_filter_chain']
    .flatMap((field) => context.owner.get(field)?.items() ?? [])
    .filter((chain) => !isPlaintext(chain))
    .flatMap((chain) => chain.get('filters')?.items() ?? []);
  for (const filter of filters) {
    const node = filter.at('typed_config', 'forward_client_cert_details');
    if (node?.text()?.endsWith('FORWARD_ONLY'))
      warn(node, 'a client can forge x-forwarded-client-cert: use SANITIZE_SET');
  }
  for (const matcher of sanMatchers(context)) {
    const doubt = doubtAbout(matcher);
    if (doubt !== undefined) warn(matcher.node, doubt);
  }
}

function isPlaintext(holder: ConfigNode): boolean {
  const socket = holder.get('transport_socket');
  return (
    socket === undefined ||
    !mapsBelow(socket).some((map) => map.get('common_tls_context') !== undefined)
  );
}
