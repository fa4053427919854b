import { z } from 'zod';
import { durationSchema } from '../../common/config/schema.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { parseTrustDomain, type TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { parseTemplate, type Template } from '../../common/template/template.ts';
import { meshBlockSchema, resolveMesh, type MeshSettings } from '../cluster/mesh-config.ts';
import { checkWorkload } from '../entries/entry-rules.ts';
import { resourceKinds, type ResourceKind } from '../cluster/kinds.ts';
import { checkNamesCluster } from './templates/cluster-name.ts';
import { accountData } from './templates/template-data.ts';

export const defaultAccountId =
  'spiffe://{{ .TrustDomain }}/ns/{{ .Namespace }}/sa/{{ .ServiceAccount }}';

const clusterSchema = z.strictObject({
  kubernetes: z.boolean().default(true),
  dry_run: z.boolean().default(false),
  service_accounts: z.boolean().default(true),
  account_id_template: z.string().default(defaultAccountId),
  federates_with: z.array(z.string()).default([]),
  system_namespaces: z
    .array(z.string())
    .default(['^kube-', '^openshift(-|$)', '^(sigil|spire|spire-server|spire-system)$']),
  resources: z.array(z.enum(resourceKinds)).default([...resourceKinds]),
  mesh: meshBlockSchema.optional(),
  mesh_observation_retention: durationSchema(3_600_000).default(35 * 86_400_000),
  // The rest are settings of spire-controller-manager.
  ignore_namespaces: z.array(z.string()).default(['kube-system', 'kube-public', 'spire-system']),
  class_name: z.string().default(''),
  watch_classless: z.boolean().default(false),
  cluster_domain: z.string().default('cluster.local'),
  entry_id_prefix: z
    .string()
    .regex(/^[\w.-]{0,200}$/, 'must have at most 200 letters, digits, ".", "-" and "_"')
    .optional(),
  parent_id_template: z
    .string()
    .default(
      'spiffe://{{ .TrustDomain }}/spire/agent/k8s_psat/{{ .ClusterName }}/{{ .NodeMeta.UID }}',
    ),
});

/** The `registration` block of the server, see docs/registration.md. */
export const registrationBlockSchema = z.strictObject({
  shared_identities: z.boolean().default(false),
  cluster: z.record(z.string(), clusterSchema).default({}),
});

/** The registration settings of one k8s_psat cluster. */
export interface ClusterSettings {
  readonly trustDomain: TrustDomain;
  readonly name: string;
  /** False for a cluster that consists only of the manifests of its mesh. */
  readonly isKubernetes: boolean;
  readonly isDryRun: boolean;
  /** Undefined when service accounts get no automatic identity. */
  readonly accountId: Template | undefined;
  /** For the entries of service accounts and MeshWorkloads. */
  readonly federatesWith: readonly TrustDomain[];
  readonly systemNamespaces: readonly RegExp[];
  readonly resources: readonly ResourceKind[];
  /** Undefined for a cluster without a mesh. */
  readonly mesh: MeshSettings | undefined;
  /** How long a connection of the mesh stays on record after it was last seen. */
  readonly observationRetentionMs: number;
  readonly ignoredNamespaces: readonly RegExp[];
  readonly className: string;
  readonly watchesClassless: boolean;
  readonly clusterDomain: string;
  /** Empty, or ends with a dot. */
  readonly entryIdPrefix: string;
  readonly parentId: Template;
  /** Other clusters are registered too, and must not get the same SPIFFE IDs. */
  readonly mustNameCluster: boolean;
}

/**
 * Resolves the `registration` block. `attempt` runs a step and reports any error against the given configuration key.
 */
export function resolveRegistration(
  block: z.output<typeof registrationBlockSchema>,
  trustDomain: TrustDomain,
  attempt: <T>(key: string, step: () => T) => T,
): readonly ClusterSettings[] {
  const clusters = Object.entries(block.cluster);
  const mustNameCluster = clusters.length > 1 && !block.shared_identities;
  return clusters.map(([name, given]) => {
    const parse = <Key extends keyof typeof given, T>(
      key: Key,
      read: (value: (typeof given)[Key]) => T,
    ) => attempt(`registration.cluster.${JSON.stringify(name)}.${key}`, () => read(given[key]));
    const facts = { trustDomain, name, clusterDomain: given.cluster_domain, mustNameCluster };
    attempt('registration.cluster', () => checkName(name));
    return {
      ...facts,
      isKubernetes: parse('kubernetes', (value) => value || requireManifests(given.mesh)),
      isDryRun: given.dry_run,
      accountId: given.service_accounts
        ? parse('account_id_template', (text) => parseAccountId(text, facts))
        : undefined,
      federatesWith: parse('federates_with', (names) => parseFederated(names, trustDomain)),
      systemNamespaces: parse('system_namespaces', parsePatterns),
      resources: given.kubernetes ? given.resources : [],
      mesh: parse('mesh', (mesh) => mesh && resolveMesh(mesh, trustDomain)),
      observationRetentionMs: given.mesh_observation_retention,
      ignoredNamespaces: parse('ignore_namespaces', parsePatterns),
      className: given.class_name,
      watchesClassless: given.watch_classless,
      entryIdPrefix: (given.entry_id_prefix ?? name).replace(/[^.]$/, '$&.'),
      parentId: parse('parent_id_template', parseTemplate),
    };
  });
}

function parseAccountId(
  text: string,
  cluster: Pick<ClusterSettings, 'trustDomain' | 'name' | 'clusterDomain' | 'mustNameCluster'>,
): Template {
  const template = parseTemplate(text);
  checkNamesCluster(template, cluster);
  checkWorkload(
    cluster.trustDomain,
    parseSpiffeId(template.render(accountData(cluster, 'namespace', 'account'))),
  );
  return template;
}

function parseFederated(names: readonly string[], own: TrustDomain): TrustDomain[] {
  const trustDomains = new Set(names.map((name) => parseTrustDomain(name)));
  if (!trustDomains.has(own)) return [...trustDomains];
  throw new SpiffeError('INVALID_ARGUMENT', `must not name the server's own trust domain ${own}`);
}

function requireManifests(mesh: z.output<typeof meshBlockSchema> | undefined): false {
  if (mesh !== undefined && mesh.manifests.length > 0) return false;
  throw new SpiffeError('INVALID_ARGUMENT', 'a cluster without Kubernetes needs mesh.manifests');
}

function parsePatterns(texts: readonly string[]): RegExp[] {
  return texts.map((text) => new RegExp(text));
}

function checkName(name: string): void {
  if (/^[\w.-]+$/.test(name)) return;
  throw new SpiffeError(
    'INVALID_ARGUMENT',
    `name ${JSON.stringify(name)} must be a SPIFFE ID path segment`,
  );
}
