import type { KubeClient } from '../../../common/kube/kube-client.ts';
import { keepTrying, type Loop } from '../keep-trying.ts';
import type { MeshView } from '../mesh-view.ts';
import type { PodEvents } from '../report/pod-events.ts';
import { readDataPlanes } from './data-plane.ts';
import { replacePodsWithoutRules, type EvictionGuard } from './pod-repair.ts';

/** Keeps reading which data plane, if any, replaces ClusterIPs before a sidecar sees them. */
export function followSocketBalancer(
  client: MeshView['client'],
  loop: Loop,
  onRead: (name: string | undefined) => void,
): Promise<unknown> {
  const read = async () => {
    const dataPlanes = await readDataPlanes(client, loop.signal);
    onRead(dataPlanes.find((one) => one.showClusterIps !== undefined)?.name);
  };
  return Promise.all([
    // The loop starts with a pause, and repeats a read that failed.
    read().catch(() => undefined),
    keepTrying(loop, "Failed to read the cluster's data plane", balancerMs, read),
  ]);
}

/** Keeps replacing the pods that missed the CNI plugin, while this server is the leader. */
export function repairPods(
  mesh: MeshView & { readonly client: Pick<KubeClient, 'post'> },
  election: { readonly isLeader: boolean },
  events: PodEvents,
  loop: Loop,
): Promise<void> {
  const guards = new Map<string, EvictionGuard>();
  return keepTrying(loop, 'Failed to evict a pod without redirect rules', repairMs, async () => {
    if (!election.isLeader) return;
    await mesh.refresh();
    for await (const pod of replacePodsWithoutRules(mesh, guards, loop.signal)) {
      loop.log.info('Evicted a pod that has no redirect rules', { pod: pod.key });
      const message = `evicted, because it was created while sigil-cni was not chained on node ${pod.node}, and did not start`;
      await events.post([[pod, { reason: 'Replaced', message }]], loop.signal);
    }
  });
}

const repairMs = 60_000;
const balancerMs = 300_000;
