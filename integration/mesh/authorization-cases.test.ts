// The cases of Istio's and Linkerd's authorization suites that a MeshPolicy can express, from the resource through the server's model
// to real sidecars. Their cases on deny rules, JWTs and gateways do not apply. Path normalisation is in http.test.ts.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { meshNamespace, meshPolicy, meshWorld } from '../../testkit/mesh/mesh-world.ts';
import { idOf, podRowOf } from '../../testkit/mesh/mesh.ts';
import { objectOf } from '../../testkit/server/registrar.ts';
import { eventually } from '../harness/poll.ts';
import { connect, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const callers = ['shop/web', 'shop/report', 'billing/web', 'outside'];
const called = ['shop/orders', 'shop/stock', 'billing/orders'];
const lab = new Lab();
const pods = new Map<string, LabPod>();

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
  const sidecars = [];
  for (const key of [...callers, ...called]) {
    const [namespace = '', app] = key.split('/');
    const pod = await lab.addPod(called.includes(key) ? 'application' : 'nothing');
    pods.set(key, pod);
    if (app === undefined) continue;
    lab.table.change([podRowOf(pod.address, app, '', namespace)]);
    const annotations = { 'sigil/http-ports': '8080,9000' };
    sidecars.push(
      await lab.inject(pod, app, 'permissive', { namespace, annotations, labels: { app } }),
    );
  }
  for (const one of sidecars) await one.started();
});
after(() => lab.stop());

/** `call` is `POD tcp`, or `POD PROTOCOL METHOD PATH` with the protocol `http`, `h2` or `grpc`. */
async function succeeds(caller: string, call: string): Promise<boolean> {
  const [to = '', protocol = '', method = '', path = ''] = call.split(' ');
  const [from, address] = [pods.get(caller) ?? assert.fail(caller), pods.get(to)?.address ?? ''];
  if (protocol === 'tcp') return (await connect(from, address, 7000)('hello')) === 'hello';
  const flags = [
    ...(protocol === 'http' ? [] : ['--http2-prior-knowledge']),
    ...(protocol === 'grpc' ? ['-H', 'content-type: application/grpc'] : []),
  ];
  const url = `http://${address}:${protocol === 'http' ? 8080 : 9000}${path}`;
  const answer = await text(
    from.spawn('curl', '-si', '-m', '20', '-X', method, ...flags, url).stdout,
  );
  // A denied gRPC call has the HTTP status 200 too.
  return /^HTTP\S+ 200/.test(answer) && !answer.includes('grpc-status: 7');
}

const everyProtocol = (allowed: readonly string[]) =>
  Object.fromEntries(
    ['tcp', 'http GET /', 'h2 GET /', 'grpc POST /shop.Orders/List'].map((call) => [
      `shop/orders ${call}`,
      allowed,
    ]),
  );
const orders = (...rules: object[]) => meshPolicy('shop/orders', rules);
const web = { serviceAccount: 'web' };

/** For each call, the callers whose call succeeds. No two neighbours have the same results, so each shows its own policies. */
const cases: [name: string, policies: KubeObject[], allowed: Record<string, readonly string[]>][] =
  [
    [
      'a SPIFFE ID admits that identity only, in every protocol',
      [orders({ from: [{ spiffeID: idOf('report') }] })],
      everyProtocol(['shop/report']),
    ],
    [
      "a service account is that of the policy's namespace, not its namesake elsewhere",
      [orders({ from: [web] })],
      everyProtocol(['shop/web']),
    ],
    [
      'a service account can be named in another namespace',
      [orders({ from: [{ ...web, namespace: 'billing' }] })],
      everyProtocol(['billing/web']),
    ],
    [
      'a namespace admits all its accounts, and no client without mTLS',
      [orders({ from: [{ namespace: 'shop' }] })],
      everyProtocol(['shop/web', 'shop/report']),
    ],
    [
      'an ID of another trust domain does not admit the same path in ours',
      [orders({ from: [{ spiffeID: 'spiffe://other.test/ns/shop/sa/web' }] })],
      everyProtocol([]),
    ],
    [
      'a selector covers its own pods only, and never those of another namespace',
      [orders({ from: [web] })],
      { 'shop/orders tcp': ['shop/web'], 'shop/stock tcp': callers, 'billing/orders tcp': callers },
    ],
    [
      'a policy for the namespace and one for a workload add up',
      [
        meshPolicy('shop/all', [{ from: [{ serviceAccount: 'report' }] }], { podSelector: {} }),
        orders({ from: [web] }),
      ],
      {
        'shop/orders tcp': ['shop/web', 'shop/report'],
        'shop/stock tcp': ['shop/report'],
        'billing/orders tcp': callers,
      },
    ],
    ['a policy without rules admits nobody', [orders()], everyProtocol([])],
    [
      'the same policy in mode Audit admits everybody',
      [meshPolicy('shop/orders', [], { mode: 'Audit' })],
      everyProtocol(callers),
    ],
    [
      'a policy in mode Audit adds nothing to one that enforces',
      [
        orders({ from: [web] }),
        meshPolicy('shop/trial', [{ from: [{ plaintext: true }] }], {
          mode: 'Audit',
          podSelector: {},
        }),
      ],
      { 'shop/orders tcp': ['shop/web'], 'shop/stock tcp': callers },
    ],
    [
      'either of two callers passes, with mTLS or without',
      [orders({ from: [web, { plaintext: true }] })],
      everyProtocol(['shop/web', 'outside']),
    ],
    [
      'a rule with ports admits its callers on those only',
      [orders({ from: [web], ports: [8080] }, { from: [{ namespace: 'billing' }], ports: [7000] })],
      {
        'shop/orders http GET /': ['shop/web'],
        'shop/orders h2 GET /': [],
        'shop/orders tcp': ['billing/web'],
      },
    ],
    [
      'a rule for a path and a method ignores the query, and admits nothing else',
      [orders({ from: [web], http: [{ methods: ['GET'], pathPrefix: '/open' }] })],
      {
        'shop/orders http GET /open': ['shop/web'],
        'shop/orders h2 GET /open?page=2': ['shop/web'],
        'shop/orders http PUT /open': [],
        'shop/orders h2 GET /closed?next=/open': [],
        'shop/orders tcp': [],
      },
    ],
    [
      'a rule for the whole port covers the paths that a narrower rule leaves out',
      [orders({ from: [web], http: [{ pathPrefix: '/open' }] }, { from: [web], ports: [8080] })],
      { 'shop/orders http GET /closed': ['shop/web'], 'shop/orders h2 GET /closed': [] },
    ],
    [
      'ranges admit their ends and nothing beyond, also where they overlap',
      [
        orders(
          { from: [web], ports: ['7000-8080'] },
          { from: [{ serviceAccount: 'report' }], ports: ['7001-9000', '2-6999'] },
          { from: [{ namespace: 'billing' }], ports: ['6999-8079', '10001-65534'] },
        ),
      ],
      {
        'shop/orders tcp': ['shop/web', 'billing/web'],
        'shop/orders http GET /': ['shop/web', 'shop/report'],
        'shop/orders h2 GET /': ['shop/report'],
      },
    ],
    [
      'a network admits its plaintext clients, and none of its mTLS callers',
      [orders({ from: [{ plaintext: true, cidrs: ['fd00::/8', '10.211.0.0/24'] }] })],
      everyProtocol(['outside']),
    ],
    [
      'a network admits no client from outside it, and none on other ports',
      [
        orders(
          { from: [{ plaintext: true, cidrs: ['10.211.0.6/31'] }] },
          { from: [{ plaintext: true, cidrs: ['10.211.0.5/32'] }], ports: ['8000-8999'] },
        ),
      ],
      { 'shop/orders tcp': [], 'shop/orders http GET /': ['outside'], 'shop/orders h2 GET /': [] },
    ],
    [
      'the labels of a namespace admit all its accounts',
      [
        orders({
          from: [
            { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'billing' } } },
          ],
        }),
      ],
      everyProtocol(['billing/web']),
    ],
    [
      'a path matches as a whole, and {*} stands for one segment',
      [
        orders({
          from: [web],
          http: ['/exact', '/a.b/{*}/items', '/end/{*}/', `/${'long/'.repeat(48)}{*}`].map(
            (path) => ({ path }),
          ),
        }),
      ],
      Object.fromEntries([
        ...[
          '/exact?a=/b',
          '/a.b/1/items?q',
          '/a.b/x:y=*%20/items',
          '/end/1/',
          `/${'long/'.repeat(48)}1`,
        ].map((path) => [`shop/orders http GET ${path}`, ['shop/web']] as const),
        ...[
          '/exact/',
          '/exact/a',
          '/a.b/items',
          '/aXb/1/items',
          '/a.b/1/2/items',
          '/a.b/;x/items',
          '/a.b/1%2F2/items',
          '/end/1',
        ].map((path) => [`shop/orders http GET ${path}`, []] as const),
      ]),
    ],
  ];

for (const [name, policies, allowed] of cases) {
  test(name, async (t) => {
    const world = await meshWorld(t);
    const accounts = [...callers, ...called].filter((key) => key.includes('/'));
    await world.after(
      meshNamespace('billing'),
      ...accounts.map((key) => objectOf('ServiceAccount', key)),
    );
    await world.apply(...policies);
    lab.table.change([
      world.mesh.builder.table.get(policyKey('shop')) ?? { key: policyKey('shop') },
    ]);
    await eventually('the sidecars decide as the policies say', async () => {
      const found: Record<string, string[]> = {};
      for (const call of Object.keys(allowed)) {
        const results = await Promise.all(callers.map((caller) => succeeds(caller, call)));
        found[call] = callers.filter((_, index) => results[index]);
      }
      assert.deepEqual(found, allowed);
      return true;
    });
  });
}
