/** Finds the observed calls that a change of policies would break, and those of which it cannot tell. */
import type { PodAccess } from '../../../mesh/access/pod-access.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Route } from '../model/routes.ts';
import type { Gap } from '../observations/coverage.ts';
import { stableName } from '../observations/fact.ts';
import type { Connection } from '../report/connection-log.ts';
import { mapSteps, type Steps } from '../report/steps.ts';
import { omittedCallers } from './blocks.ts';
import { distinctMembers, type ObservedWorkload } from './observed-workloads.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from './selecting.ts';
import { findUnreportedRequests } from './unreported-requests.ts';
import {
  accessOf,
  accessTo,
  findStoredPod,
  judgeCall,
  type Called,
  type JudgedMesh,
  type PolicyVerdict,
} from './verdict.ts';

interface Change {
  readonly namespace: string;
  /** The enforcing policies after the change. */
  readonly after: readonly Policy[];
  /** The policies that it adds or removes. */
  readonly changed: readonly Policy[];
  readonly sinceMs: number;
}

export interface CallCheck {
  readonly cutOff: (Connection & { readonly policy: PolicyVerdict })[];
  /** `isPast` marks a gap that concerns only calls from before an audit. */
  readonly gaps: (Gap & { readonly isPast?: boolean })[];
  readonly warnings: string[];
}

interface Finding {
  readonly outcome: 'denied' | 'unknown' | 'before_audit' | 'denied_today';
  readonly message: string;
}

export function* checkCalls(
  mesh: JudgedMesh,
  change: Change,
  workloads: readonly ObservedWorkload[],
): Steps<CallCheck> {
  const { namespace, after, changed, sinceMs } = change;
  const switched = (yield* mapSteps(mesh.objects.servicesByNamespace.of(namespace), (service) =>
    mesh.builder.switchedRoutes(service, after),
  )).flat();
  const before = mesh.policies.of(namespace);
  const cutOff: CallCheck['cutOff'] = [];
  const gaps: CallCheck['gaps'] = [...new Set(switched.map(switchText))].map((message) => ({
    message,
    until_ms: mesh.clock.now(),
  }));
  const warnings = omittedCallers(
    mesh,
    workloads.flatMap(({ calls }) => calls),
  );
  for (const { name, members, calls } of workloads) {
    const concerned = (yield* distinctMembers(members, changed, before, after))
      .filter(({ labels }) => selecting(changed, labels).length > 0)
      .map((pod) => [pod, accessTo(mesh, pod, after)] as const);
    for (const call of calls) {
      yield;
      const findings = [
        ...concerned.flatMap(([pod, access]) => checkCall(mesh, pod, access, call, sinceMs) ?? []),
        ...switched.flatMap((route) => checkSwitch(mesh, route, call) ?? []),
      ];
      const [denied, unknown, past, known] = [
        'denied',
        'unknown',
        'before_audit',
        'denied_today',
      ].map((outcome) => findings.find((one) => one.outcome === outcome)?.message);
      const subject = `calls from ${callerName(call)} to ${name}:${call.port}`;
      if (denied) cutOff.push({ ...call, policy: { outcome: 'denied', message: denied } });
      else if (unknown)
        gaps.push({
          message: `cannot tell for ${subject}: ${unknown}`,
          until_ms: call.last_seen_ms,
        });
      else if (past)
        gaps.push({
          message: `cannot tell for ${subject}: ${past}`,
          until_ms: call.otherRulesUntilMs ?? 0,
          isPast: true,
        });
      else if (known) warnings.push(`earlier ${subject} are denied already: ${known}`);
    }
  }
  return { cutOff, gaps: [...new Map(gaps.map((gap) => [gap.message, gap])).values()], warnings };
}

export function callerName({ from }: Connection): string {
  return from.workload || from.spiffe_id || 'an unknown client';
}

function checkCall(
  mesh: JudgedMesh,
  pod: Called,
  access: PodAccess<Policy>,
  connection: Connection,
  sinceMs: number,
): Finding | undefined {
  const call = accessOf(connection);
  const { outcome } = access.decide(call);
  if (
    ['open', 'refused', 'blocked'].includes(outcome) ||
    hasPort(pod.sidecar?.excludedPorts ?? [], call.port)
  )
    return undefined;
  if (outcome !== 'allowed') {
    const { message = '' } = judgeCall(mesh, pod, call, access) ?? {};
    if (outcome === 'unknown') return { outcome, message };
    // A file in a folder of policies holds once it is saved, so there today's denial may be the file's own.
    const isOld = mesh.manifests === undefined && judgeCall(mesh, pod, call)?.outcome === 'denied';
    return { outcome: isOld ? 'denied_today' : 'denied', message };
  }
  const earlier = Object.entries(connection.earlierNetworks ?? {})
    .filter(([, lastMs]) => lastMs >= sinceMs)
    .map(([network]) => ({ ...call, address: network || undefined }));
  if (earlier.some((one) => access.decide(one).outcome !== 'allowed'))
    return {
      outcome: 'unknown',
      message: 'some came from other addresses, which may be outside the cidrs',
    };
  const limited = [call, ...earlier].filter((one) => !one.request && !access.allowsRequests(one));
  if (limited.length === 0) return undefined;
  const unreported = findUnreportedRequests(mesh, pod, call);
  const isCovered =
    unreported !== undefined &&
    unreported.digest === connection.requestRules &&
    limited.every((one) => access.allowsRequests(one, unreported.on(one)));
  if (!isCovered)
    return {
      outcome: 'unknown',
      message: 'their requests were not audited against these http rules',
    };
  const { otherRulesUntilMs: untilMs = -Infinity } = connection;
  if (untilMs < sinceMs) return undefined;
  return {
    outcome: 'before_audit',
    message: `their requests until ${new Date(untilMs).toISOString()} were not audited against these http rules; -since leaves them out`,
  };
}

/** The plaintext call of a sidecar follows its route, and as mTLS it fails at each pod that takes none. */
function checkSwitch(
  mesh: JudgedMesh,
  route: Route,
  { from, to, port, outcome }: Connection,
): Finding | undefined {
  const caller = mesh.objects.pods.get(from.name) ?? findStoredPod(mesh, stableName(from.workload));
  const isRouted =
    caller?.sidecar !== undefined &&
    route.backends.some((one) => one.port === port && one.pod.workload === to.workload);
  return isRouted && outcome === 'plain' && route.decision.kind === 'mtls'
    ? { outcome: 'denied', message: switchText(route) }
    : undefined;
}

function switchText({ service, port, decision }: Route): string {
  const start = `sidecars would call port ${port} of Service ${service.key}`;
  return decision.kind === 'mtls'
    ? `${start} with mTLS, which not all its pods take, and which no rule for plaintext allows`
    : `${start} in plaintext, which no rule for an identity allows`;
}
