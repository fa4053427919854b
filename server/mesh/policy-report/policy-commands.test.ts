import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { policyKey } from '../../../mesh/destinations/table.ts';
import {
  deploymentPod,
  webToOrders,
  withReportingShop,
} from '../../../testkit/mesh/mesh-reports.ts';
import {
  meshNamespace,
  meshPod,
  meshPolicy,
  meshService,
} from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';

const suggest = 'mesh policy suggest $SOCKET -namespace shop';
const check = 'mesh policy check $SOCKET -f -';
const explain = 'mesh explain $SOCKET -from shop/web -to shop/orders';
const fromWeb = (port: number) => [{ from: [{ serviceAccount: 'web' }], ports: [port] }];
const fileOf = (...policies: readonly KubeObject[]) => ({
  stdin: policies
    .map((one) => JSON.stringify({ apiVersion: 'sigil.dev/v1alpha1', kind: 'MeshPolicy', ...one }))
    .join('\n---\n'),
});
const specsOf = (text: string) =>
  parseAllDocuments(text, { version: '1.1' }).map((one) => (one.toJS() as KubeObject | null)?.spec);

test('mesh policy suggest allows the mTLS calls that succeeded, and prints plaintext callers as comments', (t) =>
  withReportingShop(t, async ({ report, run, after }) => {
    await after(meshNamespace('billing'), objectOf('ServiceAccount', 'billing/no'));
    await report(
      webToOrders(),
      webToOrders({ address: '', peer_id: idOf('no', 'billing') }),
      webToOrders({ address: '', peer_id: 'spiffe://other.test/vm', port: 81 }),
      webToOrders({ outcome: 'denied', port: 82 }),
      webToOrders({ outcome: 'plain', peer_id: '', port: 83 }),
    );
    const { out } = await run(suggest);
    assert.deepEqual(specsOf(out), [
      {
        podSelector: { matchLabels: { app: 'orders' } },
        mode: 'Audit',
        rules: [
          {
            from: [{ serviceAccount: 'no', namespace: 'billing' }, { serviceAccount: 'web' }],
            ports: [8080],
          },
          { from: [{ spiffeID: 'spiffe://other.test/vm' }], ports: [81] },
          { from: [{ serviceAccount: 'orders' }] },
        ],
      },
      {
        podSelector: { matchLabels: { app: 'web' } },
        mode: 'Audit',
        rules: [{ from: [{ serviceAccount: 'web' }] }],
      },
      { podSelector: {}, mode: 'Audit' },
    ]);
    assert.match(
      out,
      /# WARNING: plaintext calls came from shop\/Deployment\/web.*\n +# - from:\n +# +- \{ plaintext: true \}/,
    );
    assert.match(out, /^# WARNING: only an enforcing policy admits the callers of other.test,/m);
    const checked = await run(check, { stdin: out });
    assert.equal(checked.code, 1);
    assert.match(
      checked.out,
      /orders:83: plain.*\n.*add \{ from: \[\{ plaintext: true \}\], ports: \[83\] \}\n[^]*denied: 1\./,
    );
    const uncommented = out.replaceAll(/^( {4})# (?=[- ])/gm, '$1');
    assert.equal((await run(check, { stdin: uncommented })).code, 0);
  }));

test("mesh policy suggest keeps a line break in the name of a pod's owner from ending a comment", (t) =>
  withReportingShop(t, async ({ run, after }) => {
    const name = 'a\nextra: 1\u2028extra: 2\u0085extra: 3';
    const ownerReferences = [{ kind: 'Custom', name, controller: true }];
    await after(meshPod('shop/a', { metadata: { labels: { app: 'a' }, ownerReferences } }));
    const { out } = await run(suggest);
    assert.doesNotMatch(out, /[\n\u2028\u0085]extra/);
    assert.match(out, /^# Custom a_extra:_1_extra:_2_extra:_3$/m);
  }));

test('mesh policy suggest and check include a workload without pods, unless -since excludes its calls', (t) =>
  withReportingShop(t, async ({ report, run, remove, clock }) => {
    await report(webToOrders());
    remove('Pod', 'shop/orders-1');
    await clock.advance(10_000);
    assert.deepEqual(specsOf((await run(suggest)).out)[0]?.['rules'], fromWeb(8080));
    const closed = fileOf(meshPolicy('shop/orders', []));
    assert.equal((await run(check, closed)).code, 1);
    assert.equal((await run(`${check} -since 5s`, closed)).code, 0);
  }));

test('mesh policy suggest adds labels until a selector tells two workloads apart, and warns if none does', (t) =>
  withReportingShop(t, async ({ run, after }) => {
    const pod = (name: string, labels: object) => meshPod(`shop/${name}`, { metadata: { labels } });
    await after(pod('a', { app: 'db', role: 'main' }), pod('b', { app: 'db' }), pod('c', {}));
    const { out } = await run(suggest);
    assert.match(out, /name: a, .*\n.*\n.*\{ app: db, role: main \}/);
    assert.match(out, /# Pod b\n.*\n# WARNING: the selector also matches shop\/Pod\/a/);
    assert.match(out, /# WARNING: no policy for Pod c/);
  }));

test("mesh policy check includes the cluster's enforcing policies, except the one that the file replaces", (t) =>
  withReportingShop(t, async ({ report, run, apply }) => {
    await report(webToOrders());
    await apply(meshPolicy('shop/orders', fromWeb(8080)));
    assert.equal(
      (await run(check, fileOf(meshPolicy('shop/all', [], { podSelector: {} })))).code,
      0,
    );
    const { code, out } = await run(
      check,
      fileOf(meshPolicy('shop/orders', fromWeb(80), { mode: 'Audit' })),
    );
    assert.equal(code, 1);
    assert.match(out, /^shop\/Deployment\/web -> shop\/Deployment\/orders:8080/);
  }));

test('mesh policy check and suggest reject invalid input with the reason', (t) =>
  withReportingShop(t, async ({ run }) => {
    const { spec = {} } = meshPolicy('shop/orders', []);
    for (const [line, input, error] of [
      [
        check,
        fileOf(meshPolicy('shop/orders', [{ ...fromWeb(1)[0], grpc: [] }])),
        /policy 1: spec\.rules\[0\]: .*"grpc"/,
      ],
      [check, fileOf(meshPolicy('typo/orders', [])), /namespace: "typo" does not exist/],
      [
        check,
        fileOf({ metadata: { name: 'a', uid: '' }, spec }),
        /metadata\.namespace: must be set/,
      ],
      [check, { stdin: 'kind: Service' }, /has no object of kind MeshPolicy/],
      [check, { stdin: 'a: [' }, /^Error: -: /],
      ['mesh policy suggest $SOCKET', {}, /namespace is required/],
    ] as const) {
      const { code, err } = await run(line, input);
      assert.equal(code, 1);
      assert.match(err, error);
    }
  }));

test('mesh explain names the rule that allows a call, or the rule to add', (t) =>
  withReportingShop(t, async ({ run, apply, after }) => {
    assert.doesNotMatch((await run(explain)).out, /policy/);
    await apply(meshPolicy('shop/orders', [...fromWeb(1), ...fromWeb(8080)]));
    assert.match(
      (await run(explain)).out,
      / mtls: .*\n {2}policy: allowed: port 8080: by rules\[1\] of policy shop\/orders\n/,
    );
    await apply(meshPolicy('shop/orders', [], { mode: 'Audit' }));
    assert.match((await run(explain)).out, / mtls: .*\n {2}policy: would_deny: /);
    await apply(meshPolicy('shop/orders', []));
    assert.match(
      (await run(explain)).out,
      /\n {2}denied: the called sidecar denies the call after the mTLS handshake\n {2}policy: denied: .*add \{ from: \[\{ serviceAccount: web \}\], ports: \[8080\] \}/,
    );
    await after(deploymentPod('shop/orders-1', { record: { protocol: 1 } }));
    assert.match(
      (await run(explain)).out,
      / mtls: .*\n.*would_deny: .*not enforced on pod shop\/orders-1/,
    );
    assert.match(
      (await run('mesh status $SOCKET')).out,
      /orders-1: .*(\n {2}.*)*\n {2}its policies are not enforced: .*restart the pod/,
    );
  }));

test('mesh explain says why a denied call is plain', (t) =>
  withReportingShop(t, async ({ run, apply, after }) => {
    await after(deploymentPod('shop/web-1', { mode: 'none', address: '10.0.0.1' }));
    await apply(meshPolicy('shop/orders', fromWeb(8080)));
    assert.match(
      (await run(explain)).out,
      /denied: the called sidecar denies the call, which is plain: pod shop\/web-1 has no sidecar\n {2}policy: denied: .*make the call mTLS; or, to admit every plaintext client, add/,
    );
  }));

test('mesh explain advises no rule for plaintext to a caller that has a sidecar', (t) =>
  withReportingShop(t, async ({ run, apply, after }) => {
    await after(meshPod('shop/web-1', { annotations: { 'sigil/exclude-outbound-ports': '80' } }));
    await apply(meshPolicy('shop/orders', fromWeb(8080)));
    const { out } = await run('mesh explain $SOCKET -from shop/web-1 -to shop/orders');
    assert.match(out, /exclude-outbound-ports\n.*With mTLS, the call is allowed by rules\[0\]/);
    assert.doesNotMatch(out, /plaintext: true/);
  }));

test('mesh policy check fails on a gap in the observations only with -failOnGaps', (t) =>
  withReportingShop(t, async ({ run, report }) => {
    const file = fileOf(meshPolicy('shop/orders', fromWeb(8080)));
    const codes = async () => [
      (await run(check, file)).code,
      (await run(`${check} -failOnGaps`, file)).code,
    ];
    assert.deepEqual(await codes(), [0, 0]);
    await report(webToOrders({ overflowed: true }));
    assert.deepEqual(await codes(), [0, 1]);
  }));

test("mesh explain evaluates a call to a pod's own address by the called port alone", (t) =>
  withReportingShop(t, async ({ run, apply, after }) => {
    await after(
      meshService('shop/orders', '10.96.0.5', { ports: [{ port: 8080 }, { port: 9090 }] }),
    );
    await apply(meshPolicy('shop/orders', fromWeb(8080)));
    for (const line of [explain, `${explain}-1`])
      assert.match(
        (await run(line)).out,
        /10\.0\.0\.2:8080\n {2}mtls: .*\n {2}policy: allowed: .*\n.*10\.0\.0\.2:9090\n {2}denied: .*\n {2}policy: denied: .*\n\n/,
      );
  }));

for (const [mode, outcome, verdict, reason] of [
  ['Audit', 'mtls', 'would_deny', 'MeshWouldDeny'],
  ['Enforce', 'denied', 'denied', 'MeshDenied'],
] as const) {
  test(`a call that no rule allows in mode ${mode} is listed, counted once, and posted as an event`, (t) =>
    withReportingShop(t, async ({ report, run, apply, clock, cluster, metrics }) => {
      await apply(meshPolicy('shop/orders', fromWeb(1), { mode }));
      for (let repeat = 0; repeat < 2; repeat++)
        await report(webToOrders({ outcome, count: 2, added: 2 }), webToOrders({ port: 1 }));
      await clock.advance(20_000);
      assert.ok(
        (await run('mesh connections $SOCKET')).out.includes(
          `policy: ${verdict}: no rule of policy shop/orders`,
        ),
      );
      assert.equal(
        metrics.value(
          `mesh_policy_denials prod ${mode.toLowerCase()} ${idOf('web')} ${idOf('orders')}`,
        ),
        2,
      );
      const events = cluster.posted as { reason: string; message: string }[];
      assert.deepEqual(
        events.map((event) => event.reason),
        [reason],
      );
      assert.match(events[0]?.message ?? '', /sa\/web to port 8080 .* denied: .*to allow it, add/);
    }));
}

test('an audited request is explained with the rule to add, and check counts it until a rule allows it', (t) =>
  withReportingShop(t, async ({ report, run, after, apply, remove, mesh }) => {
    const policy = (...prefixes: string[]) => {
      const made = meshPolicy('shop/orders', [
        { ...fromWeb(8080)[0], http: prefixes.map((pathPrefix) => ({ pathPrefix })) },
      ]);
      return { ...made, spec: { ...made.spec, mode: 'Audit' } };
    };
    await report(webToOrders());
    assert.match(
      (await run(check, fileOf(policy('/')))).out,
      /would be denied: 1/,
      'the port is not an HTTP port yet',
    );
    const { metadata } = deploymentPod('shop/orders-1');
    await apply(policy('/orders/'));
    await after(
      meshPod('shop/orders-1', {
        address: '10.0.0.2',
        metadata: { ...metadata, annotations: { 'sigil/http-ports': '8080' } },
      }),
    );
    assert.deepEqual(
      mesh.builder.table.get(policyKey('shop'))?.enforced?.audited?.[0]?.rules[0]?.http,
      [{ methods: [], path_prefix: '/orders' }],
    );
    await report(webToOrders({ outcome: 'would_deny', detail: 'POST /admin/users' }));
    const { out } = await run('mesh connections $SOCKET');
    assert.match(
      out,
      /would_deny \(POST \/admin\/users\).*\n.*http: \[\{ methods: \[POST\], path: \/admin\/users \}\]/,
    );
    assert.match(out, /allowed: by rules\[0\] of policy shop\/orders, for some requests/);
    assert.deepEqual(
      [
        (await run(check, fileOf(policy('/orders')))).code,
        (await run(check, fileOf(policy('/orders', '/admin')))).code,
      ],
      [1, 0],
    );
    remove('Pod', 'shop/orders-1');
    await after();
    assert.match(
      (await run('mesh connections $SOCKET -workloads')).out,
      /allowed: .*, for some requests/,
    );
    assert.equal(
      (await run(check, fileOf(policy('/admin')))).code,
      0,
      'the port stays an HTTP port without pods',
    );
    await apply(
      policy(
        ...Array.from({ length: 1_100 }, (_, at) =>
          `/${String(at).repeat(250)}`.padEnd(1_000, 'a'),
        ),
      ),
    );
    assert.match(
      (await run(check, fileOf(policy('/admin')))).out,
      /WARNING: namespace shop: no request is audited/,
    );
  }));
