import type { Clock } from '../../../common/clock/clock.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import type { Pod } from '../model/facts.ts';
import { isReporting, type ObservedMesh } from '../observations/coverage.ts';
import { readNodeReports } from './node-reports.ts';

interface Mesh extends ObservedMesh {
  readonly client: Pick<KubeClient, 'get' | 'post'>;
  readonly clock: Clock;
}

/** Spares the successors of the evicted pods of one controller. */
export interface EvictionGuard {
  readonly workload: string;
  /** The creation time of the newest pod that may be evicted, by the API server's clock. */
  readonly afterMs: number;
  /** When the workload last had a pod, by this server's monotonic clock. */
  seenMs: number;
}

/**
 * Evicts the pods that are stuck because their network was set up while the CNI plugin was not chained, and yields each.
 * A runtime calls its plugins only once for a pod, so only a new pod gets the rules. Rejects if the server may not evict.
 *
 * A pod is evicted only if it is older than the chain on its node, so its successor normally is not. In case the chain is renewed
 * again and again, the newer pods of its controller are also spared, on every node, until the workload has recovered. So evictions cannot
 * loop. The caller keeps `guards` between passes.
 */
export async function* replacePodsWithoutRules(
  mesh: Mesh,
  guards: Map<string, EvictionGuard>,
  signal: AbortSignal,
): AsyncGenerator<Pod> {
  const nowMs = mesh.clock.monotonic();
  for (const [key, guard] of guards) {
    const pods = podsOf(mesh, guard.workload);
    if (pods.length > 0) guard.seenMs = nowMs;
    if (hasRecovered(pods, guard.afterMs) || nowMs - guard.seenMs > forgetMs) guards.delete(key);
  }
  const keyOf = ({ workload, blocked }: Pod) => `${workload} ${blocked?.ownerUid}`;
  const isSuccessor = (pod: Pod) => pod.createdMs > (guards.get(keyOf(pod))?.afterMs ?? Infinity);
  const findStuck = () => [
    ...mesh.objects.pods.values().filter((pod) => isStuck(mesh, pod) && !isSuccessor(pod)),
  ];
  const nodes = new Set(findStuck().map(({ node }) => node));
  if (nodes.size === 0) return;
  const reports = await readNodeReports(mesh.client, signal, nodes);
  const missedPlugin = ({ node, blocked }: Pod) => {
    const report = reports.get(node);
    if (report === undefined || 'failure' in report || !report.chained) return false;
    return blocked !== undefined && blocked.acceptedMs <= Date.parse(report.time);
  };
  let budget = maxPerPass;
  for (const pod of findStuck().filter(missedPlugin)) {
    const [key, { workload }] = [keyOf(pod), pod];
    const isFirst = !guards.has(key);
    // This comes first, because an eviction can succeed although its request fails.
    if (isFirst) {
      const afterMs = Math.max(
        pod.createdMs,
        ...podsOf(mesh, workload).map((one) => one.createdMs),
      );
      guards.set(key, { workload, afterMs, seenMs: nowMs });
    }
    const outcome = await evict(mesh, pod, signal);
    if (outcome === 'refused' && isFirst) guards.delete(key);
    if (outcome !== 'evicted') continue;
    yield pod;
    if (--budget === 0) return;
  }
}

/** Returns true if a pod that was created after `afterMs` has started, and no pod of the workload still waits. */
function hasRecovered(pods: readonly Pod[], afterMs: number): boolean {
  return (
    pods.some(({ createdMs }) => createdMs > afterMs) &&
    pods.every(({ sidecar }) => sidecar?.hasStarted !== false)
  );
}

function podsOf({ objects }: Mesh, workload: string): Pod[] {
  const [namespace = ''] = workload.split('/');
  return [...objects.podsByNamespace.of(namespace)].filter((pod) => pod.workload === workload);
}

/**
 * Returns true for a pod that waits although its identity and its agent are there, and that a controller would create again.
 * The pod of a Job does not count, because its eviction could use up the Job's retries.
 */
function isStuck(mesh: Mesh, pod: Pod): boolean {
  const nowMs = mesh.clock.now();
  return (
    pod.blocked !== undefined &&
    nowMs - pod.blocked.sidecarRunsSinceMs > patienceMs &&
    pod.sidecar?.rules === 'cni' &&
    !pod.isTerminating &&
    /\/(Deployment|ReplicaSet|StatefulSet|DaemonSet)\//.test(pod.workload) &&
    mesh.objects.idsOf(pod).length > 0 &&
    isReporting(mesh, pod.node, nowMs)
  );
}

/** Returns `changed` if the pod has changed or is gone, and `refused` if a disruption budget protects it. */
async function evict({ client }: Mesh, pod: Pod, signal: AbortSignal) {
  const { namespace, uid, blocked } = pod;
  const name = pod.key.slice(namespace.length + 1);
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid, resourceVersion: blocked?.resourceVersion } },
  };
  try {
    await client.post(`/api/v1/namespaces/${namespace}/pods/${name}/eviction`, eviction, signal);
    return 'evicted';
  } catch (error) {
    const status = error instanceof KubeApiError ? error.status : undefined;
    if (status === 429) return 'refused';
    if (status === 404 || status === 409) return 'changed';
    throw error;
  }
}

/** A sidecar that has its rules and its agent starts within seconds. */
const patienceMs = 120_000;
/** A workload that has had no pod for this long counts as deleted. */
const forgetMs = 3_600_000;
const maxPerPass = 10;
