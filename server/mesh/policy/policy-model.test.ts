// Compares the table with a model that evaluates the resources directly, and shares no code with the server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { policyKey } from '../../../mesh/destinations/table.ts';
import { selectPolicies } from '../../../mesh/policy/decision.ts';
import { clusterPoliciesPath, meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import { ruleAllows } from '../../../mesh/policy/rule-match.ts';
import { meshWorld } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../../testkit/random.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';

type Selector = { readonly matchLabels?: Readonly<Record<string, string>> };
interface Caller {
  readonly serviceAccount?: string;
  readonly namespace?: string;
  readonly namespaceSelector?: Selector;
  readonly plaintext?: true;
  readonly cidrs?: readonly string[];
}
interface Spec {
  readonly namespaceSelector?: Selector;
  readonly podSelector: Selector;
  readonly mode: string;
  readonly rules: readonly {
    readonly from: readonly Caller[];
    readonly ports: readonly (number | string)[] | undefined;
    readonly http: readonly { readonly path?: string; readonly pathPrefix?: string }[] | undefined;
  }[];
}
/** `caller` is `NAMESPACE/ACCOUNT`, or the address of a plaintext client. */
type Call = readonly [namespace: string, app: string, caller: string, port: number, path: string];

const namespaces = ['shop', 'billing'];
const accounts = ['shop/web', 'shop/orders', 'billing/web', 'billing/report'];
const teamOf = (team: string) => ({ matchLabels: { team } });
const forms: Caller[] = [
  { serviceAccount: 'web' },
  { serviceAccount: 'orders' },
  { serviceAccount: 'web', namespace: 'billing' },
  { namespace: 'billing' },
  { namespace: 'shop' },
  { namespaceSelector: teamOf('x') },
  { namespaceSelector: {} },
  { plaintext: true },
  { plaintext: true, cidrs: ['10.0.0.0/24'] },
  { plaintext: true, cidrs: ['10.0.1.0/24', '10.0.2.0/24'] },
];
/** What each item of `http` allows among the paths that are tried. */
const requests = new Map<object, string[]>([
  [{ pathPrefix: '/a' }, ['/a', '/a/b']],
  [{ path: '/a' }, ['/a']],
  [{ path: '/{*}/b' }, ['/a/b']],
  [{}, ['/a', '/a/b', '/a/..%2Fb']],
]);

class Model {
  /** By `NAMESPACE/NAME`, or by `NAME` for a ClusterMeshPolicy. */
  readonly specs = new Map<string, Spec>();
  readonly existing = new Set<string>();
  readonly teams = new Map<string, string>();
  blocked = '';

  allows([namespace, app, caller, port, path]: Call): boolean {
    const isTeam = ({ matchLabels = {} }: Selector, name = '') =>
      [undefined, this.teams.get(name)].includes(matchLabels['team']);
    const [home, account] = caller.split('/');
    const names = (one: Caller) => {
      if (account === undefined)
        return one.plaintext && (one.cidrs?.includes(caller.replace(/\d+$/, '0/24')) ?? true);
      if (one.plaintext || !this.existing.has(caller) || caller === this.blocked) return false;
      if (one.namespaceSelector) return isTeam(one.namespaceSelector, home);
      return (one.namespace ?? namespace) === home && (one.serviceAccount ?? account) === account;
    };
    const hasPort = (one: number | string) =>
      one === port || (one === '2-3' && [2, 3].includes(port));
    const selecting = [...this.specs].filter(
      ([key, { namespaceSelector, podSelector, mode }]) =>
        mode === 'Enforce' &&
        (namespaceSelector
          ? isTeam(namespaceSelector, namespace)
          : key.startsWith(`${namespace}/`)) &&
        (podSelector.matchLabels?.['app'] ?? app) === app,
    );
    return (
      selecting.length === 0 ||
      selecting
        .flatMap(([, { rules }]) => rules)
        .some(
          ({ from, ports = [port], http }) =>
            from.some(names) &&
            ports.some(hasPort) &&
            (http?.some((one) => requests.get(one)?.includes(path)) ?? true),
        )
    );
  }
}

const calls = namespaces.flatMap((namespace) =>
  ['a', 'b'].flatMap((app) =>
    [...accounts, '10.0.0.1', '10.0.2.1', '10.0.3.1'].flatMap((caller) =>
      [1, 3, 4].flatMap((port) =>
        ['/a', '/a/b', '/a/..%2Fb'].map((path): Call => [namespace, app, caller, port, path]),
      ),
    ),
  ),
);

test('the table gives the same decisions as a direct evaluation of random policies, through random changes', async (t) => {
  const { mesh, apply, cluster, put, remove } = await meshWorld(t);
  const random = seededRandom(34);
  const pick = <T>(all: readonly T[]) => all[random(all.length)] as T;
  const some = <T>(max: number, make: () => T) => Array.from({ length: 1 + random(max) }, make);
  const model = new Model();

  const changeAccount = (account: string) => {
    if (model.existing.delete(account)) remove('ServiceAccount', account);
    if (random(3) === 0) return;
    model.existing.add(account);
    put(objectOf('ServiceAccount', account));
  };
  const relabel = (name: string) => {
    model.teams.set(name, pick(['x', 'y']));
    put(objectOf('Namespace', name, {}, { labels: { team: model.teams.get(name) } }));
  };
  const changePolicy = (key: string) => {
    const [name = '', namespace] = key.split('/').reverse();
    const path = namespace === undefined ? clusterPoliciesPath : meshPoliciesPath('');
    if (random(2) === 0) {
      model.specs.delete(key);
      cluster.delete(path, key);
      return;
    }
    const spec = {
      ...(namespace === undefined && { namespaceSelector: pick([{}, teamOf('x'), teamOf('y')]) }),
      podSelector: pick([{}, { matchLabels: { app: 'a' } }, { matchLabels: { app: 'b' } }]),
      mode: pick(['Enforce', 'Enforce', 'Audit']),
      rules: some(2, () => ({
        from: some(2, () => pick(forms)),
        ports: pick([undefined, [1], [1, 3], ['2-3'], [4, '2-3']]),
        http: pick([undefined, some(2, () => pick([...requests.keys()]))]),
      })),
    };
    model.specs.set(key, spec);
    cluster.put(path, { metadata: { name, ...(namespace && { namespace }), uid: key }, spec });
  };
  const idFor = (account: string) => idOf(account.split('/')[1] ?? '', account.split('/')[0]);
  const changes = [
    () => changeAccount(pick(accounts)),
    () => relabel(pick(namespaces)),
    () => changePolicy(pick(['shop/p0', 'shop/p1', 'billing/p0'])),
    () => changePolicy(pick(['p0', 'p1'])),
    () => mesh.setBlocked(new Set([idFor((model.blocked = pick([...accounts, 'no/body'])))])),
  ];
  const real = ([namespace, app, caller, port, path]: Call) => {
    const policies = mesh.builder.table.get(policyKey(namespace))?.enforced?.policies ?? [];
    const selecting = selectPolicies(policies, { app });
    const who = caller.includes('/')
      ? { caller: idFor(caller) }
      : { caller: 'plaintext', address: caller };
    const access = { ...who, port, request: `GET ${path}` };
    return (
      selecting.length === 0 ||
      selecting.some(({ rules }) => rules.some((rule) => ruleAllows(rule, access)))
    );
  };

  namespaces.forEach(relabel);
  accounts.forEach(changeAccount);
  const verdicts = new Set<boolean>();
  for (let step = 0; step < 400; step++) {
    pick(changes)();
    await apply();
    for (const call of calls) verdicts.add(model.allows(call));
    assert.deepEqual(
      calls.filter((call) => real(call) !== model.allows(call)),
      [],
      `step ${step}`,
    );
  }
  assert.equal(verdicts.size, 2);
});
