// This folder finds out whether a cluster's nodes and data plane can run the mesh, and replaces pods that missed the CNI plugin.
// The plugin's installer has no credentials, so it states its node's condition in the last line of its log.
import { z } from 'zod';
import type { ClusterReader } from '../../../common/catalog/finding.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { configurationPath, type WebhookConfiguration } from '../../../mesh/webhook/trust.ts';
import { listAll } from './list-all.ts';

/** A line of the log of `mesh/cni/sigil-cni-install`. */
export const nodeReportSchema = z.object({
  /** When this state began, by the node's clock. */
  time: z.iso.datetime(),
  msg: z.string(),
  chained: z.boolean(),
  /** Which redirect rules the kernel accepts. */
  rules: z.enum(['full', 'no-socket', 'basic', 'none', 'unknown']),
  /** What sigil-redirect says that the kernel loses, one sentence for each feature. */
  lost: z.array(z.string()).default([]),
  /** True if containers run with SELinux labels. `readNodeReports` clears it if the chart's value `selinux` is set. */
  selinux: z.boolean().default(false),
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
  const read = ({ path, hasSelinuxValue }: Installer): Promise<NodeReport> =>
    api.get(`${path}/log?container=${container}&tailLines=1`, signal).then(
      (line) => {
        const report = nodeReportSchema.safeParse(line).data;
        if (report === undefined) return { failure: 'its log has another format' };
        return { ...report, selinux: report.selinux && !hasSelinuxValue };
      },
      (error: unknown) => ({ failure: messageOf(error) }),
    );
  const reports = new Map<string, NodeReport>();
  let commonFailure: NodeReport | undefined;
  while (installers.length > 0) {
    const batch = await Promise.all(
      installers
        .splice(0, batchSize)
        .map(async (one) => [one.node, commonFailure ?? (await read(one))] as const),
    );
    for (const [node, report] of batch) reports.set(node, report);
    // If the API server cannot reach kubelets, each batch would wait for its timeout.
    if (batch.every(([, report]) => 'failure' in report))
      commonFailure = { failure: `not read, because it failed on ${batchSize} other nodes` };
  }
  return reports;
}

interface Installer {
  readonly node: string;
  readonly path: string;
  readonly hasSelinuxValue: boolean;
}

interface DriverSpec {
  readonly nodeName?: string;
  readonly securityContext?: { readonly seLinuxOptions?: object };
}

async function listInstallers(api: ClusterReader, signal: AbortSignal) {
  const { webhooks } = (await api.get(configurationPath, signal)) as WebhookConfiguration;
  const namespace = webhooks?.[0]?.clientConfig.service?.namespace;
  const installers: Installer[] = [];
  if (namespace === undefined) return installers;
  const pods = `/api/v1/namespaces/${namespace}/pods`;
  for await (const pod of listAll(api, pods, { labelSelector: driverLabel }, signal)) {
    if (!runsInstaller(pod)) continue;
    const { nodeName = '', securityContext } = pod.spec as DriverSpec;
    const hasSelinuxValue = securityContext?.seLinuxOptions !== undefined;
    installers.push({ node: nodeName, path: `${pods}/${pod.metadata.name}`, hasSelinuxValue });
  }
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
