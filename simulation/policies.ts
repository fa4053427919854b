import { meshPoliciesPath } from '../mesh/policy/resource.ts';
import { meshPolicy } from '../testkit/mesh/mesh-world.ts';
import type { ClusterApi } from './cluster-api.ts';
import { accounts, idOf, namespaces, plaintext } from './names.ts';
import type { Timeline } from './timeline.ts';

/** A connection to a pod, or with `request` one HTTP request. */
export interface Call {
  readonly caller: Caller;
  readonly port: number;
  readonly request?: { readonly method: string; readonly path: string };
}

/** A client without mTLS has no account. */
interface Caller {
  readonly id: string;
  readonly namespace?: string;
  readonly account?: string;
}

/** The called pod. */
export interface Target {
  readonly namespace: string;
  readonly app: string;
}

interface Policy {
  readonly namespace: string;
  readonly mode: 'Audit' | 'Enforce';
  readonly podSelector: { readonly matchLabels?: { readonly app: string } };
  readonly rules: readonly Rule[];
}

interface Rule {
  readonly from: readonly {
    readonly namespace?: string;
    readonly serviceAccount?: string;
    readonly spiffeID?: string;
    readonly plaintext?: true;
  }[];
  readonly ports?: readonly number[];
  readonly http?: readonly { readonly methods?: readonly string[]; readonly pathPrefix?: string }[];
  /** No such field exists, so the rule must allow nobody. */
  readonly except?: string;
}

interface Environment {
  readonly timeline: Timeline;
  pick<const T>(items: readonly T[]): T;
}

export const httpPort = 8080;
/** Its digits begin those of `httpPort`. */
const tcpPort = 80;

const identities = namespaces.flatMap((namespace) =>
  accounts.map((account) => ({ id: idOf({ namespace, account }), namespace, account })),
);

export const connections: readonly Call[] = [...identities, { id: plaintext }].flatMap((caller) =>
  [httpPort, tcpPort].map((port) => ({ caller, port })),
);

export const requests: readonly Call[] = connections
  .filter(({ port }) => port === httpPort)
  .flatMap((call) =>
    ['GET', 'POST'].flatMap((method) =>
      ['/', '/a', '/a/b', '/ab'].map((path) => ({ ...call, request: { method, path } })),
    ),
  );

export function describeCall({ caller, port, request }: Call): string {
  return `${request ? `${request.method} ${request.path}` : 'a connection'} of ${caller.id} on port ${port}`;
}

/**
 * Writes the cluster's MeshPolicies, and decides calls by the rules of docs/mesh-policy.md. It shares no code with
 * `mesh/policy`, so that a bug there cannot hide itself.
 */
export class Policies {
  readonly #world: Environment;
  readonly #api: ClusterApi;
  readonly #current = new Map<string, Policy>();
  /** Each state since the last passed recovery check. */
  #recent: (readonly Policy[])[] = [[]];

  constructor(world: Environment, api: ClusterApi) {
    this.#world = world;
    this.#api = api;
  }

  /** Creates, replaces or deletes one of the two policies that each namespace may have. */
  change(): void {
    const world = this.#world;
    const namespace = world.pick(namespaces);
    const key = `${namespace}/${world.pick(['one', 'two'])}`;
    if (world.pick([true, false, false, false])) {
      world.timeline.record(`policy ${key} is deleted`);
      this.#current.delete(key);
      this.#api.objects.delete(meshPoliciesPath(''), key);
    } else {
      const spec = {
        mode: world.pick(['Enforce', 'Enforce', 'Enforce', 'Audit']),
        podSelector: world.pick([{}, { matchLabels: { app: world.pick(['web', 'job']) } }]),
        rules: Array.from({ length: world.pick([0, 1, 2, 3]) }, () => this.#randomRule()),
      };
      world.timeline.record(`policy ${key} becomes ${JSON.stringify(spec)}`);
      this.#current.set(key, { namespace, ...spec });
      this.#api.objects.put(meshPoliciesPath(''), meshPolicy(key, spec.rules, spec));
    }
    this.#recent.push([...this.#current.values()]);
  }

  /** Decides a call by today's policies, as if its caller were registered. */
  decide(target: Target, call: Call): Verdict {
    return decide([...this.#current.values()], target, call);
  }

  /** Checks what a sidecar accepts. It must pass whatever fails, so it allows for policies and labels that lag. */
  findWrongAcceptance(targets: readonly Target[], accepted: readonly Call[]): string | undefined {
    const wasAllowed = (call: Call) =>
      this.#recent.some((policies) =>
        targets.some((target) => decide(policies, target, call) !== 'denied'),
      );
    const wrong = accepted.find((call) => !wasAllowed(call));
    return wrong && `accepts ${describeCall(wrong)}, which no policy allowed`;
  }

  forgetOldPolicies(): void {
    this.#recent = this.#recent.slice(-1);
  }

  #randomRule(): Rule {
    const world = this.#world;
    const caller = () => {
      const { account: serviceAccount, id: spiffeID, namespace } = world.pick(identities);
      return world.pick([
        { serviceAccount },
        { serviceAccount, namespace },
        { namespace },
        { spiffeID },
        { plaintext: true },
      ]);
    };
    const request = () => ({
      ...world.pick([{}, { methods: ['GET'] }]),
      ...world.pick([{}, { pathPrefix: '/a' }, { pathPrefix: '/a/b/' }]),
    });
    return {
      from: Array.from({ length: world.pick([1, 2]) }, caller),
      ...world.pick([{}, { ports: [httpPort] }, { ports: [tcpPort] }]),
      ...world.pick([{}, {}, {}, { http: [request()] }, { http: [request(), request()] }]),
      ...(world.pick([1, 2, 3, 4, 5, 6, 7, 8]) === 1 && { except: 'some' }),
    };
  }
}

/** `open` means that no enforcing policy selects the pod. */
type Verdict = 'open' | 'allowed' | 'denied';

function decide(policies: readonly Policy[], { app, namespace }: Target, call: Call): Verdict {
  const enforcing = policies.filter(
    (policy) =>
      policy.namespace === namespace &&
      policy.mode === 'Enforce' &&
      (policy.podSelector.matchLabels?.app ?? app) === app,
  );
  if (enforcing.length === 0) return 'open';
  const rules = enforcing.flatMap((policy) => policy.rules);
  return rules.some((rule) => allows(rule, namespace, call)) ? 'allowed' : 'denied';
}

function allows(rule: Rule, ownNamespace: string, { caller, port, request }: Call): boolean {
  const isNamed = rule.from.some((from) => {
    if (from.plaintext) return caller.id === plaintext;
    if (from.spiffeID !== undefined) return caller.id === from.spiffeID;
    return (
      caller.namespace === (from.namespace ?? ownNamespace) &&
      caller.account === (from.serviceAccount ?? caller.account)
    );
  });
  if (!isNamed || rule.except !== undefined || rule.ports?.includes(port) === false) return false;
  if (rule.http === undefined) return true;
  if (request === undefined) return port === httpPort;
  const segmentsOf = (path: string) => path.split('/').filter(Boolean);
  return rule.http.some(
    ({ methods, pathPrefix = '' }) =>
      methods?.includes(request.method) !== false &&
      segmentsOf(pathPrefix).every((segment, at) => segment === segmentsOf(request.path)[at]),
  );
}
