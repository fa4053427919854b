import { isInAny, spansOf } from '../../../mesh/policy/decision.ts';
import { meshLabel } from '../../../mesh/webhook/pod-spec.ts';
import type { Pod, Service } from '../model/facts.ts';
import { isComputed } from '../model/lasting-labels.ts';
import type { ReportObjects } from '../model/mesh-objects.ts';
import { policyName } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from './selecting.ts';

/** Returns a warning for each part of a valid policy that does not do what it seems to. `pods` are those that it selects. */
export function findMistakes(
  objects: ReportObjects,
  policy: Policy,
  pods: readonly Pod[],
  policiesOf: (namespace: string) => readonly Policy[],
): string[] {
  return [
    ...findReleaseLabels(policy),
    ...findStars(policy),
    ...findServicePorts(objects, policy, pods),
    ...findSilentAudit(policy, pods, policiesOf),
  ];
}

/** Returns a warning for each label of the selector that the next release or run will not have. */
export function findReleaseLabels({ selector }: Policy): string[] {
  return selector
    .filter(({ key, operator }) => operator === 'In' && isComputed(key))
    .map(
      ({ key }) =>
        `podSelector has the label ${key}, which changes with the next release or run; remove it`,
    );
}

function findStars({ rules }: Policy): string[] {
  return rules.flatMap(({ http = [] }, index) =>
    http.some((one) => one.path_prefix.includes('*'))
      ? `rules[${index}] has * in a pathPrefix, where it matches only a star; a prefix covers all paths below it, and {*} in path matches one segment`
      : [],
  );
}

function findServicePorts(
  objects: ReportObjects,
  { rules }: Policy,
  pods: readonly Pod[],
): string[] {
  const declared = pods.flatMap(({ ports }) => ports);
  const named = rules.flatMap(spansOf);
  const ofPods = new Set(declared.map(({ port }) => port));
  if (named.every(({ first, last }) => first === last && ofPods.has(first))) return [];
  const services = [...new Set(pods.flatMap((pod) => objects.servicesOf(pod)))];
  const byName = Map.groupBy(declared, ({ name }): number | string => name);
  const targetOf = ({ target }: Service['ports'][number]) =>
    byName.get(target)?.[0]?.port ?? target;
  const targets = new Set(services.flatMap(({ ports }) => ports.map(targetOf))).union(ofPods);
  return services
    .flatMap(({ key, ports }) =>
      ports
        .filter(({ port }) => !targets.has(port) && isInAny(named, port))
        .filter((one) => !isInAny(named, Number(targetOf(one))))
        .map(
          (one) =>
            `${one.port} is a port of Service ${key}, but rules need the pod's port, ${targetOf(one)}`,
        ),
    )
    .sort();
}

function findSilentAudit(
  policy: Policy,
  pods: readonly Pod[],
  policiesOf: (namespace: string) => readonly Policy[],
): string[] {
  if (policy.isEnforcing || isDefaultDeny(policy)) return [];
  for (const { key, namespace, labels } of pods.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const other = selecting(policiesOf(namespace), labels).find((one) => one.isEnforcing);
    if (other !== undefined)
      return [
        `in mode Audit it neither allows nor reports calls to pod ${key}, which the enforcing policy ${policyName(other, namespace)} selects`,
      ];
  }
  return [];
}

/** Returns true for a policy without rules that selects every pod with a sidecar. It is meant to stand beside the others. */
export function isDefaultDeny(policy: Policy): boolean {
  return policy.rules.length === 0 && selectsAll(policy);
}

export function selectsAll({ selector }: Policy): boolean {
  return selector.every(
    ({ key, operator, values }) =>
      key === meshLabel && operator === 'NotIn' && values.join() === 'disabled',
  );
}
