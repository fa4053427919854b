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
 * Why a call fails before any policy rule is read:
 *
 * - `refused`: the port is strict, and the call is plaintext.
 * - `blocked`: an operator has blocked the caller's SPIFFE ID.
 * - `foreign`: no policy enforces, and the caller is of another trust domain or a refused agent.
 */
type Refusal = 'refused' | 'blocked' | 'foreign';

interface MatchedRule<P> {
  readonly policy: P;
  readonly ruleIndex: number;
}

/** `open`: no policy selects the pod. `unknown` names the rule that may allow the call. */
type Decision<P> =
  | { readonly outcome: Refusal | 'open' | 'denied' }
  | ({ readonly outcome: 'allowed' | 'unknown' } & MatchedRule<P>);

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
    const selecting = selectPolicies(policies, pod.labels);
    const { enforcing, namespaceAudit, clusterAudit } = Object.groupBy(selecting, precedenceOf);
    this.policies = enforcing ?? namespaceAudit ?? clusterAudit ?? [];
    this.isEnforced = enforcing !== undefined;
    this.#pod = pod;
    this.#identities = identities;
  }

  /** Decides a call. Only `refused` holds for a call that bypasses the policies; see `findBypass`. */
  decide(call: Access): Decision<P> {
    // 1. Some callers are turned away whatever the policy rules say.
    const refusal = this.#findRefusal(call);
    if (refusal !== undefined) return { outcome: refusal };

    // 2. A pod that no policy selects accepts all others.
    if (this.policies.length === 0) return { outcome: 'open' };

    // 3. Policies only allow, so one matching rule of any policy is enough.
    const certain = this.#findRule(call, { ifUnknown: false });
    if (certain !== undefined) return { outcome: 'allowed', ...certain };

    // 4. A rule may depend on an address, or on the end of a path, that was not kept.
    const possible = this.#findRule(call, { ifUnknown: true });
    if (possible !== undefined) return { outcome: 'unknown', ...possible };

    // 5. What no rule allows is denied.
    return { outcome: 'denied' };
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

  #findRefusal({ caller, port }: Access): Refusal | undefined {
    if (caller === plaintextCaller)
      return hasPort(this.#permissivePorts, port) ? undefined : 'refused';
    if (this.#identities === undefined) return undefined;
    if (this.#identities.blocked.has(caller)) return 'blocked';
    // Where a policy enforces, its rules decide about such a caller too.
    if (!this.isEnforced && mustBeNamed(caller, this.#identities)) return 'foreign';
    return undefined;
  }

  /** Returns the first rule that allows the call. With `ifUnknown`, one that may allow it counts. */
  #findRule(call: Access, { ifUnknown }: { ifUnknown: boolean }): MatchedRule<P> | undefined {
    const access = { ...call, isHttpPort: this.#pod.sidecar?.httpPorts?.includes(call.port) };
    for (const policy of this.policies) {
      const ruleIndex = policy.rules.findIndex((rule) => ruleAllows(rule, access, ifUnknown));
      if (ruleIndex >= 0) return { policy, ruleIndex };
    }
    return undefined;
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

function precedenceOf(policy: AccessPolicy): 'enforcing' | 'namespaceAudit' | 'clusterAudit' {
  if (policy.isEnforcing !== false) return 'enforcing';
  return policy.isClusterWide ? 'clusterAudit' : 'namespaceAudit';
}

/** Returns true for an identity that a pod without an enforcing policy does not accept. */
function mustBeNamed(caller: string, { trustDomain, refusesAgents = false }: Identities): boolean {
  if (!caller.startsWith(`spiffe://${trustDomain}/`)) return true;
  return refusesAgents && caller.startsWith(agentPrefixOf(trustDomain));
}

/** Returns why policies have no effect on a pod; undefined if its sidecar enforces them. */
export function findEnforcementGap({ sidecar }: CalledPod): string | undefined {
  if (sidecar === undefined) return 'no sidecar';
  const isTooOld = sidecar.protocol !== undefined && sidecar.protocol < firstEnforcingProtocol;
  return isTooOld ? 'the sidecar is too old to enforce policies; restart the pod' : undefined;
}

const firstEnforcingProtocol = 2;

/** Returns the policies as they would be in mode Enforce. */
export function asEnforcing<P extends AccessPolicy>(policies: readonly P[]): P[] {
  return policies.map((policy) => ({ ...policy, isEnforcing: true }));
}

/** Stands for a port that no rule or annotation names, so what holds for it holds for all ports. */
export const anyPort = 0;
const allPorts: readonly PortRange[] = [[anyPort, 65_535]];
const allRequests: readonly RequestRule[] = [{ methods: [], path_prefix: '' }];
