import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { matchesLabels } from '../../../common/kube/label-selector.ts';
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { isIgnored } from '../model/resource-wishes.ts';
import type { Resource } from '../model/resource.ts';
import { federationWinners } from '../plan/federation-plan.ts';
import { foreignReason, type Situation } from '../plan/situation.ts';
import { reasons, type Verdict } from './verdict.ts';

/** How the last fetch of a federated bundle ended; undefined before the first. */
export type FindFetch = (trustDomain: TrustDomain) => { readonly error?: unknown } | undefined;

/** The Ready condition of a resource, and the status fields of spire-controller-manager. */
export interface ResourceReport extends Verdict {
  readonly fields: object;
}

/** `verdicts` are those of the resource's wishes. */
export function resourceReport(
  situation: Situation,
  resource: Resource,
  verdicts: readonly (Verdict & { readonly subject: string })[],
  findFetch: FindFetch,
): ResourceReport {
  const byReason = Object.groupBy(verdicts, ({ reason }) => reason);
  const count = (reason: Verdict['reason']) => byReason[reason]?.length ?? 0;
  const fields = statusFields(situation, resource, verdicts.length, count);
  if (resource.fault !== undefined)
    return { fields, reason: 'InvalidSpec', message: resource.fault };
  const partner = resource.federation?.relationship.trustDomain;
  if (partner !== undefined)
    return { fields, ...federationVerdict(situation, resource, partner, findFetch) };
  // In a busy cluster the entry of some pod is always on its way.
  const [gravest] = reasons
    .filter((reason) => reason !== 'Pending' || count('Registered') === 0)
    .flatMap((reason) => byReason[reason]?.[0] ?? []);
  if (gravest === undefined) return { fields, reason: 'NotSelected', message: 'it selects no pod' };
  const { reason, subject, message } = gravest;
  if (resource.pods === undefined) return { fields, reason, message };
  return {
    fields,
    reason,
    message: `${count(reason)} of ${verdicts.length} pods, such as ${subject}: ${message}`,
  };
}

function statusFields(
  { model, settings }: Situation,
  { kind, pods: rule, fault }: Resource,
  all: number,
  count: (reason: Verdict['reason']) => number,
): object {
  if (kind === 'ClusterFederatedTrustDomain') return {};
  if (kind === 'ClusterStaticEntry') {
    return {
      rendered: fault === undefined,
      masked: count('Masked') > 0,
      set: count('Registered') > 0,
    };
  }
  const selected = [...model.objects.namespaces].filter(
    ([, labels]) => rule && matchesLabels(rule.namespaceSelector, labels),
  );
  const failures = count('EntryRefused') + count('NotOwned');
  return {
    stats: {
      namespacesSelected: selected.length,
      namespacesIgnored: selected.filter(([name]) => isIgnored(settings, name)).length,
      podsSelected: all,
      podEntryRenderFailures: count('RenderFailed'),
      entriesMasked: count('Masked'),
      entriesToSet: count('Registered') + count('Pending') + failures,
      entryFailures: failures,
    },
  };
}

function federationVerdict(
  situation: Situation,
  resource: Resource,
  partner: TrustDomain,
  findFetch: FindFetch,
): Verdict {
  const { source } = federationWinners(situation).get(partner) ?? resource;
  if (source !== resource.source)
    return { reason: 'Masked', message: `${source} names the same trust domain and is older` };
  const stored = situation.relationships.get(partner);
  if (stored !== undefined && stored.owner !== situation.settings.name) {
    return { reason: 'NotOwned', message: foreignReason('the relationship', stored.owner) };
  }
  const fetch = stored && findFetch(partner);
  if (fetch === undefined) return { reason: 'Pending', message: 'the bundle was not fetched yet' };
  if (fetch.error !== undefined) return { reason: 'FetchFailed', message: messageOf(fetch.error) };
  return { reason: 'Registered', message: 'the last fetch of the bundle succeeded' };
}
