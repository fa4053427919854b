import { findEnforcementGap, PodAccess } from '../../../mesh/access/pod-access.ts';
import { plaintextCaller, spansOf, isInAny, type PortSpan } from '../../../mesh/policy/decision.ts';
import { portsText, hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Pod } from '../model/facts.ts';
import { findMissingBundle, foreignDomainsOf, type Federation } from '../model/federation.ts';
import { findDependencyPods, type ServerDependency } from '../model/server-dependencies.ts';
import type { ReportInput } from '../report/report-input.ts';
import { describeFindings, findingsOf, type PodFinding } from './pod-findings.ts';
import { findMistakes } from './policy-mistakes.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { staleTableMessage } from './sidecar-states.ts';
import { findClusterLimitWarning } from '../policy/size-limit.ts';

export interface StatusMesh
  extends Federation, Pick<ReportInput, 'sidecars' | 'objects' | 'policies'> {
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

/** What the pods of one namespace add to the status of a policy. */
export interface Tally {
  readonly selected: number;
  readonly running: number;
  readonly enforced: number;
  readonly reasons: readonly (string | undefined)[];
  readonly workloads: readonly string[];
  readonly mistakes: readonly string[];
  readonly dependencies: readonly PodFinding[];
  /** The pods that cannot enforce any policy. */
  readonly gaps: readonly PodFinding[];
  /** The pods whose sidecars are not known to have accepted their present policies. */
  readonly unproved: readonly PodFinding[];
  readonly stale: readonly PodFinding[];
  /** One list for each kind of warning. */
  readonly warnings: readonly (readonly PodFinding[])[];
}

/**
 * Returns the status of a policy in one namespace, or for the empty one that of a ClusterMeshPolicy as a whole. `tallyIn`
 * can supply that policy's tallies from a cache.
 */
export function statusIn(
  mesh: StatusMesh,
  namespace: string,
  policy: Policy,
  tallyIn = (name: string) => clusterTally(mesh, name, policy),
): PolicyStatus {
  const { objects, policies } = mesh;
  if (namespace !== '')
    return statusOf(policy, [
      tallyOf(mesh, policy, objects.podsMatching(namespace, policy.selector)),
    ]);
  const selected = policies.selectedBy(policy.name);
  // A copy has an error of its own if it does not fit into its namespace.
  const copies = selected.flatMap((name) =>
    policies.of(name).filter((one) => one.isClusterWide && one.name === policy.name),
  );
  const errors = new Set([policy, ...copies].flatMap((one) => one.errors));
  // The empty tally has the mistakes that need no pod.
  return statusOf({ ...policy, errors: [...errors] }, [
    tallyOf(mesh, policy, []),
    ...selected.map(tallyIn),
  ]);
}

/** Returns the tally of a ClusterMeshPolicy in one of its namespaces. */
export function clusterTally(mesh: StatusMesh, namespace: string, policy: Policy): Tally {
  // A policy for all namespaces would never count as enforced if the pods that are not meant to be in the mesh counted.
  const isMeshed = mesh.objects.namespaces.get(namespace)?.mode !== undefined;
  const pods = mesh.objects
    .podsMatching(namespace, policy.selector)
    .filter(
      ({ sidecar, exemption }) => sidecar !== undefined || (isMeshed && exemption === undefined),
    );
  return tallyOf(mesh, policy, pods);
}

/** `pods` are those that the policy selects. */
function tallyOf(mesh: StatusMesh, policy: Policy, pods: readonly Pod[]): Tally {
  const enforceable = pods.filter((pod) => findEnforcementGap(pod) === undefined);
  const running = enforceable.filter((pod) => mesh.sidecars.needsProof(pod));
  const proofs = new Map(running.map((pod) => [pod, mesh.sidecars.findMissingProof(pod)]));
  const unproved = policy.isEnforcing ? running.filter((pod) => proofs.get(pod)) : [];
  const ownPrefix = `spiffe://${mesh.trustDomain}/`;
  const others = policy.rules.flatMap(({ callers }) =>
    callers.filter((id) => !id.startsWith(ownPrefix)),
  );
  const foreign = foreignDomainsOf(mesh.trustDomain, others);
  const allowsPlaintext = others.some((one) => one.startsWith(plaintextCaller));
  const needed = findDependencyPods(mesh);
  return {
    selected: pods.length,
    running: running.length,
    enforced: policy.isEnforcing ? running.length - unproved.length : 0,
    reasons: [...new Set(unproved.map((pod) => proofs.get(pod)?.reason))],
    workloads: [...new Set(pods.map(({ workload }) => workload))].sort().slice(0, maxListed),
    mistakes: findMistakes(mesh.objects, policy, pods, (namespace) => mesh.policies.of(namespace)),
    dependencies: findingsOf(enforceable, (pod) => {
      const warning = needed.get(pod);
      return warning && `${warning.message}; ${warning.fix}`;
    }),
    gaps: findingsOf(pods, findEnforcementGap),
    unproved: findingsOf(unproved, (pod) => proofs.get(pod)?.message),
    stale: findingsOf(running, (pod) =>
      mesh.sidecars.hasStaleTable(pod) ? staleTableMessage : undefined,
    ),
    warnings: [
      findingsOf(enforceable, findBypass),
      findingsOf(foreign.length > 0 ? enforceable : [], (pod) =>
        pod.sidecar?.isFederated
          ? findMissingBundle(mesh, pod, foreign)
          : 'refuses callers of other trust domains, although a rule allows them; annotate it with sigil/federated-callers=true',
      ),
      findingsOf(enforceable, (pod) => findClosedPermissivePort(policy, pod)),
      findingsOf(enforceable, (pod) => findIneffectiveHttpRule(policy, pod)),
      findingsOf(policy.isEnforcing ? enforceable : [], findOpenStart),
      findingsOf(allowsPlaintext ? enforceable : [], findPlaintextRefusal),
    ],
  };
}

/** Adds up a policy's status: the pods that it selects, those whose sidecars have accepted it, and warnings where it is not fully effective. */
function statusOf(policy: Policy, tallies: readonly [Tally, ...Tally[]]): PolicyStatus {
  return {
    selectedPods: countPods(tallies, 'selected'),
    enforcedPods: countPods(tallies, 'enforced'),
    workloads: listWorkloads(policy, tallies),
    warnings: listWarnings(policy, tallies),
    conditions: [
      { type: 'Enforced', ...enforcedCondition(policy, tallies) },
      { type: 'Valid', ...validCondition(policy) },
    ],
  };
}

function countPods(tallies: readonly Tally[], field: 'selected' | 'running' | 'enforced'): number {
  return tallies.reduce((sum, tally) => sum + tally[field], 0);
}

function describePods(
  tallies: readonly Tally[],
  field: 'dependencies' | 'gaps' | 'unproved' | 'stale',
): string[] {
  return describeFindings(tallies.flatMap((tally) => tally[field]));
}

function listWorkloads(policy: Policy, tallies: readonly Tally[]): string[] {
  const workloads = tallies
    .flatMap((tally) => tally.workloads)
    .sort()
    .slice(0, maxListed);
  const withoutNamespace = (workload: string) => workload.slice(workload.indexOf('/') + 1);
  return policy.isClusterWide ? workloads : workloads.map(withoutNamespace);
}

/** Returns the most important warnings first, because the list is cut. */
function listWarnings(policy: Policy, tallies: readonly [Tally, ...Tally[]]): string[] {
  const mistakes = [...new Set(tallies.flatMap((tally) => tally.mistakes))];
  const podWarnings = tallies[0].warnings.flatMap((_, kind) =>
    describeFindings(tallies.flatMap((tally) => tally.warnings[kind] ?? [])),
  );
  const warnings = [
    findClusterLimitWarning(policy) ?? [],
    describePods(tallies, 'dependencies'),
    policy.unresolved.map((caller) => `${caller} has no registered identity and allows nobody`),
    describePods(tallies, 'gaps'),
    describePods(tallies, 'stale'),
    findTooManyGrants(policy),
    mistakes.slice(0, maxListedMistakes),
    podWarnings,
  ];
  return warnings.flat().slice(0, maxListed);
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

function enforcedCondition({ isEnforcing }: Policy, tallies: readonly Tally[]): State {
  if (!isEnforcing)
    return { status: 'False', reason: 'Audit', message: 'the policy denies nothing in mode Audit' };

  // A single pod that cannot enforce, or has not accepted the policy, makes the condition false.
  const gaps = describePods(tallies, 'gaps');
  const reasons = new Set(tallies.flatMap((tally) => tally.reasons));
  if (gaps.length > 0) reasons.add('NotEnforced');
  const reason = reasonsByWeight.find((candidate) => reasons.has(candidate));
  if (reason !== undefined) {
    const lines = [...gaps, ...describePods(tallies, 'unproved')];
    return { status: 'False', reason, message: lines.slice(0, maxListed).join('. ') };
  }

  if (countPods(tallies, 'running') === 0)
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
    ? 'may accept every caller if it starts again while the agent is down, as after a reboot; restart the pod to keep it closed in that case'
    : undefined;
}

function findClosedPermissivePort(policy: Policy, pod: Pod): string | undefined {
  const ranges = pod.sidecar?.permissivePorts ?? [];
  if (ranges.length === 0) return undefined;
  const open = new PodAccess(pod, [policy]).portsFor({ caller: plaintextCaller });
  const port = [...ranges.map(([first]) => first), ...open.map(([, last]) => last + 1)].find(
    (one) => hasPort(ranges, one) && !hasPort(open, one),
  );
  return port === undefined
    ? undefined
    : `probes and other plaintext clients of the permissive port ${port} are denied, unless another policy allows them`;
}

function findIneffectiveHttpRule({ rules }: Policy, { sidecar }: Pod): string | undefined {
  const httpPorts = sidecar?.httpPorts ?? [];
  const hasOtherPort = (span: PortSpan) =>
    httpPorts.filter((port) => isInAny([span], port)).length <= span.last - span.first;
  const index = rules.findIndex(
    (rule) => rule.http && (httpPorts.length === 0 || spansOf(rule).some(hasOtherPort)),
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

const maxListed = 32;
/** Each namespace may add a mistake, and these must not displace the warnings about pods. */
const maxListedMistakes = maxListed / 2;
/** Up to here, a change costs a sidecar under half a second of CPU; see docs/performance.md. */
const maxCheapGrants = 2_000;
