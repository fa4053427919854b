import { isBundleName, isSvidName } from './bootstrap-options.ts';
import type { ConfigNode } from './config-tree.ts';
import type { Rule } from './lint-rule.ts';
import { sanMatchers, sourceOf, type TlsContext } from './lint-model.ts';

/** Rules about the secret names that an Envoy requests. */
export const nameRules: readonly Rule[] = [
  {
    rule: 'bundle-slot-names-svid',
    risk: 'Envoy takes the certificate where it expects a bundle and then verifies nobody',
    fix: 'name a bundle in validation_context_sds_secret_config: ROOTCA, ALL or the ID of a trust domain',
    find: (config) =>
      config.contexts.flatMap((one) =>
        one.bundles.filter((slot) => sourceOf(slot) !== undefined && !isBundleName(nameOf(slot))),
      ),
  },
  {
    rule: 'certificate-slot-names-bundle',
    risk: 'Envoy refuses the bundle as a certificate, and the context never becomes ready',
    fix: 'name an identity in tls_certificate_sds_secret_configs: default or a SPIFFE ID',
    find: (config) =>
      config.contexts.flatMap((one) =>
        one.certificates.filter(
          (slot) => sourceOf(slot) !== undefined && !isSvidName(nameOf(slot)),
        ),
      ),
  },
  {
    rule: 'federation-needs-all',
    risk: 'the bundle covers one trust domain only: peers of the other domains are refused',
    fix: 'name ALL in validation_context_sds_secret_config',
    find: (config) =>
      config.contexts.filter((one) => trustDomains(one).size > 1).flatMap(narrowBundles),
  },
  {
    rule: 'upstream-secret-blocks-ports',
    risk: 'while this one name is not served, no port of the Envoy opens, not even those that do not need it',
    fix: 'give this secret an initial_fetch_timeout such as 15s; keep 0s for the certificate and the roots of listeners',
    find: (config) => blockingUpstreamSlots(config.contexts),
  },
];

function nameOf(slot: ConfigNode): string {
  return slot.get('name')?.text() ?? '';
}

/**
 * Returns the upstream-only secrets that wait forever. Envoy opens no port until every static
 * cluster has its secrets or has timed out.
 */
function blockingUpstreamSlots(contexts: readonly TlsContext[]): ConfigNode[] {
  const slotsOf = (one: TlsContext) => [...one.certificates, ...one.bundles];
  const uses = (one: TlsContext, name: string) => slotsOf(one).map(nameOf).includes(name);
  const isNeededAnyway = (name: string) =>
    servedWithAnyIdentity.includes(name) ||
    contexts.some((one) => one.direction === 'downstream' && uses(one, name)) ||
    contexts.every((one) => uses(one, name));
  return contexts
    .flatMap(slotsOf)
    .filter((slot) => waitsForEver(slot) && !isNeededAnyway(nameOf(slot)));
}

const servedWithAnyIdentity = ['default', 'ROOTCA', 'ALL'];

function waitsForEver(slot: ConfigNode): boolean {
  return /^0(\.0+)?s$/.test(sourceOf(slot)?.config.get('initial_fetch_timeout')?.text() ?? '');
}

function narrowBundles(context: TlsContext): ConfigNode[] {
  return context.bundles.filter((slot) => nameOf(slot) === 'ROOTCA' || isTrustDomainId(slot));
}

function isTrustDomainId(slot: ConfigNode): boolean {
  return nameOf(slot).startsWith('spiffe://') && isBundleName(nameOf(slot));
}

/** Returns the trust domains of a context's peers and bundle. Its own ID tells that of ROOTCA. */
function trustDomains(context: TlsContext): Set<string> {
  const texts = [
    ...sanMatchers(context)
      .filter((matcher) => matcher.kind === 'exact' || matcher.kind === 'prefix')
      .map((matcher) => matcher.value),
    ...(context.bundles.some(isTrustDomainId) ? context.bundles : context.certificates).map(nameOf),
  ];
  return new Set(texts.flatMap((text) => /^spiffe:\/\/([^/]+)/.exec(text)?.[1] ?? []));
}
