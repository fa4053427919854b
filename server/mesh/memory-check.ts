import { findingsAbout, type ClusterReader, type Finding } from '../../common/catalog/finding.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { collections } from '../cluster/kinds.ts';

/**
 * Warns if a cluster has outgrown the server's memory limit, for `k8s check`. `limitBytes` is the result of
 * `memoryLimitBytes` in the server's container. Without a limit there is no finding.
 * `rows` is the number of observations that the server holds.
 */
export async function checkMemory(
  cluster: string,
  api: ClusterReader,
  { limitBytes, rows }: { readonly limitBytes: number; readonly rows: number },
  signal: AbortSignal,
): Promise<Finding[]> {
  if (limitBytes === 0 || limitBytes > Number.MAX_SAFE_INTEGER) return [];
  const { ok, warning } = findingsAbout(`The mesh of cluster ${JSON.stringify(cluster)}`);
  const what = 'a memory limit that fits the cluster';
  try {
    const nodes = await count(api, collections.Node.path, signal);
    const pods = await count(api, collections.Pod.path, signal);
    const neededMib = Math.ceil(
      baseMib + (nodes * kibPerNode + pods * kibPerPod + rows * kibPerRow) / 1024,
    );
    const limitMib = Math.floor(limitBytes / 2 ** 20);
    if (neededMib <= limitMib) return [ok(what)];
    const detail = `${nodes} nodes, ${pods} pods and ${rows} rows of observed calls need about ${neededMib} MiB, and the limit is ${limitMib} MiB`;
    const fix = `set the chart's server.resources.limits.memory to at least ${Math.ceil(neededMib / 1024)}Gi`;
    return [warning(what, detail, fix)];
  } catch (error) {
    const fix = 'compare the limit with the sizes in docs/performance.md';
    return [warning(what, `failed to count nodes and pods: ${messageOf(error)}`, fix)];
  }
}

/** Counts a collection without reading it. */
async function count(api: ClusterReader, path: string, signal: AbortSignal): Promise<number> {
  const { items, metadata } = (await api.get(`${path}?limit=1`, signal)) as {
    readonly items: readonly unknown[];
    readonly metadata: { readonly continue?: string; readonly remainingItemCount?: number };
  };
  if (metadata.continue && metadata.remainingItemCount === undefined)
    throw new Error(`the list of ${path} has no remainingItemCount`);
  return items.length + (metadata.remainingItemCount ?? 0);
}

/** From `npm run bench:fleet`. docs/production.md repeats them. */
const baseMib = 256;
const kibPerNode = 120;
const kibPerPod = 16;
const kibPerRow = 1.5;
