/** Reads what a sidecar holds from Envoy's admin pages. Of the secrets, it keeps only names and the facts of certificates. */
import { X509Certificate } from 'node:crypto';
import { z } from 'zod';
import { parseJsonAs } from '../../common/text/json-as.ts';
import type { adminPages } from '../../mesh/sidecar/admin-pages.ts';
import { poolSuffix } from '../../mesh/sidecar/pooled-http.ts';
import { sidecar } from '../../mesh/sidecar/sidecar.ts';

export type AdminTexts = Readonly<Record<keyof typeof adminPages, string>>;
export type LiveState = ReturnType<typeof parseLiveState>;

/** Throws for a page that is not as Envoy writes it. */
export function parseLiveState(
  pages: AdminTexts,
  { waitsForPolicy }: { readonly waitsForPolicy: boolean },
) {
  const dumpOf = <T>(page: keyof AdminTexts, item: z.ZodType<T>) =>
    parseJsonAs(z.object({ configs: z.array(item).default([]) }), pages[page], `Envoy's ${page}`)
      .configs;
  const secrets = dumpOf('secrets', named);
  const listeners = dumpOf('listeners', listenerSchema);
  const clusters = dumpOf('clusters', z.looseObject({ cluster: named }));
  const destinations = clusters.filter(({ cluster }) => cluster.name !== sidecar.clusters.signals);
  const filters = dumpOf('filters', filtersSchema).flatMap((one) => one.ecds_filters);
  const findFilter = (name: string) => filters.find((one) => one.ecds_filter.name === name);

  const grants = listeners.find(({ name }) => name === sidecar.grants);
  const httpPolicy = findFilter(sidecar.filters.httpPolicy);
  return {
    identity: findIdentity(secrets) ?? null,
    secret_names: secrets.map(({ name }) => name),
    is_agent_connected: agentStreams.test(pages.metrics),
    admits_everybody: !waitsForPolicy && findFilter(sidecar.filters.enforcement) === undefined,
    grants: grantsIn(grants?.active_state?.listener),
    http_rules: httpPolicy && {
      enforced: countRules(httpPolicy, 'rules'),
      audited: countRules(httpPolicy, 'shadow_rules'),
    },
    destinations: destinations.map(({ cluster }) => ({
      address: cluster.name.replace(/\/.*/, ''),
      is_pooled: cluster.name.endsWith(poolSuffix),
      // Empty for plaintext.
      spiffe_ids: valuesAt(cluster['transport_socket'], 'exact').map(String),
    })),
    rejections: listeners.flatMap(({ error_state: error }) => error?.details ?? []),
    // Envoy keeps the reason only for a listener. It counts all rejections since its start.
    rejection_counters: pages.metrics.match(/^envoy_\w+_update_rejected\S* [1-9]\d*$/gm) ?? [],
    resources: { listeners, clusters, filters },
  };
}

const named = z.looseObject({ name: z.string() });
const grantsSchema = named.extend({ filter_chains: z.array(named) });
const listenerSchema = named.extend({
  // This drops `version_info`, which Envoy does not renew when it updates a listener's chains.
  active_state: z.object({ listener: grantsSchema }).optional(),
  error_state: z.looseObject({ details: z.string() }).optional(),
});
const filtersSchema = z.object({
  ecds_filters: z.array(z.looseObject({ ecds_filter: named })).default([]),
});
const agentStreams = new RegExp(
  `^envoy_cluster_upstream_rq_active{envoy_cluster_name="${sidecar.clusters.agent}"} [1-9]`,
  'm',
);

/** Reads what `grantsListener` built: a grant is active if the matcher leads to its chain. */
function grantsIn(listener: z.output<typeof grantsSchema> | undefined) {
  const choices = valuesAt(listener?.['filter_chain_matcher'], 'map')
    .flatMap((map) => Object.entries(map ?? {}))
    .map(([prefix, action]) => ({ prefix, chain: valuesAt(action, 'value')[0] }));
  const chosen = new Set(choices.map(({ chain }) => chain));
  const chains = listener?.filter_chains.flatMap((one) => ('filters' in one ? one.name : [])) ?? [];
  return {
    active: chains.filter((name) => chosen.has(name)),
    retired: chains.filter((name) => !chosen.has(name)),
    blocked: choices.flatMap(({ prefix, chain }) => (chain === 'blocked' ? prefix.trim() : [])),
  };
}

function findIdentity(secrets: unknown) {
  const [chain] = valuesAt(valuesAt(secrets, 'certificate_chain'), 'inline_bytes');
  if (typeof chain !== 'string') return undefined;
  const leaf = new X509Certificate(Buffer.from(chain, 'base64'));
  return {
    spiffe_id: /URI:(spiffe:[^,]+)/.exec(leaf.subjectAltName ?? '')?.[1] ?? '',
    serial_number: leaf.serialNumber,
    expires_at: leaf.validToDate.toISOString(),
  };
}

/** Returns null if the RBAC filter lacks that field, and so judges no request by it. */
function countRules(filter: unknown, field: 'rules' | 'shadow_rules'): number | null {
  // Permissions have fields named `rules` too, but those are lists.
  const rbac = valuesAt(filter, field).find((one) => !Array.isArray(one));
  return rbac === undefined ? null : valuesAt(rbac, 'principals').length;
}

/** Returns the values of a field at any depth. Envoy dumps an extension as it arrived, or unpacked. */
function valuesAt(data: unknown, field: string): unknown[] {
  if (typeof data !== 'object' || data === null) return [];
  return Object.entries(data).flatMap(([key, value]: [string, unknown]) =>
    key === field ? [value] : valuesAt(value, field),
  );
}
