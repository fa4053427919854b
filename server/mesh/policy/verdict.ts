import type { Labels } from '../../../common/kube/kube-object.ts';
import {
  anyAddress,
  plaintextCaller,
  ruleAllows,
  selectPolicies,
  type Access,
} from '../../../mesh/policy/decision.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import { requestOf } from '../../../mesh/connections/requests.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod } from '../model/facts.ts';
import { foreignDomainsOf } from '../model/federation.ts';
import { stableName, namespaceOf } from '../observations/fact.ts';
import type { Connection } from '../report/connection-log.ts';
import { isDefaultDeny } from './policy-mistakes.ts';
import { flowText, requestRuleOf } from './policy-text.ts';
import { policyName } from './policy-set.ts';
import type { Policy } from './resolve-policy.ts';
import { findEnforcementGap } from './policy-status.ts';

/** The parts of a cluster's mesh that verdicts depend on. */
export type JudgedMesh = Pick<
  MeshView,
  'trustDomain' | 'policies' | 'callers' | 'objects' | 'observations'
>;

export interface PolicyVerdict {
  /** `would_deny`: only mode Audit, or a sidecar that cannot enforce, lets the call through. */
  readonly outcome: 'allowed' | 'would_deny' | 'denied';
  readonly message: string;
}

interface Call extends Access {
  /** The namespace and labels are those of the called pod. */
  readonly namespace: string;
  readonly labels: Labels;
}

/** Returns the enforcing policies that select a pod; or, if there are none, those in mode Audit. */
export function decidingPolicies(policies: readonly Policy[], labels: Labels): Policy[] {
  const selecting = selectPolicies(policies, labels);
  const enforcing = selecting.filter(({ isEnforcing }) => isEnforcing);
  return enforcing.length > 0 ? enforcing : selecting;
}

/** Evaluates a call against the policies of the called namespace. Returns undefined if none selects the pod, and the caller is neither foreign nor blocked. */
export function judgeCall(
  { callers, trustDomain }: Pick<JudgedMesh, 'callers' | 'trustDomain'>,
  policies: readonly Policy[],
  call: Call,
): PolicyVerdict | undefined {
  const { caller, namespace, labels, port, request } = call;
  if (callers.blocked.has(caller))
    return { outcome: 'denied', message: `${caller} is blocked; "sigil unblock" lifts that` };
  const deciding = decidingPolicies(policies, labels);
  const enforcing = deciding.filter(({ isEnforcing }) => isEnforcing);
  if (enforcing.length === 0 && foreignDomainsOf(trustDomain, [caller]).length > 0)
    return {
      outcome: 'denied',
      message:
        'only an enforcing policy can allow a caller of another trust domain, and none selects the pod',
    };
  if (deciding.length === 0) return undefined;
  for (const policy of deciding) {
    const index = policy.rules.findIndex((rule) => ruleAllows(rule, call));
    const rule = policy.rules[index];
    if (rule === undefined) continue;
    const limits = [
      request === undefined && rule.http ? ', for some requests' : '',
      call.address === anyAddress && !rule.callers.includes(caller)
        ? ', if the client is in its cidrs'
        : '',
    ];
    const message = `by rules[${index}] of policy ${policyName(policy, namespace)}${limits.join('')}`;
    return { outcome: 'allowed', message };
  }
  // A new rule belongs into the workload's own policy, if it has one.
  const named = deciding.every(isDefaultDeny)
    ? deciding
    : deciding.filter((one) => !isDefaultDeny(one));
  const listed = named.slice(0, maxNames).map((one) => policyName(one, namespace));
  const more = named.length > maxNames ? [`${named.length - maxNames} more`] : [];
  const names = [...listed, ...more].join(' or ');
  const http = request === undefined ? undefined : requestRuleOf(request);
  const rule = flowText({
    from: [callers.callerFor(caller, namespace)],
    ports: [port],
    http: http && [http],
  });
  const advice =
    caller === plaintextCaller
      ? `make the call mTLS; or, to admit every plaintext client, add ${rule}`
      : `to allow it, add ${rule}`;
  return {
    outcome: enforcing.length > 0 ? 'denied' : 'would_deny',
    message: `no rule of policy ${names} allows it; ${advice}`,
  };
}

/** Evaluates a call to a running pod, whose sidecar may not enforce the verdict. */
export function judgePodCall(
  mesh: JudgedMesh,
  pod: Pod,
  access: Access,
): PolicyVerdict | undefined {
  const { namespace, labels, sidecar } = pod;
  const { port } = access;
  const isHttpPort = sidecar?.httpPorts.includes(port);
  const verdict = judgeCall(mesh, mesh.policies.of(namespace), {
    ...access,
    namespace,
    labels,
    isHttpPort,
  });
  const gap = hasPort(sidecar?.excludedPorts ?? [], port)
    ? `port ${port} bypasses the sidecar`
    : findEnforcementGap(pod);
  return verdict?.outcome === 'denied' && gap !== undefined
    ? {
        outcome: 'would_deny',
        message: `not enforced on pod ${pod.key} (${gap}): ${verdict.message}`,
      }
    : verdict;
}

/** Evaluates an observed connection against the current policies. Returns undefined if policies played no part in its outcome. */
export function judgeConnection(
  mesh: JudgedMesh,
  connection: Connection,
): PolicyVerdict | undefined {
  const { to, port, outcome } = connection;
  if (!['mtls', 'plain', 'denied', 'would_deny'].includes(outcome)) return undefined;
  const access = accessOf(connection);
  const pod = mesh.objects.pods.get(to.name);
  if (pod !== undefined) return judgePodCall(mesh, pod, access);
  const namespace = namespaceOf(to.name);
  const workload = mesh.observations.find('workload', stableName(to.workload));
  return (
    workload &&
    judgeCall(mesh, mesh.policies.of(namespace), {
      ...access,
      namespace,
      labels: workload.labels,
      isHttpPort: workload.httpPorts.includes(port),
    })
  );
}

export function callerOf({ from }: Connection): string {
  return from.spiffe_id || plaintextCaller;
}

/** A public address is not recorded. Such a call is taken to come from a rule's networks, unless a sidecar has denied it. */
export function accessOf(connection: Connection): Access {
  const { from, port, outcome } = connection;
  const address = from.address ?? (outcome === 'denied' ? undefined : anyAddress);
  return { caller: callerOf(connection), address, port, request: requestOf(connection) };
}

const maxNames = 8;
