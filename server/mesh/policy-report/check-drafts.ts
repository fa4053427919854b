import type { MeshPolicy } from '../../../mesh/policy/resource.ts';
import { mapSteps } from '../report/steps.ts';
import { checkPolicies } from './check-policies.ts';
import { policyName } from '../policy/policy-set.ts';
import { inNamespace, resolvePolicy } from '../policy/resolve-policy.ts';
import type { JudgedMesh } from './verdict.ts';

/**
 * Checks the policies of a file, of either kind, in each namespace that they concern. If
 * `isComplete`, they also replace the other policies of their kinds and namespaces.
 */
export function* checkDrafts(
  mesh: JudgedMesh,
  given: readonly MeshPolicy[],
  sinceMs: number,
  isComplete: boolean,
) {
  const { callers, objects, policies } = mesh;
  // Keep the last of two policies with the same name, as kubectl would.
  const drafts = [...new Map(given.map((one) => [`${one.namespace}/${one.name}`, one])).values()];
  const repeated = [...new Set(given).difference(new Set(drafts))].map(
    (one) => `policy ${nameOf(one)}: it is given more than once, and only the last counts`,
  );
  const isInMesh = (name: string) =>
    objects.namespaces.get(name)?.mode !== undefined ||
    [...objects.podsByNamespace.of(name)].some(({ sidecar }) => sidecar !== undefined);
  const concerned = yield* mapSteps(drafts, ({ namespace, name, namespaceSelector: selector }) =>
    selector === undefined
      ? [namespace]
      : [...callers.namespacesMatching(selector), ...policies.selectedBy(name)].filter(isInMesh),
  );
  const clusterWide = drafts.filter(({ namespace }) => namespace === '').map(({ name }) => name);
  const pruned =
    isComplete && clusterWide.length > 0 ? policies.definedIn('').map(({ name }) => name) : [];
  concerned.push(
    ...(yield* mapSteps(pruned, (name) => policies.selectedBy(name).filter(isInMesh))),
  );
  const withdrawn = new Set([...clusterWide, ...pruned]);
  const effective = new Set<string>();
  const shared = Map.groupBy(
    yield* mapSteps(drafts, (draft) => ({ draft, policy: resolvePolicy(draft, callers) })),
    ({ draft }) => draft.namespace,
  );
  const checks = [];
  for (const namespace of new Set(concerned.flat())) {
    const ofCluster = (shared.get('') ?? []).filter(({ draft }) =>
      callers.isSelected(namespace, draft.namespaceSelector ?? []),
    );
    const resolved = yield* mapSteps(
      [...ofCluster, ...(shared.get(namespace) ?? [])],
      ({ draft, policy }) => inNamespace(draft, policy, namespace, callers),
    );
    const check = yield* checkPolicies(mesh, namespace, resolved, sinceMs, {
      withdrawn,
      prunesNamespace: isComplete && shared.has(namespace),
    });
    for (const policy of check.effective) effective.add(policyName(policy, namespace));
    checks.push({ namespace, ...check });
  }
  const idle = drafts
    .map(nameOf)
    .filter((name) => !effective.has(name))
    .map((name) => `policy ${name}: podSelector matches no pod with a sidecar`);
  return {
    namespaces: checks.map(({ namespace, gaps }) => ({ namespace, gaps })),
    cutOff: checks.flatMap((check) => check.cutOff),
    warnings: [...new Set([...repeated, ...idle, ...checks.flatMap((check) => check.warnings)])],
  };
}

function nameOf({ name, namespace }: MeshPolicy): string {
  return policyName({ name, isClusterWide: namespace === '' }, namespace);
}
