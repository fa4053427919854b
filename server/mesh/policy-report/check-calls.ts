/** Finds the observed calls that a change of policies would break, and those of which it cannot tell. */
import type { PodAccess } from '../../../mesh/access/pod-access.ts';
import type { Access } from '../../../mesh/policy/decision.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Route } from '../model/routes.ts';
import type { Gap } from '../observations/coverage.ts';
import { stableName } from '../observations/fact.ts';
import { presentName } from '../observations/present-name.ts';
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
  findPodAt,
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

/** What a change can mean for a call, the most serious first. */
const outcomesBySeverity = ['denied', 'unknown', 'before_audit', 'denied_today'] as const;

interface Finding {
  readonly outcome: (typeof outcomesBySeverity)[number];
  readonly message: string;
}

/** A pod that a changed policy selects, and who may call it after the change. */
interface Target {
  readonly pod: Called;
  readonly access: PodAccess<Policy>;
}

/**
 * Judges each call at every affected pod of its workload, and on every route that the change
 * switches between plaintext and mTLS. Only the most serious finding of a call is reported.
 */
export function* checkCalls(
  mesh: JudgedMesh,
  change: Change,
  workloads: readonly ObservedWorkload[],
): Steps<CallCheck> {
  const switched = yield* switchedRoutesOf(mesh, change);
  const before = mesh.policies.of(change.namespace);
  const allCalls = workloads.flatMap(({ calls }) => calls);
  const result: CallCheck = {
    cutOff: [],
    gaps: switched.map((route) => ({ message: switchText(route), until_ms: mesh.clock.now() })),
    warnings: omittedCallers(mesh, allCalls),
  };
  for (const workload of workloads) {
    const targets = yield* targetsOf(mesh, workload, before, change);
    for (const call of workload.calls) {
      yield;
      const atPods = targets.flatMap(
        (target) => checkCall(mesh, target, call, change.sinceMs) ?? [],
      );
      const onRoutes = switched.flatMap((route) => checkSwitch(mesh, route, call) ?? []);
      const finding = findMostSerious([...atPods, ...onRoutes]);
      if (finding !== undefined) addFinding(result, workload, call, finding);
    }
  }
  const gapsByMessage = new Map(result.gaps.map((gap) => [gap.message, gap]));
  return { ...result, gaps: [...gapsByMessage.values()] };
}

export function callerName({ from }: Connection): string {
  return from.workload || from.spiffe_id || 'an unknown client';
}

function* switchedRoutesOf(mesh: JudgedMesh, { namespace, after }: Change): Steps<Route[]> {
  const services = mesh.objects.servicesByNamespace.of(namespace);
  const routes = yield* mapSteps(services, (service) =>
    mesh.builder.switchedRoutes(service, after),
  );
  return routes.flat();
}

function* targetsOf(
  mesh: JudgedMesh,
  workload: ObservedWorkload,
  before: readonly Policy[],
  { changed, after }: Change,
): Steps<Target[]> {
  const pods = yield* distinctMembers(workload.members, changed, before, after);
  return pods
    .filter(({ labels }) => selecting(changed, labels).length > 0)
    .map((pod) => ({ pod, access: accessTo(mesh, pod, after) }));
}

function findMostSerious(findings: readonly Finding[]): Finding | undefined {
  const rankOf = ({ outcome }: Finding) => outcomesBySeverity.indexOf(outcome);
  return findings.toSorted((a, b) => rankOf(a) - rankOf(b))[0];
}

function addFinding(
  { cutOff, gaps, warnings }: CallCheck,
  workload: ObservedWorkload,
  call: Connection,
  { outcome, message }: Finding,
): void {
  const subject = `calls from ${callerName(call)} to ${workload.name}:${call.port}`;
  const cannotTell = `cannot tell for ${subject}: ${message}`;
  switch (outcome) {
    case 'denied':
      cutOff.push({ ...call, policy: { outcome, message } });
      break;
    case 'unknown':
      gaps.push({ message: cannotTell, until_ms: call.last_seen_ms });
      break;
    case 'before_audit':
      gaps.push({ message: cannotTell, until_ms: call.otherRulesUntilMs ?? 0, isPast: true });
      break;
    case 'denied_today':
      warnings.push(`earlier ${subject} are denied already: ${message}`);
      break;
  }
}

/** Returns undefined if the change does not break the connection at this pod. */
function checkCall(
  mesh: JudgedMesh,
  target: Target,
  connection: Connection,
  sinceMs: number,
): Finding | undefined {
  const { pod, access } = target;
  const call = accessOf(connection);
  const bypassesSidecar = hasPort(pod.sidecar?.excludedPorts ?? [], call.port);
  if (bypassesSidecar) return undefined;

  const { outcome } = access.decide(call);
  const isDecidedWithoutPolicies = ['open', 'refused', 'blocked'].includes(outcome);
  if (isDecidedWithoutPolicies) return undefined;
  if (outcome !== 'allowed') {
    const { message = '' } = judgeCall(mesh, pod, call, access) ?? {};
    if (outcome === 'unknown') return { outcome, message };
    return { outcome: isDeniedAlready(mesh, pod, call) ? 'denied_today' : 'denied', message };
  }

  // The newest call is allowed. The connection also stands for earlier ones, and their requests.
  const earlierCalls = callsFromEarlierNetworks(connection, sinceMs);
  if (earlierCalls.some((earlier) => access.decide(earlier).outcome !== 'allowed'))
    return {
      outcome: 'unknown',
      message: 'some came from other addresses, which may be outside the cidrs',
    };
  return checkRequests(mesh, target, connection, [call, ...earlierCalls], sinceMs);
}

function isDeniedAlready(mesh: JudgedMesh, pod: Called, call: Access): boolean {
  // A file in a folder of policies holds once it is saved, so today's denial may be the file's own.
  if (mesh.manifests !== undefined) return false;
  return judgeCall(mesh, pod, call)?.outcome === 'denied';
}

function callsFromEarlierNetworks(connection: Connection, sinceMs: number): Access[] {
  return Object.entries(connection.earlierNetworks ?? {})
    .filter(([, lastMs]) => lastMs >= sinceMs)
    .map(([network]) => ({ ...accessOf(connection), address: network || undefined }));
}

/**
 * Checks allowed calls whose requests are not known. A sidecar does not report the requests that
 * its present rules allow, so the new rules must allow all of those.
 */
function checkRequests(
  mesh: JudgedMesh,
  { pod, access }: Target,
  connection: Connection,
  calls: readonly Access[],
  sinceMs: number,
): Finding | undefined {
  const limitedByHttpRules = calls.filter((call) => !call.request && !access.allowsRequests(call));
  if (limitedByHttpRules.length === 0) return undefined;

  const notAudited: Finding = {
    outcome: 'unknown',
    message: 'their requests were not audited against these http rules',
  };
  const unreported = findUnreportedRequests(mesh, pod, accessOf(connection));
  if (unreported === undefined) return notAudited;
  const wasSeenUnderPresentRules = unreported.digest === connection.requestRules;
  if (!wasSeenUnderPresentRules) return notAudited;
  const allowsAllUnreported = limitedByHttpRules.every((call) =>
    access.allowsRequests(call, unreported.on(call)),
  );
  if (!allowsAllUnreported) return notAudited;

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
  const becomesMtls = outcome === 'plain' && route.decision.kind === 'mtls';
  if (!becomesMtls) return undefined;
  if (findPodAt(mesh, from)?.sidecar === undefined) return undefined;
  const called = presentName(mesh.observations, to.workload);
  const usesRoute = route.backends.some(
    (backend) => backend.port === port && stableName(backend.pod.workload) === called,
  );
  return usesRoute ? { outcome: 'denied', message: switchText(route) } : undefined;
}

function switchText({ service, port, decision }: Route): string {
  const start = `sidecars would call port ${port} of Service ${service.key}`;
  return decision.kind === 'mtls'
    ? `${start} with mTLS, which not all its pods take, and which no rule for plaintext allows`
    : `${start} in plaintext, which no rule for an identity allows`;
}
