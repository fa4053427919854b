// This folder finds out whether a cluster's nodes and data plane can run the mesh, and replaces pods that missed the CNI plugin.
// The plugin's installer has no credentials, so it states its node's condition in the last line of its log.
import { z } from 'zod';
import type { ClusterReader } from '../../../common/catalog/finding.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { configurationPath, type WebhookConfiguration } from '../../../mesh/webhook/trust.ts';

/** A line of the log of `mesh/cni/sigil-cni-install`. */
export const nodeReportSchema = z.object({
  /** When this state began, by the node's clock. */
  time: z.iso.datetime(),
  msg: z.string(),
  chained: z.boolean(),
  /** Which redirect rules the kernel accepts. */
  rules: z.enum(['full', 'no-socket', 'basic', 'none', 'unknown']),
});

export type NodeReport = z.output<typeof nodeReportSchema> | { readonly failure: string };

/**
 * Returns the report of each node whose installer has started, by node name; with `nodes`, only of those. Rejects if the
 * installers cannot be listed.
 */
export async function readNodeReports(
  api: ClusterReader,
  signal: AbortSignal,
  nodes?: ReadonlySet<string>,
): Promise<Map<string, NodeReport>> {
  const installers = (await listInstallers(api, signal)).filter(
    ({ node }) => nodes?.has(node) ?? true,
  );
  const read = (path: string): Promise<NodeReport> =>
    api.get(`${path}/log?container=${container}&tailLines=1`, signal).then(
      (line) => nodeReportSchema.safeParse(line).data ?? { failure: 'its log has another format' },
      (error: unknown) => ({ failure: messageOf(error) }),
    );
  const reports = new Map<string, NodeReport>();
  let commonFailure: NodeReport | undefined;
  while (installers.length > 0) {
    const batch = await Promise.all(
      installers
        .splice(0, batchSize)
        .map(async ({ node, path }) => [node, commonFailure ?? (await read(path))] as const),
    );
    for (const [node, report] of batch) reports.set(node, report);
    // If the API server cannot reach kubelets, each batch would wait for its timeout.
    if (batch.every(([, report]) => 'failure' in report))
      commonFailure = { failure: `not read, because it failed on ${batchSize} other nodes` };
  }
  return reports;
}

async function listInstallers(api: ClusterReader, signal: AbortSignal) {
  const { webhooks } = (await api.get(configurationPath, signal)) as WebhookConfiguration;
  const namespace = webhooks?.[0]?.clientConfig.service?.namespace;
  const installers: { node: string; path: string }[] = [];
  if (namespace === undefined) return installers;
  const pods = `/api/v1/namespaces/${namespace}/pods`;
  const query = new URLSearchParams({ labelSelector: driverLabel, limit: '250' });
  do {
    const page = (await api.get(`${pods}?${query.toString()}`, signal)) as {
      readonly metadata: { readonly continue?: string };
      readonly items: readonly KubeObject[];
    };
    for (const { metadata, spec } of page.items.filter(runsInstaller))
      installers.push({ node: String(spec?.['nodeName']), path: `${pods}/${metadata.name}` });
    query.set('continue', page.metadata.continue ?? '');
  } while (query.get('continue') !== '');
  return installers;
}

function runsInstaller({ metadata, status }: KubeObject): boolean {
  const statuses = (status?.['initContainerStatuses'] ?? []) as {
    name: string;
    started?: boolean;
  }[];
  return (
    metadata.deletionTimestamp === undefined &&
    statuses.some(({ name, started }) => name === container && started === true)
  );
}

const driverLabel = 'app.kubernetes.io/name=spiffe-csi-driver';
const container = 'sigil-cni';
const batchSize = 25;
