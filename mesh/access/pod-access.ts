/**
 * Decides who may call a pod, as its sidecar does. Every report and the agent ask this module, so that they cannot
 * disagree. It does no I/O, and never guesses: what depends on something that was not kept is `unknown`.
 */
import type { Labels } from '../../common/kube/kube-object.ts';
import { hasPort, type PortRange } from '../sidecar/sidecar.ts';
import { intersectRanges, mergeRanges } from '../sidecar/port-ranges.ts';
import type { SidecarRecord } from '../webhook/pod-spec.ts';
import {
  plaintextCaller,
  selectPolicies,
  spansOf,
  type Access,
  type RequestRule,
  type ResolvedPolicy,
  type ResolvedRule,
} from '../policy/decision.ts';
import { allowsCaller, coversRequests, ruleAllows } from '../policy/rule-match.ts';

export interface CalledPod {
  readonly labels: Labels;
  /** What is known of its sidecar; undefined if it has none. */
  readonly sidecar: Partial<SidecarRecord> | undefined;
}

interface AccessPolicy extends ResolvedPolicy {
  /** True if absent. */
  readonly isEnforcing?: boolean;
  readonly isClusterWide?: boolean;
}

interface Identities {
  readonly trustDomain: string;
  readonly blocked: ReadonlySet<string>;
  /** True if an agent's own identity may call only where an enforcing policy names it. */
  readonly refusesAgents?: boolean;
}

/**
 * `open`: no policy selects the pod. `refused`: the port is strict, and the call is plaintext. `foreign`: no policy
 * enforces, and the caller is of another trust domain or a refused agent. `unknown` names the rule that may allow the call.
 */
type Decision<P> =
  | { readonly outcome: 'open' | 'refused' | 'blocked' | 'foreign' | 'denied' }
  | { readonly outcome: 'allowed' | 'unknown'; readonly policy: P; readonly ruleIndex: number };

export class PodAccess<P extends AccessPolicy = AccessPolicy> {
  /**
   * The policies that decide: the enforcing ones that select the pod, or else those in mode Audit that would enforce
   * first. A namespace enforces before the cluster does.
   */
  readonly policies: readonly P[];
  /** If false, `denied` only says what enforcing would do. */
  readonly isEnforced: boolean;
  readonly #pod: CalledPod;
  readonly #identities: Identities | undefined;

  /** `policies` are those that apply in the pod's namespace. */
  constructor(pod: CalledPod, policies: readonly P[], identities?: Identities) {
    const {
      enforcing,
      own,
      cluster = [],
    } = Object.groupBy(selectPolicies(policies, pod.labels), (one) => {
      if (one.isEnforcing !== false) return 'enforcing';
      return one.isClusterWide ? 'cluster' : 'own';
    });
    this.policies = enforcing ?? own ?? cluster;
    this.isEnforced = enforcing !== undefined;
    this.#pod = pod;
    this.#identities = identities;
  }

  /** Decides a call. Only `refused` holds for a call that bypasses the policies; see `findBypass`. */
  decide(call: Access): Decision<P> {
    const { caller, port } = call;
    if (caller === plaintextCaller) {
      if (!hasPort(this.#permissivePorts, port)) return { outcome: 'refused' };
    } else if (this.#identities !== undefined) {
      if (this.#identities.blocked.has(caller)) return { outcome: 'blocked' };
      if (!this.isEnforced && mustBeNamed(caller, this.#identities)) return { outcome: 'foreign' };
    }
    const access = { ...call, isHttpPort: this.#pod.sidecar?.httpPorts?.includes(port) };
    for (const outcome of ['allowed', 'unknown'] as const)
      for (const policy of this.policies) {
        const ruleIndex = policy.rules.findIndex((rule) =>
          ruleAllows(rule, access, outcome === 'unknown'),
        );
        if (ruleIndex >= 0) return { outcome, policy, ruleIndex };
      }
    return { outcome: this.policies.length === 0 ? 'open' : 'denied' };
  }

  /** Returns why neither policies nor blocks have an effect on a port. */
  findBypass(port: number): string | undefined {
    return hasPort(this.#pod.sidecar?.excludedPorts ?? [], port)
      ? `port ${port} bypasses the sidecar`
      : findEnforcementGap(this.#pod);
  }

  /** Returns the ports that rules open to a caller; without its address, to any plaintext client. */
  portsFor(caller: Omit<Access, 'port'>): PortRange[] {
    return this.portsOf((rule) => allowsCaller(rule, caller, true));
  }

  /** Returns the ports that the chosen rules open. */
  portsOf(isChosen: (rule: ResolvedRule) => boolean): PortRange[] {
    const httpPorts = (this.#pod.sidecar?.httpPorts ?? []).map((port): PortRange => [port, port]);
    const ranges = this.#rules.filter(isChosen).flatMap((rule) => {
      const named = spansOf(rule).map(({ first, last }): PortRange => [first, last]);
      const ports = named.length === 0 ? allPorts : named;
      return rule.http?.length ? intersectRanges(ports, httpPorts) : ports;
    });
    return mergeRanges(ranges);
  }

  /** The ports that some plaintext client reaches today. */
  get plaintextPorts(): PortRange[] {
    const isLimited = this.isEnforced && findEnforcementGap(this.#pod) === undefined;
    const allowed = isLimited ? this.portsFor({ caller: plaintextCaller }) : allPorts;
    return mergeRanges([
      ...(this.#pod.sidecar?.excludedPorts ?? []),
      ...intersectRanges(allowed, this.#permissivePorts),
    ]);
  }

  /** Returns the requests that may be allowed on a connection to an HTTP port. */
  requestsOn(connection: Access, ifUnknown = true): readonly RequestRule[] {
    if (this.policies.length === 0) return allRequests;
    return this.#rules
      .filter((rule) => ruleAllows(rule, { ...connection, isHttpPort: true }, ifUnknown))
      .flatMap(({ http }) => (http?.length ? http : allRequests));
  }

  /** Returns true if each of these requests is certainly allowed on the connection. */
  allowsRequests(connection: Access, requests = allRequests): boolean {
    const allowed = this.requestsOn(connection, false);
    return requests.every((inner) => allowed.some((outer) => coversRequests(outer, inner)));
  }

  get #rules(): ResolvedRule[] {
    return this.policies.flatMap(({ rules }) => rules);
  }

  get #permissivePorts(): readonly PortRange[] {
    const { mode, plainPorts = [], permissivePorts = [] } = this.#pod.sidecar ?? {};
    return mode === 'strict' ? [...plainPorts, ...permissivePorts] : allPorts;
  }
}

/** Returns what the SPIFFE IDs of a trust domain's agents start with. No workload can have such an ID. */
export function agentPrefixOf(trustDomain: string): string {
  return `spiffe://${trustDomain}/spire/agent/`;
}

/** Returns true for an identity that a pod without an enforcing policy does not accept. */
function mustBeNamed(caller: string, { trustDomain, refusesAgents = false }: Identities): boolean {
  if (!caller.startsWith(`spiffe://${trustDomain}/`)) return true;
  return refusesAgents && caller.startsWith(agentPrefixOf(trustDomain));
}

/** Returns why policies have no effect on a pod; undefined if its sidecar enforces them. */
export function findEnforcementGap({ sidecar }: CalledPod): string | undefined {
  if (sidecar === undefined) return 'no sidecar';
  return (sidecar.protocol ?? 2) < 2
    ? 'the sidecar is too old to enforce policies; restart the pod'
    : undefined;
}

/** Returns the policies as they would be in mode Enforce. */
export function asEnforcing<P extends AccessPolicy>(policies: readonly P[]): P[] {
  return policies.map((policy) => ({ ...policy, isEnforcing: true }));
}

/** Stands for a port that no rule or annotation names, so what holds for it holds for all ports. */
export const anyPort = 0;
const allPorts: readonly PortRange[] = [[anyPort, 65_535]];
const allRequests: readonly RequestRule[] = [{ methods: [], path_prefix: '' }];
