import type { Clock } from '../../../common/clock/clock.ts';
import { KubeApiError, type KubeClient } from '../../../common/kube/kube-client.ts';
import type { Pod } from '../model/facts.ts';
import { isReporting, type ObservedMesh } from '../observations/coverage.ts';
import { readNodeReports } from './node-reports.ts';

interface Mesh extends ObservedMesh {
  readonly client: Pick<KubeClient, 'get' | 'post'>;
  readonly clock: Clock;
}

/**
 * Evicts the pods that are stuck because their network was set up while the CNI plugin was not chained, and yields each.
 * A runtime calls its plugins only once for a pod, so only a new pod gets the rules. Rejects if the server may not evict.
 *
 * A pod is evicted only if it is older than the chain on its node, so its successor normally is not. In case the chain is
 * renewed again and again, the successor of an evicted pod is also spared for a day. `evictedAtMs` remembers that between calls.
 */
export async function* replacePodsWithoutRules(
  mesh: Mesh,
  evictedAtMs: Map<string, number>,
  signal: AbortSignal,
): AsyncGenerator<Pod> {
  for (const [place, atMs] of evictedAtMs)
    if (mesh.clock.now() - atMs > spareSuccessorsMs) evictedAtMs.delete(place);
  const placeOf = ({ workload, node }: Pod) => `${workload} ${node}`;
  const isSuccessor = (pod: Pod) =>
    (pod.blocked?.sidecarRunsSinceMs ?? 0) > (evictedAtMs.get(placeOf(pod)) ?? Infinity);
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
    if (!(await evict(mesh, pod, signal))) continue;
    if (!evictedAtMs.has(placeOf(pod))) evictedAtMs.set(placeOf(pod), mesh.clock.now());
    yield pod;
    if (--budget === 0) return;
  }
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

/** Returns false if the pod has changed or is gone, or if a disruption budget protects it. */
async function evict({ client }: Mesh, pod: Pod, signal: AbortSignal): Promise<boolean> {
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
    return true;
  } catch (error) {
    if (error instanceof KubeApiError && [404, 409, 429].includes(error.status ?? 0)) return false;
    throw error;
  }
}

/** A sidecar that has its rules and its agent starts within seconds. */
const patienceMs = 120_000;
const spareSuccessorsMs = 86_400_000;
const maxPerPass = 10;
