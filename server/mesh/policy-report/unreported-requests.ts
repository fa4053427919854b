import { hash } from 'node:crypto';
import { asEnforcing, PodAccess } from '../../../mesh/access/pod-access.ts';
import { hasRequestRules, type Access } from '../../../mesh/policy/decision.ts';
import { findAuditGap } from '../policy/size-limit.ts';
import type { Called, JudgedMesh } from './verdict.ts';

/**
 * A sidecar reports only the requests that its policies deny or would deny. This describes the others: `on` returns their
 * rules for a connection, and `digest` names those of this caller and port. Returns undefined if no request is reported.
 */
export function findUnreportedRequests(
  { policies }: Pick<JudgedMesh, 'policies'>,
  pod: Called,
  { caller, port }: Access,
) {
  if (!pod.sidecar?.httpPorts?.includes(port)) return undefined;
  const all = policies.of(pod.namespace);
  let access = new PodAccess(pod, all);
  if (!access.isEnforced) {
    const audited = all.filter(({ isEnforcing }) => !isEnforcing);
    if (!audited.some(hasRequestRules) || findAuditGap(audited) !== undefined) return undefined;
    // A sidecar audits the policies of the namespace and of the cluster together.
    access = new PodAccess(pod, asEnforcing(audited));
  }
  const rules = new Set(access.requestsOn({ caller, port }).map((one) => JSON.stringify(one)));
  return {
    digest: hash('sha256', [...rules].sort().join(), 'base64url').slice(0, 12),
    // A rule may match a part of a network.
    on: (connection: Access) =>
      access.requestsOn(connection.address?.includes('/') ? { caller, port } : connection),
  };
}
