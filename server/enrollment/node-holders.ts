import type { AgentIndex } from '../cache/agent-index.ts';
import type { Agent, EnrollmentStore } from '../datastore/datastore.ts';
import { isStorageError } from '../datastore/storage-error.ts';
import { find, podPath } from './cluster-reader.ts';
import type { ReviewerCalls } from './clusters.ts';
import { podFacts } from './kube-facts.ts';
import type { AgentEnrollment } from '../datastore/enrollment-profile.ts';

/**
 * Returns the enrollment of the first agent whose pod still exists with the same UID and is neither terminating nor
 * terminated. Throws UNAVAILABLE if a pod cannot be read.
 */
export async function findActive(
  api: ReviewerCalls,
  agents: readonly Agent[],
  signal: AbortSignal,
): Promise<AgentEnrollment | undefined> {
  for (const { enrollment } of agents) {
    if (enrollment !== undefined && (await isActive(api, enrollment, signal))) return enrollment;
  }
  return undefined;
}

type NodeHolders = Pick<EnrollmentStore, 'findOnNode'>;

/** Finds a node's agents in the cache during an outage, when an extension may outlive its record by `limitMs`. */
export function withCachedHolders(
  store: NodeHolders,
  agents: AgentIndex,
  contact: { readonly writeFailure: string | undefined },
  limitMs: number,
): NodeHolders {
  if (limitMs === 0) return store;
  return {
    async findOnNode(cluster, nodeUid, nowMs) {
      try {
        if (contact.writeFailure === undefined)
          return await store.findOnNode(cluster, nodeUid, nowMs);
      } catch (error) {
        if (!isStorageError(error)) throw error;
      }
      const isHolder = ({ enrollment, serialNumber, expiresAtMs }: Agent) =>
        enrollment?.cluster === cluster &&
        enrollment.nodeUid === nodeUid &&
        serialNumber !== '' &&
        expiresAtMs + limitMs > nowMs;
      return [...agents.values().filter(isHolder)];
    },
  };
}

async function isActive(
  api: ReviewerCalls,
  { podNamespace, podName, podUid }: AgentEnrollment,
  signal: AbortSignal,
): Promise<boolean> {
  const pod = await find(api, podPath(podNamespace, podName), signal);
  if (pod === undefined) return false;
  const { uid, terminating, ended } = podFacts(pod);
  return uid === podUid && !terminating && !ended;
}
