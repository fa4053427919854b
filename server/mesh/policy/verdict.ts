import type { Labels } from '../../../common/kube/kube-object.ts';
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import {
  plaintextCaller,
  ruleAllows,
  selectPolicies,
  type Access,
} from '../../../mesh/policy/decision.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Pod } from '../model/facts.ts';
import { foreignDomainsOf } from '../model/federation.ts';
import type { MeshObjects } from '../model/mesh-objects.ts';
import { stableName, namespaceOf } from '../observations/fact.ts';
import type { ObservationMirror } from '../observations/observation-mirror.ts';
import type { Connection } from '../report/connection-log.ts';
import type { CallerIndex } from './caller-index.ts';
import { callerText } from './policy-text.ts';
import type { Policy, PolicySet } from './policy-set.ts';
import { findEnforcementGap } from './policy-status.ts';

/** The parts of a cluster's mesh that verdicts depend on. */
export interface JudgedMesh {
  readonly trustDomain: TrustDomain;
  readonly policies: PolicySet;
  readonly callers: CallerIndex;
  readonly objects: MeshObjects;
  readonly observations: ObservationMirror;
}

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

/** Evaluates a call against the policies of the called namespace. Returns undefined if none selects the pod and the caller is not foreign. */
export function judgeCall(
  { callers, trustDomain }: Pick<JudgedMesh, 'callers' | 'trustDomain'>,
  policies: readonly Policy[],
  call: Call,
): PolicyVerdict | undefined {
  const { caller, namespace, labels, port, request } = call;
  const selecting = selectPolicies(policies, labels);
  const enforcing = selecting.filter(({ isEnforcing }) => isEnforcing);
  if (enforcing.length === 0 && foreignDomainsOf(trustDomain, [caller]).length > 0)
    return {
      outcome: 'denied',
      message:
        'only an enforcing policy can allow a caller of another trust domain, and none selects the pod',
    };
  const deciding = enforcing.length > 0 ? enforcing : selecting;
  if (deciding.length === 0) return undefined;
  for (const { name, rules } of deciding) {
    const index = rules.findIndex((rule) => ruleAllows(rule, call));
    const limit = request === undefined && rules[index]?.http ? ', for some requests' : '';
    if (index >= 0)
      return {
        outcome: 'allowed',
        message: `by rules[${index}] of policy ${namespace}/${name}${limit}`,
      };
  }
  const listed = deciding.slice(0, maxNames).map(({ name }) => `${namespace}/${name}`);
  const more = deciding.length > maxNames ? [`${deciding.length - maxNames} more`] : [];
  const names = [...listed, ...more].join(' or ');
  const [method, path] = request?.split(' ') ?? [];
  const http =
    request === undefined
      ? ''
      : `, http: [{ methods: [${method}], pathPrefix: ${path?.endsWith(':') ? `'${path}'` : path} }]`;
  const rule = `{ from: [${callerText(callers.callerFor(caller, namespace))}], ports: [${port}]${http} }`;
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
  caller: string,
  pod: Pod,
  port: number,
  request?: string,
): PolicyVerdict | undefined {
  const { namespace, labels, sidecar } = pod;
  const isHttpPort = sidecar?.httpPorts.includes(port);
  const verdict = judgeCall(mesh, mesh.policies.of(namespace), {
    caller,
    namespace,
    labels,
    port,
    isHttpPort,
    request,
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
  const caller = callerOf(connection);
  const pod = mesh.objects.pods.get(to.name);
  if (pod !== undefined) return judgePodCall(mesh, caller, pod, port, requestOf(connection));
  const namespace = namespaceOf(to.name);
  const workload = mesh.observations.find('workload', stableName(to.workload));
  return (
    workload &&
    judgeCall(mesh, mesh.policies.of(namespace), {
      caller,
      namespace,
      labels: workload.labels,
      port,
      isHttpPort: workload.httpPorts.includes(port),
      request: requestOf(connection),
    })
  );
}

export function callerOf({ from }: Connection): string {
  return from.spiffe_id || plaintextCaller;
}

/** Returns the method and the start of the path if a sidecar reported a request, and not a connection. */
export function requestOf({ outcome, detail }: Connection): string | undefined {
  return (outcome === 'denied' || outcome === 'would_deny') && detail !== '' ? detail : undefined;
}

const maxNames = 8;
