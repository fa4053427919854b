/** Serves one sidecar's inbound configuration: the grants of its pod, and whether to wait for unmarked mTLS. */
import type { Clock } from '../../common/clock/clock.ts';
import type { Labels } from '../../common/kube/kube-object.ts';
import type { EnvoyMessage } from '../../envoy/messages.ts';
import { markedKey, policyKey, type Table } from '../destinations/table.ts';
import { ruleAllows, selectPolicies, type ResolvedPolicy } from '../policy/decision.ts';
import { GrantChains } from '../policy/grant-chains.ts';
import { grantsOf, parseCall } from '../policy/grants.ts';
import { grantsListener } from '../sidecar/grants-listener.ts';
import { enforcementFilter, tlsInspector } from '../sidecar/inbound-listener.ts';
import { originalDestination } from '../sidecar/parts.ts';
import { requestPolicy } from '../sidecar/request-policy.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import type { DeltaRequest, DeltaSource } from './delta-stream.ts';
import { filterResource, listenerResource, typeUrls } from './resources.ts';

export interface PolicyTarget {
  readonly httpPorts: readonly number[];
  /** The pod's trust domain, if its sidecar also verifies callers of others. */
  readonly ownDomain: string | undefined;
  /** Returns the pod's current labels. */
  readonly labels: () => Labels;
  /** True while the pod should have a policy that the table may not have yet. */
  readonly mayLackPolicy: () => boolean;
}

const retiredRecheckMs = 30_000;

export class InboundSession {
  readonly #namespace: string;
  readonly #table: Table;
  readonly #clock: Clock;
  readonly #wake: () => void;
  readonly #chains = new GrantChains();
  #policies: readonly ResolvedPolicy[] = [];
  #active: ReadonlySet<string> = new Set();
  #retired: ReadonlySet<string> = new Set();
  #hasGrants = false;

  constructor(namespace: string, table: Table, clock: Clock, wake: () => void) {
    this.#namespace = namespace;
    this.#table = table;
    this.#clock = clock;
    this.#wake = wake;
  }

  /** Records a connection that the sidecar logged as open. */
  addOpenCall(chain: string, call: string): void {
    const isRetired = this.#retired.has(chain);
    if (!isRetired && !this.#active.has(chain)) return;
    if (this.#chains.addCall(chain, call, this.#clock.monotonic()) && isRetired) this.#wake();
  }

  /** Records a websocket or another long request that the sidecar logged as open. */
  addOpenRequest(call: string, request: string): void {
    this.#chains.addRequest(call, request, this.#clock.monotonic());
    if (!this.#allows(call, request)) this.#wake();
  }

  /** Serves the grants listener. Its version lists the grants, so that a restarted agent closes no connection by mistake. */
  grants(target: PolicyTarget): DeltaSource {
    return {
      typeUrl: typeUrls.listener,
      onRequest: (request) => {
        if (!isAck(request)) return;
        this.#hasGrants = true;
        this.#wake();
      },
      desired: (held) => {
        const policies = this.#select(target)?.enforced;
        if (policies === undefined) return undefined;
        this.#policies = policies;
        const { active, retired } = this.#chains.plan(
          held.get(sidecar.grants)?.split('\n').filter(Boolean) ?? [],
          grantsOf(policies, target.httpPorts, target.ownDomain),
          (call, request) => this.#allows(call, request),
          this.#clock.monotonic(),
        );
        [this.#active, this.#retired] = [new Set(active), new Set(retired)];
        const version = ['', ...active, '', ...retired].join('\n');
        const listener = listenerResource(version, () =>
          grantsListener(sidecar.grants, active, retired),
        );
        return {
          resources: new Map([[sidecar.grants, listener]]),
          recheckMs: retired.length > 0 ? retiredRecheckMs : undefined,
        };
      },
    };
  }

  /** Returns true if the sidecar has its grants, and this one no longer has a chain among them. */
  hasClosed(grant: string): boolean {
    return this.#hasGrants && !this.#active.has(grant) && !this.#retired.has(grant);
  }

  /** Serves the filter that authorizes each request on an HTTP port. */
  httpPolicyFilter(target: PolicyTarget): DeltaSource {
    return filterSource(sidecar.filters.httpPolicy, () => {
      const policies = this.#select(target);
      return policies && requestPolicy(policies.enforced, policies.audited, target.ownDomain);
    });
  }

  /** Replaces the filter that lets every caller in, once the sidecar has its grants. */
  enforcementFilter(): DeltaSource {
    return filterSource(sidecar.filters.enforcement, () =>
      this.#hasGrants ? enforcementFilter('grants') : undefined,
    );
  }

  /** Serves the TLS inspector while sidecars without the mark may call, and otherwise a filter without effect. */
  inspectionFilter(): DeltaSource {
    return filterSource(sidecar.filters.inspection, () =>
      this.#table.get(markedKey) ? originalDestination : tlsInspector,
    );
  }

  /** Returns the policies that select the pod; undefined while they are not known. */
  #select({ labels, mayLackPolicy }: PolicyTarget) {
    const { policies = [], audited = [] } =
      this.#table.get(policyKey(this.#namespace))?.enforced ?? {};
    const enforced = selectPolicies(policies, labels());
    return enforced.length === 0 && mayLackPolicy()
      ? undefined
      : { enforced, audited: selectPolicies(audited, labels()) };
  }

  #allows(call: string, request: string): boolean {
    const access = { ...parseCall(call), request };
    return (
      this.#policies.length === 0 ||
      this.#policies.some(({ rules }) => rules.some((rule) => ruleAllows(rule, access)))
    );
  }
}

function isAck({ response_nonce: nonce, error_detail: error }: DeltaRequest): boolean {
  return nonce !== '' && !error;
}

function filterSource(name: string, find: () => EnvoyMessage | undefined): DeltaSource {
  return {
    typeUrl: typeUrls.filter,
    desired() {
      const filter = find();
      return filter && { resources: new Map([[name, filterResource(name, filter)]]) };
    },
  };
}
