import { bootstrapOf, findSecret, resourcesOf, type ConfigReader } from './config-resources.ts';
import { mapsBelow, type ConfigNode } from './config-tree.ts';
import { isInjectedSidecar, isProbeCluster } from './lint-injected-sidecar.ts';

/** A TLS context that gets a secret through a gRPC SDS subscription. */
export interface TlsContext {
  readonly direction: 'downstream' | 'upstream';
  /** The listener or cluster. */
  readonly owner: ConfigNode;
  readonly node: ConfigNode;
  readonly common: ConfigNode;
  /** The SdsSecretConfigs ("slots") for certificates and for bundles. */
  readonly certificates: readonly ConfigNode[];
  readonly bundles: readonly ConfigNode[];
  /** The validation contexts that Envoy merges: the inline one, then that of a static secret or a file. */
  readonly validations: readonly ConfigNode[];
}

/** The input of the lint rules, from a bootstrap or from `/config_dump`. */
export interface EnvoyConfig {
  readonly bootstrap: ConfigNode | undefined;
  /** True for a sidecar that the mesh has added to a pod, a Compose service or a machine. */
  readonly isInjected: boolean;
  readonly clusters: ReadonlyMap<string, ConfigNode>;
  readonly contexts: readonly TlsContext[];
  /** The SDS subscriptions, one for each slot with an `api_config_source`. */
  readonly sources: readonly SdsSource[];
  /** True if it asks the agent for the token of an outside API. */
  readonly usesToken: boolean;
}

interface SdsSource {
  /** The enclosing `sds_config`. */
  readonly config: ConfigNode;
  readonly api: ConfigNode;
}

/** Collects the SDS-related parts of a configuration. */
export function readEnvoyConfig(root: ConfigNode, reader: ConfigReader): EnvoyConfig {
  const bootstrap = bootstrapOf(root);
  const isInjected = isInjectedSidecar(bootstrap);
  // The agent writes such a sidecar's dynamic resources, so lint need not read them.
  const resourceReader = isInjected ? { ...reader, warn: () => undefined } : reader;
  const clusters = resourcesOf(root, 'cluster', resourceReader);
  const listeners = resourcesOf(root, 'listener', resourceReader);
  const upstreams = isInjected ? clusters.filter((cluster) => !isProbeCluster(cluster)) : clusters;
  const contexts = [
    ...upstreams.flatMap((owner) => contextsBelow(root, { owner, direction: 'upstream' }, reader)),
    ...listeners.flatMap((owner) =>
      contextsBelow(root, { owner, direction: 'downstream' }, reader),
    ),
  ];
  const slots = contexts.flatMap((one) => [...one.certificates, ...one.bundles]);
  const fromFiles = [...clusters, ...listeners].filter(({ place }) => place.file !== undefined);
  return {
    bootstrap,
    isInjected,
    clusters: new Map(clusters.map((one) => [one.get('name')?.text() ?? '', one])),
    contexts,
    sources: slots.flatMap((slot) => sourceOf(slot) ?? []),
    usesToken: [root, ...fromFiles].some((document) => mapsBelow(document).some(isTokenSlot)),
  };
}

function isTokenSlot(map: ConfigNode): boolean {
  const name = map.get('name')?.text() ?? '';
  return map.get('sds_config') !== undefined && name.startsWith('token:');
}

/** Returns a slot's gRPC subscription, or undefined if its secret comes from a file or ADS. */
export function sourceOf(slot: ConfigNode): SdsSource | undefined {
  const config = slot.get('sds_config');
  const api = config?.get('api_config_source');
  return config === undefined || api === undefined ? undefined : { config, api };
}

/** Returns the values of a field in a context's validation contexts. */
export function validationSettings(context: TlsContext, field: string): ConfigNode[] {
  return context.validations.flatMap((one) => one.get(field)?.items() ?? []);
}

/** Returns true for the bundle ALL. The agent's configuration can turn any other into plain roots. */
export function usesSpiffeValidator(context: TlsContext): boolean {
  return context.bundles.some(
    (slot) => sourceOf(slot) !== undefined && slot.get('name')?.text() === 'ALL',
  );
}

/** Returns the settings that accept a certificate which fails verification. */
export function untrustedSettings(context: TlsContext): ConfigNode[] {
  return validationSettings(context, 'trust_chain_verification').filter(
    (node) => node.text() !== 'VERIFY_TRUST_CHAIN',
  );
}

/** Returns the setting that puts the SNI in the place of the SAN matchers, if it is on. */
export function sniSettings(context: TlsContext): ConfigNode[] {
  const node = context.node.get('auto_sni_san_validation');
  return node?.text() === 'true' ? [node] : [];
}

/** Returns a context's SAN matchers. Envoy ignores the untyped ones if there are typed ones. */
export function sanMatchers(context: TlsContext): readonly SanMatcher[] {
  const typed = validationSettings(context, 'match_typed_subject_alt_names');
  return typed.length > 0
    ? typed.map((node) => matcherOf(node, node.get('matcher'), node.get('san_type')?.text()))
    : validationSettings(context, 'match_subject_alt_names').map((node) =>
        matcherOf(node, node, 'URI'),
      );
}

export interface SanMatcher {
  readonly node: ConfigNode;
  readonly sanType: string;
  readonly kind: string;
  readonly value: string;
  readonly ignoresCase: boolean;
}

const matcherKinds = ['exact', 'prefix', 'suffix', 'contains', 'safe_regex'];

function matcherOf(
  node: ConfigNode,
  matcher: ConfigNode | undefined,
  sanType: string | undefined,
): SanMatcher {
  const kind = matcherKinds.find((name) => matcher?.get(name) !== undefined) ?? 'none';
  const found = matcher?.get(kind);
  const value = found?.text() ?? found?.get('regex')?.text() ?? '';
  return {
    node,
    sanType: sanType ?? 'SAN_TYPE_UNSPECIFIED',
    kind,
    value,
    ignoresCase: matcher?.get('ignore_case')?.text() === 'true',
  };
}

/** Finds contexts by their content, because those inside QUIC and STARTTLS sockets have no `@type`. */
function contextsBelow(
  root: ConfigNode,
  side: Pick<TlsContext, 'owner' | 'direction'>,
  reader: ConfigReader,
): TlsContext[] {
  const { warn } = reader;
  const onLimit = () => warn(side.owner, 'this resource is too large or too deep to check in full');
  return [...mapsBelow(side.owner, onLimit)].flatMap((node) => {
    const merge = node.get('<<');
    if (merge !== undefined) warn(merge, 'Envoy has no YAML merge keys, so this was not merged');
    const common = node.get('common_tls_context');
    if (common === undefined && !node.get('@type')?.text()?.endsWith('streamTlsContext')) return [];
    const secrets = common && secretsOf(root, common, reader);
    if (secrets !== undefined) return [{ ...side, node, ...secrets }];
    if (side.direction === 'upstream' && verifiesHostName(node)) return [];
    warn(node, 'this TLS context was not checked, because it has no SDS subscription to the agent');
    return [];
  });
}

/** Returns true if a context verifies an ordinary HTTPS server: by its own CAs and exact host names, without exceptions. */
function verifiesHostName(context: ConfigNode): boolean {
  const validation = context.at('common_tls_context', 'validation_context');
  const matchers = validation?.get('match_typed_subject_alt_names')?.items() ?? [];
  const isHostName = (node: ConfigNode) =>
    node.get('san_type')?.text() === 'DNS' && node.at('matcher', 'exact') !== undefined;
  const hasOnlyCasAndMatchers =
    validation?.get('trusted_ca') !== undefined && validation.entries().length === 2;
  return hasOnlyCasAndMatchers && matchers.length > 0 && matchers.every(isHostName);
}

/** Returns undefined for a context without a gRPC subscription, which need not be meant for SPIFFE. */
function secretsOf(root: ConfigNode, common: ConfigNode, reader: ConfigReader) {
  const combined = common.get('combined_validation_context');
  const bundles = [common, combined].flatMap(
    (one) => one?.get('validation_context_sds_secret_config') ?? [],
  );
  const certificates = common.get('tls_certificate_sds_secret_configs')?.items() ?? [];
  if (![...certificates, ...bundles].some(sourceOf)) return undefined;
  const validations = [
    combined?.get('default_validation_context') ?? common.get('validation_context'),
    ...bundles
      .filter((slot) => sourceOf(slot) === undefined)
      .map((slot) => findSecret(root, slot, reader)?.get('validation_context')),
  ].filter((one) => one !== undefined);
  return { common, certificates, bundles, validations };
}
