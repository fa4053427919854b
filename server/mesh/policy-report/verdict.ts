// This folder reports on policies: it writes their status, judges observed calls, and suggests and
// checks policies. Nothing here decides what a sidecar admits; `../policy` does.
import { agentPrefixOf, PodAccess, type CalledPod } from '../../../mesh/access/pod-access.ts';
import { plaintextCaller, type Access } from '../../../mesh/policy/decision.ts';
import { requestOf, cutMark } from '../../../mesh/connections/requests.ts';
import type { Pod } from '../model/facts.ts';
import { stableName, namespaceOf } from '../observations/fact.ts';
import { presentName } from '../observations/present-name.ts';
import type { Connection } from '../report/connection-log.ts';
import type { ReportInput } from '../report/report-input.ts';
import { adviceFor, type Scope } from './advice.ts';
import { blockText } from './blocks.ts';
import { policyName } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from './selecting.ts';

/** The parts of a cluster's mesh that verdicts depend on. */
export type JudgedMesh = Pick<
  ReportInput,
  | 'trustDomain'
  | 'policies'
  | 'callers'
  | 'objects'
  | 'observations'
  | 'builder'
  | 'manifests'
  | 'clock'
>;

export interface PolicyVerdict {
  /** `would_deny`: only mode Audit, or a sidecar that cannot enforce, lets the call through. */
  readonly outcome: 'allowed' | 'would_deny' | 'denied' | 'unknown';
  readonly message: string;
}

/** A running pod, or what is stored of a workload's last one. */
export type Called = CalledPod & Pick<Pod, 'key' | 'namespace'> & Partial<Pick<Pod, 'workload'>>;

/** By the stable name of a workload. Without its scope, advice goes by the called pod's labels alone. */
export type Scopes = ReadonlyMap<string, Scope>;

/** Returns the access to a pod under these policies; by default under today's. */
export function accessTo(
  mesh: JudgedMesh,
  pod: Called,
  policies = mesh.policies.of(pod.namespace),
): PodAccess<Policy> {
  return new PodAccess(pod, selecting(policies, pod.labels), {
    trustDomain: mesh.trustDomain,
    blocked: mesh.callers.blocked,
    refusesAgents: mesh.callers.refusesAgents,
  });
}

export function findStoredPod(
  { observations }: Pick<JudgedMesh, 'observations'>,
  key: string,
): Called | undefined {
  const row = observations.find('workload', key);
  return (
    row && {
      key,
      namespace: namespaceOf(key),
      labels: row.labels,
      sidecar: { httpPorts: row.httpPorts },
    }
  );
}

/** Returns the pod at one end of a connection, or else what is stored of its workload. */
export function findPodAt(mesh: JudgedMesh, end: Connection['to']): Called | undefined {
  return (
    mesh.objects.pods.get(end.name) ??
    findStoredPod(mesh, presentName(mesh.observations, end.workload)) ??
    findStoredPod(mesh, end.workload)
  );
}

/** Puts the decision on a call into words. Returns undefined if neither policies nor blocks play a part in it. */
export function judgeCall(
  mesh: JudgedMesh,
  pod: Called,
  call: Access,
  access = accessTo(mesh, pod),
  scopes?: Scopes,
): PolicyVerdict | undefined {
  const decision = access.decide(call);
  const bypass = access.findBypass(call.port);
  const denied = (message: string): PolicyVerdict =>
    bypass === undefined
      ? { outcome: 'denied', message }
      : {
          outcome: 'would_deny',
          message: `not enforced on pod ${pod.key} (${bypass}): ${message}`,
        };
  switch (decision.outcome) {
    case 'open':
    case 'refused':
      return undefined;
    case 'blocked':
      return denied(blockText(call.caller));
    case 'foreign': {
      const isAgent = call.caller.startsWith(agentPrefixOf(mesh.trustDomain));
      const who = isAgent ? "an agent's own identity" : 'a caller of another trust domain';
      return denied(`only an enforcing policy can allow ${who}, and none selects the pod`);
    }
    case 'denied': {
      const message = adviceFor(mesh.callers, {
        pod,
        call,
        deciding: access.policies,
        isEnforced: accessTo(mesh, pod).isEnforced,
        scope: scopes?.get(stableName(pod.workload ?? pod.key)),
      });
      return access.isEnforced ? denied(message) : { outcome: 'would_deny', message };
    }
    case 'allowed':
    case 'unknown': {
      const { outcome, policy, ruleIndex } = decision;
      const rule = policy.isPrivate
        ? `a policy of namespace ${pod.namespace}`
        : `rules[${ruleIndex}] of policy ${policyName(policy, pod.namespace)}`;
      const lacking = call.request?.endsWith(cutMark) ? 'whole path' : "client's address";
      if (outcome === 'unknown')
        return { outcome, message: `${rule} may allow it, but the ${lacking} is not known` };
      const isLimited = call.request === undefined && policy.rules[ruleIndex]?.http;
      return { outcome, message: `by ${rule}${isLimited ? ', for some requests' : ''}` };
    }
  }
}

/** Evaluates an observed connection against the current policies. Returns undefined if policies played no part in its outcome. */
export function judgeConnection(
  mesh: JudgedMesh,
  connection: Connection,
  scopes?: Scopes,
): PolicyVerdict | undefined {
  const { to, outcome } = connection;
  if (!['mtls', 'plain', 'denied', 'would_deny'].includes(outcome)) return undefined;
  if (mesh.callers.blocked.has(to.spiffe_id))
    return { outcome: 'denied', message: blockText(to.spiffe_id) };
  const pod = findPodAt(mesh, to);
  return pod && judgeCall(mesh, pod, accessOf(connection), undefined, scopes);
}

export function callerOf({ from }: Connection): string {
  return from.spiffe_id || plaintextCaller;
}

export function accessOf(connection: Connection): Access {
  const { from, port } = connection;
  return {
    caller: callerOf(connection),
    address: from.address,
    port,
    request: requestOf(connection),
  };
}
