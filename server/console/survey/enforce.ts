import type { MeshView } from '../../mesh/mesh-view.ts';
import { namespaceGaps, watchedSinceMs } from '../../mesh/observations/coverage.ts';
import { callerName } from '../../mesh/policy-report/check-calls.ts';
import { checkPolicies } from '../../mesh/policy-report/check-policies.ts';
import { findAuditGap } from '../../mesh/policy/size-limit.ts';
import type { Steps } from '../../mesh/report/steps.ts';
import type { Verdict } from '../sheet.ts';
import { count, dayMs, sentence, span, verdict } from '../wording.ts';

/**
 * Assesses whether the audited policies of a namespace can be enforced. Answers yes only if the observations support
 * it.
 */
export function* assessEnforce(mesh: MeshView, namespace: string, nowMs: number): Steps<Verdict> {
  const policies = mesh.policies.of(namespace);
  if (policies.length === 0)
    return verdict(
      'quiet',
      'No policy',
      'Every identity may call. Start with “mesh policy suggest”.',
    );
  const invalid = policies.find(({ errors }) => errors.length > 0);
  if (invalid !== undefined)
    return verdict(
      'bad',
      'Invalid policy',
      sentence(`policy ${invalid.name}: ${invalid.errors.join('. ')}`),
    );
  const audited = policies.filter(({ isEnforcing }) => !isEnforcing);
  if (audited.length === 0) return verdict('good', 'Already enforcing');
  // The namespace enforces first, and the cluster after it. Neither step may break a call.
  const own = audited.filter(({ isClusterWide }) => !isClusterWide);
  const checks = [];
  for (const drafts of own.length < audited.length ? [own, audited] : [own])
    checks.push(yield* checkPolicies(mesh, namespace, drafts, nowMs - mesh.retentionMs));
  const callers = new Set(checks.flatMap(({ cutOff }) => cutOff.map(callerName)));
  if (callers.size > 0)
    return verdict(
      'warn',
      'Not yet',
      `Enforcing would deny ${count(callers.size, 'caller')}: ${[...callers].slice(0, 5).join(', ')}.`,
    );
  const undecided = checks.flatMap((one) => one.gaps);
  const gaps = [...namespaceGaps(mesh, namespace, nowMs), ...undecided];
  const recent = gaps.find(({ until_ms: untilMs }) => nowMs - untilMs < dayMs);
  const caveat =
    recent?.message ?? findAuditGap(policies) ?? undecided.find(({ isPast }) => !isPast)?.message;
  if (caveat !== undefined) return verdict('quiet', 'Cannot tell', sentence(caveat));
  const watchedMs = nowMs - watchedSinceMs(mesh, namespace, nowMs);
  const finding = `No observed call would be denied, after ${span(watchedMs)} of watching`;
  if (watchedMs < minWatchMs)
    return verdict('quiet', 'Too early', `${finding}. A yes takes ${span(minWatchMs)}.`);
  const older = gaps.length > 0 ? ` with ${count(gaps.length, 'gap')}` : '';
  return verdict(
    'good',
    'Yes',
    `${finding}${older}. Mind callers that call less often, such as monthly jobs.`,
  );
}

const minWatchMs = 3_600_000;
