/**
 * Knows what each sidecar has accepted. Agents report that to their own server, which stores one row for each node. Every
 * answer here is read from those rows, so all servers give the same one.
 */
import type { Clock } from '../../../common/clock/clock.ts';
import { blockedKey, staleKey, type Table } from '../../../mesh/destinations/table.ts';
import { digestOfBlocks, digestOfPolicies } from '../../../mesh/policy/digest.ts';
import { printableRejection } from '../../../mesh/xds/delivery.ts';
import {
  findAcceptedPolicies,
  sidecarReportMs,
  type SidecarReport,
  type SidecarState,
} from '../../../mesh/xds/sidecar-report.ts';
import type { Pod } from '../model/facts.ts';
import type { ObjectsView } from '../model/mesh-objects.ts';
import { hasHeartbeat } from '../observations/coverage.ts';
import type { ObservationMirror } from '../observations/observation-mirror.ts';
import type { PolicySet } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from './selecting.ts';

interface Mesh {
  readonly objects: ObjectsView;
  readonly observations: ObservationMirror;
  readonly policies: PolicySet;
  readonly builder: { readonly table: Table };
  readonly clock: Clock;
}

/** Why it is not proved that a sidecar enforces its pod's present policies. `reason` is that of the condition `Enforced`. */
interface MissingProof {
  readonly reason:
    'Rejected' | 'DatastoreUnavailable' | 'AgentDisconnected' | 'StaleTable' | 'Pending';
  readonly message: string;
}

export class SidecarStates {
  readonly #mesh: Mesh;
  /** By the list of a namespace's policies, which is replaced when one of them changes. */
  readonly #wanted = new WeakMap<readonly Policy[], WeakMap<Pod, string>>();
  /** The reports at the last call of `changedPods`, by node; without one, whether its agent was connected. */
  #seen = new Map<string, SidecarReport | boolean>();
  #wasStale = false;
  #wasFailing = false;

  constructor(mesh: Mesh) {
    this.#mesh = mesh;
  }

  /** Stores an agent's report. It counts only for the pods of that agent's node. */
  record(nodeUid: string, { sidecars, is_table_stale: isStale }: SidecarReport): void {
    const { observations, clock } = this.#mesh;
    const bounded = sidecars.slice(0, maxSidecars).map((one) => ({
      pod: one.pod.slice(0, maxPodKeyLength),
      envoy_version: /^[\d.]{0,32}$/.exec(one.envoy_version)?.[0] ?? '',
      accepted_policies: one.accepted_policies.slice(0, 64),
      rejection: printableRejection(one.rejection),
      ...(one.refusal && { refusal: printableRejection(one.refusal) }),
    }));
    // The later time wins, and the clock of the agent's previous server may be ahead.
    const previousMs = observations.find('sidecars', nodeUid)?.lastMs ?? 0;
    observations.note(
      { kind: 'sidecars', node: nodeUid, sidecars: bounded, is_table_stale: isStale },
      { atMs: Math.max(Math.floor(clock.now()), previousMs + 1) },
    );
  }

  /** Returns undefined unless the pod's sidecar is connected to an agent that reports. */
  find(pod: Pod): SidecarState | undefined {
    return this.#findReport(pod.node)?.sidecars.find((one) => one.pod === pod.key);
  }

  /** Returns true if a change of a policy cannot reach the pod, because its agent's server or this one has lost the cluster. */
  hasStaleTable(pod: Pod): boolean {
    return this.#isOwnTableStale || this.#findReport(pod.node)?.is_table_stale === true;
  }

  /** Returns false for a pod that accepts no connection yet, and will get the present policies before it does. */
  needsProof(pod: Pod): boolean {
    const { sidecar, addresses, node } = pod;
    if (sidecar === undefined || sidecar.hasStarted) return true;
    if (addresses.length === 0) return false;
    // An agent that is cut off would give a starting sidecar its old policies.
    return !sidecar.waitsForPolicy || this.#findReport(node)?.is_table_stale !== false;
  }

  /** Returns undefined if the sidecar has accepted the present generation of each enforcing policy that selects its pod. */
  findMissingProof(pod: Pod): MissingProof | undefined {
    // This server might not even know the pod's present labels.
    if (this.#isOwnTableStale) return { reason: 'StaleTable', message: staleTableMessage };
    const digest = findAcceptedPolicies(this.find(pod))?.policies;
    return digest === this.#wantedDigest(pod) ? undefined : this.#causeOfDelay(pod, 'policies');
  }

  /** Returns undefined if the sidecar refuses exactly the SPIFFE IDs that are blocked now. */
  findMissingBlocks(pod: Pod): MissingProof | undefined {
    const digest = findAcceptedPolicies(this.find(pod))?.blocks;
    const wanted = digestOfBlocks(this.#mesh.builder.table.get(blockedKey)?.blocked_ids ?? []);
    return digest === wanted ? undefined : this.#causeOfDelay(pod, 'blocks');
  }

  #causeOfDelay(pod: Pod, what: 'policies' | 'blocks'): MissingProof {
    const { observations, clock } = this.#mesh;
    const state = this.find(pod);
    if (observations.isFailing)
      return { reason: 'DatastoreUnavailable', message: datastoreMessage };
    if (!hasHeartbeat(observations, pod.node, clock.now()))
      return { reason: 'AgentDisconnected', message: 'its agent is connected to no server' };
    if (this.#findReport(pod.node) === undefined)
      return { reason: 'Pending', message: 'its agent has not reported, or is older than 0.4' };
    if (state === undefined)
      return { reason: 'AgentDisconnected', message: 'the sidecar is not connected to its agent' };
    if (state.refusal)
      return { reason: 'AgentDisconnected', message: refusalMessage(state.refusal) };
    if (state.rejection !== '')
      return { reason: 'Rejected', message: `Envoy rejected the ${what}: ${state.rejection}` };
    // Blocks come from the database, so they also reach an agent whose table is stale.
    if (what === 'policies' && this.hasStaleTable(pod))
      return { reason: 'StaleTable', message: staleTableMessage };
    return { reason: 'Pending', message: `the sidecar has not accepted the present ${what} yet` };
  }

  /** Returns the keys of the pods for which an answer may have changed since the last call, other than by a pod or a policy. */
  changedPods(): ReadonlySet<string> | 'all' {
    const { nodeUids } = this.#mesh.objects;
    const { observations, clock } = this.#mesh;
    const before = this.#seen;
    this.#seen = new Map(
      nodeUids
        .keys()
        .map((node) => [
          node,
          this.#findReport(node) ?? hasHeartbeat(observations, node, clock.now()),
        ]),
    );
    const [wasStale, wasFailing] = [this.#wasStale, this.#wasFailing];
    this.#wasFailing = observations.isFailing;
    this.#wasStale = this.#isOwnTableStale;
    if (wasStale !== this.#wasStale || wasFailing !== this.#wasFailing) return 'all';

    if (before.size !== this.#seen.size) return 'all';
    const changed = new Set<string>();
    for (const [node, report] of this.#seen) {
      const previous = before.get(node);
      if (previous === report) continue;
      // A node that starts or stops reporting also concerns the pods that its reports lack.
      if (
        typeof previous !== 'object' ||
        typeof report !== 'object' ||
        previous.is_table_stale !== report.is_table_stale
      )
        return 'all';
      for (const line of linesOf(previous).symmetricDifference(linesOf(report)))
        changed.add(line.slice(0, line.indexOf(' ')));
    }
    return changed;
  }

  get #isOwnTableStale(): boolean {
    return this.#mesh.builder.table.get(staleKey) !== undefined;
  }

  /** A report counts while its agent is connected and repeats it. An agent that was rolled back to 0.3 does not. */
  #findReport(node: string): SidecarReport | undefined {
    const { objects, observations, clock } = this.#mesh;
    const report = observations.find('sidecars', objects.nodeUids.get(node) ?? '');
    const isRecent = clock.now() - (report?.lastMs ?? -Infinity) < 2 * sidecarReportMs;
    return isRecent && hasHeartbeat(observations, node, clock.now()) ? report : undefined;
  }

  #wantedDigest(pod: Pod): string {
    const policies = this.#mesh.policies.of(pod.namespace);
    const digests = this.#wanted.get(policies) ?? new WeakMap<Pod, string>();
    this.#wanted.set(policies, digests);
    const digest =
      digests.get(pod) ??
      digestOfPolicies(selecting(policies, pod.labels).filter((one) => one.isEnforcing));
    digests.set(pod, digest);
    return digest;
  }
}

function linesOf({ sidecars }: SidecarReport): Set<string> {
  return new Set(
    sidecars.map(
      (one) => `${one.pod} ${one.accepted_policies} ${one.rejection} ${one.refusal ?? ''}`,
    ),
  );
}

export function refusalMessage(refusal: string): string {
  return `its agent refuses the sidecar's requests for configuration: ${refusal}`;
}

export const staleTableMessage =
  'a server cannot follow the cluster, so changes to policies do not reach the pod';

const datastoreMessage =
  "the server's database is unreachable or not writable, so sidecars' reports cannot be recorded; policies still reach connected agents";

/** Far more than a kubelet runs. */
const maxSidecars = 2_000;
/** A namespace, a slash and a name. */
const maxPodKeyLength = 63 + 1 + 253;
