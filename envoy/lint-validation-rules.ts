import type { Rule } from './lint-rule.ts';
import { hasFederatedCallers } from './lint-injected-sidecar.ts';
import { isLoose } from './lint-loose-matcher.ts';
import {
  sanMatchers,
  sniSettings,
  sourceOf,
  untrustedSettings,
  usesSpiffeValidator,
  validationSettings,
  type EnvoyConfig,
  type TlsContext,
} from './lint-model.ts';

/** Rules about which peers an Envoy accepts. */
export const validationRules: readonly Rule[] = [
  {
    rule: 'validation-missing',
    risk: 'the peer is not verified at all: anybody can connect, or answer; with SAN matchers but no CA, Envoy refuses the context',
    fix: 'add a combined_validation_context with SAN matchers and the bundle over SDS',
    find: (config) =>
      config.contexts
        .filter((one) => one.bundles.length === 0 && !hasTrustAnchor(one))
        .map((one) => one.common),
  },
  {
    rule: 'combined-validation-missing',
    risk: 'an empty secret, or a certificate under the name of the bundle, switches verification off',
    fix: 'move validation_context_sds_secret_config into a combined_validation_context whose default_validation_context has SAN matchers',
    find: (config) =>
      config.contexts
        .filter((one) => one.validations.length === 0)
        .flatMap((one) => one.common.get('validation_context_sds_secret_config') ?? []),
  },
  {
    rule: 'san-matcher-missing',
    risk: 'every workload of every trusted domain is accepted, not only the peers that are meant',
    fix: 'add match_typed_subject_alt_names with san_type URI and the SPIFFE IDs of the peers to default_validation_context',
    find: (config) =>
      config.contexts
        .filter((one) => sanMatchers(one).length === 0 && !isPinned(one))
        .flatMap(
          (one) => one.validations[0] ?? one.common.get('combined_validation_context') ?? [],
        ),
  },
  {
    rule: 'san-matcher-not-uri',
    risk: 'the SPIFFE validator ignores matchers of other kinds: without one for URIs every identity of a trusted domain passes',
    fix: 'set san_type to URI and match the SPIFFE ID',
    find: (config) =>
      config.contexts.flatMap((one) =>
        sanMatchers(one)
          .filter((matcher) => matcher.sanType !== 'URI')
          .map((matcher) => matcher.node),
      ),
  },
  {
    rule: 'san-matcher-loose',
    risk: 'the matcher also accepts SPIFFE IDs that nobody meant, possibly of other trust domains',
    fix: 'match the exact SPIFFE ID, or a prefix that ends with a slash: spiffe://example.org/shop/',
    find: (config) =>
      config.contexts
        .filter((context) => !leavesCallersToPolicies(config, context))
        .flatMap((context) => sanMatchers(context).filter(isLoose))
        .map((matcher) => matcher.node),
  },
  {
    rule: 'untrusted-accepted',
    risk: 'with a plain trusted_ca bundle, a certificate that fails verification is accepted, even a self-signed one',
    fix: 'remove trust_chain_verification',
    find: (config) =>
      config.contexts.filter((one) => !usesSpiffeValidator(one)).flatMap(untrustedSettings),
  },
  {
    rule: 'expired-accepted',
    risk: 'an X509-SVID stays usable after it expires, so a stolen or withdrawn identity never ends',
    fix: 'remove allow_expired_certificate',
    find: (config) =>
      config.contexts
        .flatMap((one) => validationSettings(one, 'allow_expired_certificate'))
        .filter((node) => node.text() === 'true'),
  },
  {
    rule: 'san-matcher-overridden',
    risk: 'a host name can take the place of the SAN matchers: any identity with that DNS name is accepted',
    fix: 'remove auto_sni_san_validation',
    find: (config) =>
      config.contexts.filter((one) => !usesSpiffeValidator(one)).flatMap(sniSettings),
  },
  {
    rule: 'rootca-beside-spiffe-validator',
    risk: 'the static SPIFFE validator and the bundle from SDS are merged: its trust domains stay trusted beside those of the agent, or Envoy refuses the bundle as given twice',
    fix: 'remove custom_validator_config from default_validation_context; the agent sends the validator with the bundle',
    find: (config) =>
      config.contexts
        .filter((one) => one.bundles.length > 0)
        .flatMap(
          (one) =>
            one.common.at(
              'combined_validation_context',
              'default_validation_context',
              'custom_validator_config',
            ) ?? [],
        ),
  },
  {
    rule: 'client-certificate-optional',
    risk: 'clients without any certificate are let in: with a plain trusted_ca bundle, and with the SPIFFE validator in releases of Envoy that honour this field',
    fix: 'set require_client_certificate: true beside common_tls_context',
    find: (config) =>
      config.contexts
        .filter((one) => one.direction === 'downstream')
        .filter((one) => one.node.get('require_client_certificate')?.text() !== 'true')
        .map((one) => one.node.get('require_client_certificate') ?? one.common),
  },
];

/** Returns true if a listener only verifies federated callers, whom the mesh then authorizes. */
function leavesCallersToPolicies(config: EnvoyConfig, context: TlsContext): boolean {
  return (
    config.isInjected &&
    hasFederatedCallers(config.bootstrap) &&
    context.direction === 'downstream' &&
    usesSpiffeValidator(context)
  );
}

/** Returns true if a validation context has something to verify a certificate against. */
function hasTrustAnchor(context: TlsContext): boolean {
  const fields = ['trusted_ca', 'custom_validator_config'];
  return isPinned(context) || fields.some((field) => validationSettings(context, field).length > 0);
}

/** Returns true if only listed certificates pass. The SPIFFE validator, which the agent sends, ignores such a list. */
function isPinned(context: TlsContext): boolean {
  const has = (field: string) => validationSettings(context, field).length > 0;
  if (context.bundles.some(sourceOf) || has('custom_validator_config')) return false;
  return has('verify_certificate_hash') || has('verify_certificate_spki');
}
