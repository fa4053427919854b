import { matchesRequirements } from '../../../common/kube/label-selector.ts';
import { anyAddress, plaintextCaller, ruleAllows, spansOf } from '../../../mesh/policy/decision.ts';
import { portsText } from '../../../mesh/sidecar/sidecar.ts';
import type { Pod } from '../model/facts.ts';
import { findMissingBundle, foreignDomainsOf, type Federation } from '../model/federation.ts';
import type { MeshObjects } from '../model/mesh-objects.ts';
import { findDependencyPods, type ServerDependency } from '../model/server-dependencies.ts';
import { findMistakes } from './policy-mistakes.ts';
import type { Policy, PolicySet } from './policy-set.ts';
import { staleTableMessage, type SidecarStates } from './sidecar-states.ts';
import { findClusterLimitWarning } from './size-limit.ts';

export interface StatusMesh extends Federation {
  readonly sidecars: SidecarStates;
  readonly objects: MeshObjects;
  readonly policies: PolicySet;
  readonly dependencies?: readonly ServerDependency[] | undefined;
}

/** The status of a MeshPolicy, without the times and generations of its conditions. */
export interface PolicyStatus {
  readonly selectedPods: number;
  readonly enforcedPods: number;
  /** `KIND/NAME` of the owners of the selected pods, after `NAMESPACE/` for a ClusterMeshPolicy. */
  readonly workloads: readonly string[];
  readonly warnings: readonly string[];
  readonly conditions: readonly [enforced: Condition, valid: Condition];
}

interface Condition {
  readonly type: 'Enforced' | 'Valid';
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

/** Returns why policies have no effect on a pod; undefined if its sidecar enforces them. */
export function findEnforcementGap({ sidecar }: Pod): string | undefined {
  if (sidecar === undefined) return 'no sidecar';
  return sidecar.protocol < 2
    ? 'the sidecar is too old to enforce policies; restart the pod'
    : undefined;
}

/** Returns the status of a policy in one namespace, or for the empty one that of a ClusterMeshPolicy as a whole. */
export function statusIn(mesh: StatusMesh, namespace: string, policy: Policy): PolicyStatus {
  const { objects, policies } = mesh;
  if (namespace !== '') return policyStatus(mesh, policy, objects.podsByNamespace.of(namespace));
  const selected = policies.selectedBy(policy.name);
  // A policy for all namespaces would never count as enforced if the pods that are not meant to be in the mesh counted.
  const pods = selected.flatMap((name) => {
    const isMeshed = objects.namespaces.get(name)?.mode !== undefined;
    return [...objects.podsByNamespace.of(name)].filter(
      ({ sidecar, exemption }) => sidecar !== undefined || (isMeshed && exemption === undefined),
    );
  });
  // A copy has an error of its own if it does not fit into its namespace.
  const copies = selected.flatMap((name) =>
    policies.of(name).filter((one) => one.isClusterWide && one.name === policy.name),
  );
  const errors = new Set([policy, ...copies].flatMap((one) => one.errors));
  const status = policyStatus(mesh, { ...policy, errors: [...errors] }, pods);
  const warning = findClusterLimitWarning(policy, selected.length);
  if (warning === undefined) return status;
  return { ...status, warnings: [warning, ...status.warnings].slice(0, maxListed) };
}

/** Computes a policy's status: the pods that it selects, those whose sidecars have accepted it, and warnings where it is not fully effective. */
export function policyStatus(mesh: StatusMesh, policy: Policy, all: Iterable<Pod>): PolicyStatus {
  const pods = [...all].filter(({ labels }) => matchesRequirements(policy.selector, labels));
  const enforceable = pods.filter((pod) => findEnforcementGap(pod) === undefined);
  const gaps = describePods(pods, findEnforcementGap);
  const running = enforceable.filter((pod) => mesh.sidecars.needsProof(pod));
  const proofs = new Map(running.map((pod) => [pod, mesh.sidecars.findMissingProof(pod)]));
  const unproved = policy.isEnforcing ? running.filter((pod) => proofs.get(pod)) : [];
  const unprovedLines = describePods(unproved, (pod) => proofs.get(pod)?.message);
  const reasons = new Set<string | undefined>(unproved.map((pod) => proofs.get(pod)?.reason));
  if (gaps.length > 0) reasons.add('NotEnforced');
  const stale = running.filter((pod) => mesh.sidecars.hasStaleTable(pod));
  const workloads = new Set(
    pods.map(({ workload }) => (policy.isClusterWide ? workload : workload.replace(/.*?\//, ''))),
  );
  const foreign = foreignDomainsOf(
    mesh.trustDomain,
    policy.rules.flatMap(({ callers }) => callers),
  );
  const needed = findDependencyPods(mesh);
  const warnings = [
    ...describePods(needed.size > 0 ? enforceable : [], (pod) => {
      const warning = needed.get(pod);
      return warning && `${warning.message}; ${warning.fix}`;
    }),
    ...policy.unresolved.map((caller) => `${caller} has no registered identity and allows nobody`),
    ...gaps,
    ...describePods(stale, () => staleTableMessage),
    ...findTooManyGrants(policy),
    ...findMistakes(mesh.objects, policy, pods, (namespace) => mesh.policies.of(namespace)),
    ...describePods(enforceable, findBypass),
    ...describePods(foreign.length > 0 ? enforceable : [], (pod) =>
      pod.sidecar?.isFederated
        ? findMissingBundle(mesh, pod, foreign)
        : 'refuses callers of other trust domains, although a rule allows them; annotate it with sigil/federated-callers=true',
    ),
    ...describePods(enforceable, (pod) => findClosedPermissivePort(policy, pod)),
    ...describePods(enforceable, (pod) => findIneffectiveHttpRule(policy, pod)),
    ...describePods(policy.isEnforcing ? enforceable : [], findOpenStart),
    ...describePods(allowsPlaintext(policy) ? enforceable : [], findPlaintextRefusal),
  ];
  return {
    selectedPods: pods.length,
    enforcedPods: policy.isEnforcing ? running.length - unproved.length : 0,
    workloads: [...workloads].sort().slice(0, maxListed),
    warnings: warnings.slice(0, maxListed),
    conditions: [
      {
        type: 'Enforced',
        ...enforcedCondition(policy, running.length, reasons, [...gaps, ...unprovedLines]),
      },
      { type: 'Valid', ...validCondition(policy) },
    ],
  };
}

type State = Omit<Condition, 'type'>;

/** The reasons for which an enforcing policy is not in effect on a pod. The first that applies to any pod is shown. */
const reasonsByWeight = [
  'NotEnforced',
  'Rejected',
  'DatastoreUnavailable',
  'AgentDisconnected',
  'StaleTable',
  'Pending',
];

function enforcedCondition(
  { isEnforcing }: Policy,
  runningPods: number,
  reasons: ReadonlySet<string | undefined>,
  lines: readonly string[],
): State {
  if (!isEnforcing)
    return { status: 'False', reason: 'Audit', message: 'the policy denies nothing in mode Audit' };
  const reason = reasonsByWeight.find((one) => reasons.has(one));
  if (reason !== undefined)
    return { status: 'False', reason, message: lines.slice(0, maxListed).join('. ') };
  if (runningPods === 0)
    return { status: 'False', reason: 'NoPods', message: 'podSelector matches no running pod' };
  return {
    status: 'True',
    reason: 'Enforced',
    message: 'the sidecar of every selected pod has accepted this generation',
  };
}

function validCondition({ errors }: Policy): State {
  return errors.length === 0
    ? { status: 'True', reason: 'Valid', message: 'every field is understood' }
    : { status: 'False', reason: 'InvalidSpec', message: errors.join('. ').slice(0, 1024) };
}

function findTooManyGrants(policy: Policy): string[] {
  const count = policy.rules.reduce(
    (sum, rule) => sum + rule.callers.length * Math.max(1, spansOf(rule).length),
    0,
  );
  if (count <= maxCheapGrants) return [];
  return [
    `allows ${count} pairs of caller and port; above ${maxCheapGrants}, each change is costly for the sidecars. A rule without ports counts once for each caller`,
  ];
}

function findBypass({ sidecar }: Pod): string | undefined {
  const ports = portsText(sidecar?.excludedPorts ?? []);
  return ports === '' ? undefined : `excluded ports bypass the sidecar and every policy: ${ports}`;
}

/** Returns a warning for a pod that was admitted before an enforcing policy selected it. */
export function findOpenStart({ sidecar }: Pod): string | undefined {
  return sidecar?.waitsForPolicy === false
    ? 'accepts every caller if its sidecar starts while the agent is down; restart the pod to keep it closed in that case'
    : undefined;
}

function findClosedPermissivePort({ rules }: Policy, { sidecar }: Pod): string | undefined {
  const [port] =
    sidecar?.permissivePorts.find(
      ([first]) =>
        !rules.some((rule) =>
          ruleAllows(rule, {
            caller: plaintextCaller,
            address: anyAddress,
            port: first,
            isHttpPort: true,
          }),
        ),
    ) ?? [];
  return port === undefined
    ? undefined
    : `probes and other plaintext clients of the permissive port ${port} are denied, unless another policy allows them`;
}

function findIneffectiveHttpRule({ rules }: Policy, { sidecar }: Pod): string | undefined {
  const httpPorts = sidecar?.httpPorts ?? [];
  const index = rules.findIndex(
    ({ http, ports }) =>
      http !== undefined &&
      (httpPorts.length === 0 || ports.some((port) => !httpPorts.includes(port))),
  );
  return index < 0
    ? undefined
    : `rules[${index}] has http, and allows nothing on a port that sigil/http-ports does not name`;
}

function findPlaintextRefusal({ sidecar }: Pod): string | undefined {
  return sidecar?.mode === 'strict' && sidecar.permissivePorts.length === 0
    ? 'strict mode refuses plaintext callers, although a rule allows them'
    : undefined;
}

function allowsPlaintext({ rules }: Policy): boolean {
  return rules.some(({ callers }) => callers.some((one) => one.startsWith(plaintextCaller)));
}

/** Returns one line for each distinct finding, with the first pod that has it. */
export function describePods(
  pods: readonly Pod[],
  find: (pod: Pod) => string | undefined,
): string[] {
  const lines = [...Map.groupBy(pods, find)].flatMap(([finding, group]) => {
    if (finding === undefined) return [];
    const [first] = group.map(({ key }) => key).sort();
    return `pod ${first}${group.length > 1 ? ` and ${group.length - 1} more` : ''}: ${finding}`;
  });
  return lines.sort();
}

const maxListed = 32;
/** Up to here, a change costs a sidecar under half a second of CPU; see docs/performance.md. */
const maxCheapGrants = 2_000;
