import { messageOf } from '../../common/errors/spiffe-error.ts';
import type { Cluster } from '../cluster.ts';
import { podAddresses, serviceAddresses } from '../names.ts';
import type { Sidecar } from '../sidecar.ts';

/** Checks the node of a sidecar after recovery: the identities that its agent holds, and its destinations. */
export function findNodeViolation(cluster: Cluster, { peers, pod }: Sidecar): string | undefined {
  const held = pod.node.spiffeIds.filter((id) => id.includes('/ns/')).sort();
  const needed = cluster.identitiesOn(pod.node);
  if (held.join() !== needed.join())
    return `${pod.node.name} holds [${held.join()}], but its pods are [${needed.join()}]`;
  for (const address of [...podAddresses, ...serviceAddresses]) {
    const [actual, expected] = [peers.get(address)?.join(), cluster.peersAt(address).join()];
    if (actual === undefined) return `${pod.name} is not served: ${messageOf(pod.lastError)}`;
    if (actual !== expected) return `${pod.name} has ${actual} at ${address}, not ${expected}`;
  }
  return undefined;
}
