/** Generates policies with every field of the schema, for the simulation and for the tests with real sidecars. */
import type { z } from 'zod';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import type { clusterSpecSchema } from '../../mesh/policy/schema.ts';

type ClusterSpec = z.input<typeof clusterSpecSchema>;
export type Selector = ClusterSpec['podSelector'];
export type Rule = NonNullable<ClusterSpec['rules']>[number];
export type PolicySpec = Omit<ClusterSpec, 'namespaceSelector' | 'rules'> & {
  rules: Rule[];
  namespaceSelector?: Selector;
};

/** What policies may name. Pods are selected by the label `app`, and namespaces by `nameLabel`. */
interface Vocabulary {
  readonly identities: readonly Record<'id' | 'namespace' | 'account', string>[];
  readonly apps: readonly string[];
  readonly ports: readonly number[];
  readonly cidrs: readonly string[];
}

export const nameLabel = 'kubernetes.io/metadata.name';
/** Paths on both sides of each generated rule. */
export const requestPaths = ['/', '/a', '/a/b', '/ab', '/a/b/c', '/a/b%2Fc'];

/** Returns the object for `NAMESPACE/NAME`, or for the `NAME` of a ClusterMeshPolicy. */
export function policyObject(key: string, spec: PolicySpec): KubeObject {
  const [name = '', namespace] = key.split('/').reverse();
  return {
    metadata: { name, ...(namespace && { namespace }), uid: `uid-${key}`, generation: 1 },
    spec,
  };
}

export class PolicyGenerator {
  readonly #random: (bound: number) => number;
  readonly #words: Vocabulary;

  constructor(random: (bound: number) => number, words: Vocabulary) {
    this.#random = random;
    this.#words = words;
  }

  pick<const T>(items: readonly T[]): T {
    return items[this.#random(items.length)] as T;
  }

  /** Returns a spec for the key of `policyObject`. */
  spec(key: string): PolicySpec {
    return {
      mode: this.pick(['Enforce', 'Enforce', 'Enforce', 'Audit']),
      ...(!key.includes('/') && { namespaceSelector: this.#namespaceSelector() }),
      podSelector: this.#selector('app', this.pick(this.#words.apps)),
      rules: Array.from({ length: this.#random(5) }, () => this.#rule()),
    };
  }

  #rule(): Rule {
    return {
      from: this.#some(() => this.#caller()),
      ...(this.#random(3) > 0 && { ports: this.#some(() => this.#port()) }),
      ...(this.#random(2) > 0 && { http: this.#some(() => this.#request()) }),
    };
  }

  #caller() {
    const { account: serviceAccount, id: spiffeID, namespace } = this.pick(this.#words.identities);
    return this.pick<Rule['from'][number]>([
      { serviceAccount },
      { serviceAccount, namespace },
      { namespace },
      { namespaceSelector: this.#namespaceSelector() },
      { spiffeID },
      { plaintext: true },
      { plaintext: true, cidrs: this.#some(() => this.pick(this.#words.cidrs)) },
    ]);
  }

  /** A range starts or ends at a called port, or just misses it. */
  #port(): number | string {
    const port = this.pick(this.#words.ports);
    const first = port + this.pick([-11, -10, -10, 0, 1]);
    return this.pick([port, `${first}-${first + 10}`]);
  }

  #request() {
    return {
      ...(this.#random(2) > 0 && { methods: [this.pick(['GET', 'POST'])] }),
      ...this.pick([
        {},
        { pathPrefix: '/a' },
        { pathPrefix: '/a/b/' },
        { path: '/a' },
        { path: '/a/{*}' },
      ]),
    };
  }

  #namespaceSelector(): Selector {
    return this.#selector(nameLabel, this.pick(this.#words.identities).namespace);
  }

  #selector(key: string, value: string): Selector {
    const operator = this.pick(['In', 'NotIn', 'Exists', 'DoesNotExist']);
    const expression = { key, operator, ...(operator.endsWith('In') && { values: [value] }) };
    return this.pick<Selector>([
      {},
      { matchLabels: { [key]: value } },
      { matchExpressions: [expression] },
    ]);
  }

  #some<T>(make: () => T): T[] {
    return Array.from({ length: 1 + this.#random(2) }, make);
  }
}
