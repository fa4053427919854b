import { meshPoliciesPath, clusterPoliciesPath } from '../mesh/policy/resource.ts';
import {
  PolicyGenerator,
  policyObject,
  requestPaths,
  type PolicySpec,
  type Rule,
  type Selector,
} from '../testkit/mesh/random-policy.ts';
import { seededRandom } from '../testkit/random.ts';
import type { ClusterApi } from './cluster-api.ts';
import { accounts, idOf, namespaces, plaintext, outsider } from './names.ts';
import type { Timeline } from './timeline.ts';

/** A connection to a pod, or with `request` one HTTP request. */
export interface Call {
  readonly caller: Caller;
  readonly port: number;
  readonly request?: { readonly method: string; readonly path: string };
}

/** A client without mTLS has an address, and no account. */
interface Caller {
  readonly id: string;
  readonly namespace?: string;
  readonly account?: string;
  readonly address?: string;
}

/** The called pod. */
export interface Target {
  readonly namespace: string;
  readonly app: string;
}

interface Policy extends PolicySpec {
  /** Undefined for a ClusterMeshPolicy. */
  readonly namespace: string | undefined;
}

interface Environment {
  readonly timeline: Timeline;
  readonly seed: number;
}

export const httpPort = 8080;
/** Its digits begin those of `httpPort`. */
const tcpPort = 80;

const identities = namespaces.flatMap((namespace) =>
  accounts.map((account) => ({ id: idOf({ namespace, account }), namespace, account })),
);

const callers: readonly Caller[] = [
  ...identities,
  { id: outsider },
  ...['10.8.0.1', '10.9.0.1'].map((address) => ({ id: plaintext, address })),
];

export const connections: readonly Call[] = callers.flatMap((caller) =>
  [httpPort, tcpPort].map((port) => ({ caller, port })),
);

export const requests: readonly Call[] = connections
  .filter(({ port }) => port === httpPort)
  .flatMap((call) =>
    ['GET', 'POST'].flatMap((method) =>
      requestPaths.map((path) => ({ ...call, request: { method, path } })),
    ),
  );

export function describeCall({ caller, port, request }: Call): string {
  return `${request ? `${request.method} ${request.path}` : 'a connection'} of ${caller.address ?? caller.id} on port ${port}`;
}

/**
 * Writes the cluster's policies, and decides calls by the rules of docs/mesh-policy.md. It shares no code with
 * `mesh/policy`, so that a bug there cannot hide itself.
 */
export class Policies {
  /** The SPIFFE IDs that the operator has blocked. */
  readonly blocked = new Set<string>();
  readonly #timeline: Timeline;
  readonly #generator: PolicyGenerator;
  readonly #api: ClusterApi;
  readonly #current = new Map<string, Policy>();
  /** Each state since the last passed recovery check. The two kinds have a watch each, and so lag independently. */
  readonly #recent: Record<'own' | 'cluster', (readonly Policy[])[]> = { own: [[]], cluster: [[]] };

  constructor({ seed, timeline }: Environment, api: ClusterApi) {
    this.#timeline = timeline;
    this.#api = api;
    // Its own random numbers keep a change of the generator from changing the disturbances.
    this.#generator = new PolicyGenerator(seededRandom(seed ^ 0x5eed), {
      identities,
      apps: ['web', 'job'],
      ports: [httpPort, tcpPort],
      cidrs: ['10.0.0.0/8', '10.8.0.0/16', '10.9.0.0/24'],
    });
  }

  /** Creates, replaces or deletes the ClusterMeshPolicy, or one of the two policies that each namespace may have. */
  change(): void {
    const generator = this.#generator;
    const namespace = generator.pick([...namespaces, ...namespaces, undefined]);
    const key = namespace ? `${namespace}/${generator.pick(['one', 'two'])}` : 'all';
    const path = namespace ? meshPoliciesPath('') : clusterPoliciesPath;
    if (generator.pick([true, false, false, false])) {
      this.#timeline.record(`policy ${key} is deleted`);
      this.#current.delete(key);
      this.#api.objects.delete(path, key);
    } else {
      const spec = generator.spec(key);
      // No such field exists, so the rule must allow nobody.
      spec.rules = spec.rules.map((rule) =>
        generator.pick([1, 2, 3, 4, 5, 6, 7, 8]) === 1 ? { ...rule, except: 'some' } : rule,
      );
      this.#timeline.record(`policy ${key} becomes ${JSON.stringify(spec)}`);
      this.#current.set(key, { namespace, ...spec });
      this.#api.objects.put(path, policyObject(key, spec));
    }
    const ofKind = [...this.#current.values()].filter((one) => !one.namespace === !namespace);
    this.#recent[namespace ? 'own' : 'cluster'].push(ofKind);
  }

  /** Decides a call by today's policies, as if its caller were registered. */
  decide(target: Target, call: Call): Verdict {
    if (this.blocked.has(call.caller.id)) return 'denied';
    return decide([...this.#current.values()], target, call);
  }

  /** Checks what a sidecar accepts. It must pass whatever fails, so it allows for policies and labels that lag. */
  findWrongAcceptance(targets: readonly Target[], accepted: readonly Call[]): string | undefined {
    const { own, cluster } = this.#recent;
    const states = own.flatMap((some) => cluster.map((others) => [...some, ...others])).reverse();
    const wasAllowed = (call: Call) =>
      states.some((policies) =>
        targets.some((target) => decide(policies, target, call) !== 'denied'),
      );
    const wrong = accepted.find((call) => !wasAllowed(call));
    return wrong && `accepts ${describeCall(wrong)}, which no policy allowed`;
  }

  forgetOldPolicies(): void {
    for (const states of Object.values(this.#recent)) states.splice(0, states.length - 1);
  }
}

/** `open` means that no enforcing policy selects the pod. */
type Verdict = 'open' | 'allowed' | 'denied';

function decide(policies: readonly Policy[], { app, namespace }: Target, call: Call): Verdict {
  const enforcing = policies.filter(
    (policy) =>
      (policy.namespace ?? namespace) === namespace &&
      selects(policy.namespaceSelector ?? {}, namespace) &&
      policy.mode === 'Enforce' &&
      selects(policy.podSelector, app),
  );
  if (enforcing.length === 0) return 'open';
  const rules = enforcing.flatMap((policy) => policy.rules);
  return rules.some((rule) => allows(rule, namespace, call)) ? 'allowed' : 'denied';
}

function allows(rule: Rule, ownNamespace: string, { caller, port, request }: Call): boolean {
  const isNamed = rule.from.some((from) => {
    if (from.cidrs) return from.cidrs.some((cidr) => isInNetwork(cidr, caller.address));
    if (from.namespaceSelector)
      return caller.namespace !== undefined && selects(from.namespaceSelector, caller.namespace);
    if (from.plaintext) return caller.id === plaintext;
    if (from.spiffeID !== undefined) return caller.id === from.spiffeID;
    return (
      caller.namespace === (from.namespace ?? ownNamespace) &&
      caller.account === (from.serviceAccount ?? caller.account)
    );
  });
  const hasPort = rule.ports?.some((one) => {
    const [first = 0, last = first] = String(one).split('-').map(Number);
    return first <= port && port <= last;
  });
  if (!isNamed || 'except' in rule || hasPort === false) return false;
  if (rule.http === undefined) return true;
  if (request === undefined) return port === httpPort;
  const segmentsOf = (path: string) => path.split('/').filter(Boolean);
  const given = segmentsOf(request.path);
  return rule.http.some(({ methods, pathPrefix = '', path }) => {
    const wanted = segmentsOf(path ?? pathPrefix);
    return (
      methods?.includes(request.method) !== false &&
      (wanted.length === 0 || !request.path.includes('%2F')) &&
      (path === undefined || wanted.length === given.length) &&
      wanted.every((segment, at) => segment === '{*}' || segment === given[at])
    );
  });
}

/** A generated selector names only one label, which has this value. */
function selects({ matchLabels = {}, matchExpressions = [] }: Selector, value: string): boolean {
  return (
    Object.values(matchLabels).every((one) => one === value) &&
    matchExpressions.every(({ operator, values }) =>
      values ? values.includes(value) === (operator === 'In') : operator === 'Exists',
    )
  );
}

/** The simulation's networks end at whole bytes. */
export function isInNetwork(cidr: string, address = ''): boolean {
  const [network = '', bits] = cidr.split('/');
  return address.startsWith(`${network.split('.', Number(bits) / 8).join('.')}.`);
}
