// Reads real sidecars as `sigil sidecar` does, and starts one at every limit.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { readSidecarReport } from '../../cli/sidecar/sidecar-report.ts';
import { sidecarText } from '../../cli/sidecar/sidecar-text.ts';
import { blockedKey, policyKey } from '../../mesh/destinations/table.ts';
import type { ResolvedRule } from '../../mesh/policy/decision.ts';
import { adminPages } from '../../mesh/sidecar/admin-pages.ts';
import { apisSchema } from '../../mesh/webhook/outside-apis.ts';
import { findRecord } from '../../mesh/webhook/pod-spec.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import {
  annotationsWith,
  apisAtLimit,
  grpcProbeContainers,
} from '../../testkit/mesh/pod-limits.ts';
import { envoyArgumentsOf } from '../../testkit/mesh/sidecar-programs.ts';
import { eventually } from '../harness/poll.ts';
import type { LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();
const token = 'a-secret-token';
let web: LabPod, orders: LabPod;
let webSidecar: LabSidecar, ordersSidecar: LabSidecar;

const curl = (from: LabPod, ...words: string[]) =>
  text(from.spawn('curl', '-sfm30', '--noproxy', '*', ...words).stdout);

function enforce(...rules: ResolvedRule[]): void {
  const selector = [{ key: 'app', operator: 'Exists', values: [] }] as const;
  lab.table.change([
    { key: policyKey('shop'), enforced: { policies: [{ name: 'a', selector, rules }] } },
  ]);
}

function reportOf(pod: LabPod, { injectedPod }: LabSidecar) {
  return readSidecarReport({
    pod: { namespace: 'shop', name: 'orders' },
    record: findRecord(injectedPod)!,
    envoyArguments: envoyArgumentsOf(injectedPod),
    readPage: async (path) =>
      (await curl(pod, `http://127.0.0.1:15001${path}`)) || assert.fail('no answer'),
    findServer: () => Promise.reject(new Error('no\x1bserver')),
  });
}

function untilShown(pod: LabPod, sidecar: LabSidecar, pattern: RegExp) {
  return eventually(
    `the summary matches ${pattern}`,
    async () => {
      const summary = sidecarText(await reportOf(pod, sidecar));
      assert.match(summary, pattern);
      return summary;
    },
    { everyMs: 250 },
  );
}

const rules = [
  { callers: [idOf('web')], ports: [], http: [{ methods: [], path_prefix: '/api' }] },
  { callers: ['plaintext@10.1.0.0/16'], ports: [7000], port_ranges: [{ first: 7000, last: 7100 }] },
];

before(async () => {
  [web, orders] = [await lab.addPod(), await lab.addPod('application')];
  lab.table.change([
    rowOf(orders.service, 8080, ['orders'], 'shop', { is_pooled: true }),
    { key: blockedKey, blocked_ids: [idOf('stolen')] },
  ]);
  enforce(...rules);
  await lab.startAgent();
  const debug = { 'sigil/proxy-log-level': 'debug' };
  const httpGet = {
    port: 8080,
    path: `/?${token}`,
    httpHeaders: [{ name: 'authorization', value: token }],
  };
  webSidecar = await lab.inject(web, 'web', 'permissive', { annotations: debug });
  ordersSidecar = await lab.inject(orders, 'orders', 'strict', {
    annotations: { ...debug, 'sigil/http-ports': '8080', 'sigil/permissive-ports': '7000' },
    labels: { app: 'orders' },
    container: { readinessProbe: { httpGet } },
  });
  await webSidecar.started();
  await ordersSidecar.started();
});
after(() => lab.stop());

test('the summary shows the identity, ports, grants and destinations that Envoy holds', async () => {
  const summary = await untilShown(orders, ordersSidecar, /^Grants/m);
  assert.equal(
    summary.replace(/\d{4}-\S+Z/, 'TIME'),
    `Pod           shop/orders
Ports         strict: only mTLS
              also plaintext: 7000
              HTTP: 8080
Identity      ${idOf('orders')}, valid until TIME
Agent         connected
Grants        plaintext from 10.1.0.0/16 on port 7000-7100
              ${idOf('web')} on port 8080
Blocked       ${idOf('stolen')}
HTTP rules    2 enforced
Destinations  ${orders.service}:8080 mTLS to ${idOf('orders')}
              ${orders.service}:8080 pooled mTLS to ${idOf('orders')}
Policies      unknown: no server
Rejected      nothing
`,
  );
  await untilShown(web, webSidecar, /^Grants +plaintext on all ports\n +every mTLS caller$/m);
});

test('neither the report nor an admin page holds a key, a token or the secret of the drain', async () => {
  const report = JSON.stringify(await reportOf(orders, ordersSidecar));
  assert.match(report, /"ecds_filter".*"static_resources"/);
  const pages = Object.values(adminPages).map((path) =>
    curl(orders, `http://127.0.0.1:15001${path}`),
  );
  const all = report + (await Promise.all(pages)).join();
  const { drainSecret = '' } = findRecord(ordersSidecar.injectedPod)!;
  for (const secret of [token, drainSecret, 'PRIVATE KEY', btoa('-----BEGIN PRIVATE')])
    assert.ok(!all.includes(secret), secret);
});

test('the log level debug logs connections, but no header or path of a request', async () => {
  const get = (url: string) => curl(web, '-H', `authorization: ${token}`, url);
  assert.match(await get(`http://${orders.service}:8080/api/${token}`), /^answer/);
  assert.equal(await get(`http://${orders.service}:8080/denied/${token}`), '');
  assert.match(await get(`http://${orders.address}:15021/probe/app/readinessProbe`), /^answer/);
  await lab.logged({ outcome: 'denied' });
  for (const sidecar of [webSidecar, ordersSidecar]) {
    assert.match(sidecar.log(), /\[debug\]\[conn_handler\].* new connection/);
    assert.doesNotMatch(sidecar.log(), new RegExp(`.*(${token}|PRIVATE KEY).*`));
  }
});

test('the summary follows each change of the grants and the HTTP rules', async (t) => {
  t.after(async () => {
    enforce(...rules);
    await untilShown(orders, ordersSidecar, /^Grants +plaintext from[^]*^HTTP rules +2 /m);
  });
  enforce({ callers: [idOf('web')], ports: [] });
  await untilShown(
    orders,
    ordersSidecar,
    /^Grants .*web on all ports\nRetired .*web on port 8080$[^]*^HTTP rules +1 /m,
  );
  enforce();
  await untilShown(orders, ordersSidecar, /^Grants +nobody\nBlocked .*stolen\nHTTP rules +0 /m);
});

test('the summary shows a rejection beside the rules that still apply', async (t) => {
  t.after(() => enforce(...rules));
  // The server would refuse this network.
  enforce(...rules, { callers: ['plaintext@10.0.0.0/200'], ports: [] });
  await untilShown(orders, ordersSidecar, /^HTTP rules +2 enforced$[^]*^Rejected .*http_policy/m);
});

test('a pod at every limit starts, serves, and can be inspected', async () => {
  const pod = await lab.addPod('application');
  lab.table.change([podRowOf(pod.address, 'large')]);
  const sidecar = await lab.inject(pod, 'large', 'strict', {
    annotations: annotationsWith(),
    moreContainers: grpcProbeContainers(),
    settings: { apis: apisSchema.parse(apisAtLimit(idOf('large'))) },
  });
  await sidecar.started();
  assert.equal(await curl(web, `http://${pod.address}:8080/`), 'answer to /\n');
  const { live, bootstrap } = await reportOf(pod, sidecar);
  assert.deepEqual(['error' in live, 'error' in (bootstrap as object)], [false, false]);
});

test('without the agent, the summary says which sidecars keep their grants, admit everybody, or wait', async () => {
  await lab.stopAgent();
  await untilShown(orders, ordersSidecar, /^Agent +not connected.*\nGrants +plaintext from/m);
  const edit = (argument: string) => argument.replaceAll('"15s"', '"1s"');
  for (const [mode, options, pattern] of [
    ['permissive', { edit }, /^Identity +none\n.*\nGrants +everybody, until/m],
    ['permissive', { edit, isSelectedByPolicy: true }, /^Grants +nobody$/m],
    ['strict', {}, /^Envoy +unknown: the sidecar does not answer/m],
    ['strict', { release: '0.4' }, /^Envoy +unknown: a sidecar before 0.5/m],
  ] as const) {
    const pod = await lab.addPod();
    await untilShown(pod, await lab.inject(pod, 'late', mode, options), pattern);
  }
});
