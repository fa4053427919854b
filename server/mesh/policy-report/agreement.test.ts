// Cases in which check, suggest, explain, the status and the console must give the sidecar's answer.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { clusterPoliciesPath } from '../../../mesh/policy/resource.ts';
import {
  deploymentPod,
  policyFile,
  webToOrders,
  withReportingShop,
  type Shop,
} from '../../../testkit/mesh/mesh-reports.ts';
import {
  meshNamespace,
  meshPod,
  meshPolicy,
  meshService,
} from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { assessEnforce } from '../../console/survey/enforce.ts';
import { inTurns } from '../report/steps.ts';

const from = [{ serviceAccount: 'web' }];
const networks = (...cidrs: string[]) => ({ from: [{ plaintext: true, cidrs }] });
const prefix = (pathPrefix: string) => ({ from, http: [{ pathPrefix }] });
const enforcing = (...rules: object[]) => meshPolicy('shop/orders', rules);
const audited = (...rules: object[]) => meshPolicy('shop/orders', rules, { mode: 'Audit' });
const plain = (address: string) => webToOrders({ outcome: 'plain', peer_id: '', address });
const withHttp = deploymentPod('shop/orders-1', {
  address: '10.0.0.2',
  annotations: { 'sigil/http-ports': '8080' },
});

function scenario(
  name: string,
  play: (shop: Shop & ReturnType<typeof reportsOf>) => Promise<void>,
) {
  test(name, (t) => withReportingShop(t, (shop) => play({ ...shop, ...reportsOf(shop) })));
}

function reportsOf({ run, mesh, clock }: Shop) {
  const call = (line: string, ...policies: KubeObject[]) =>
    run(`mesh ${line} $SOCKET`, { stdin: policyFile(policies) });
  return {
    say: (...words: Parameters<typeof call>) => call(...words).then(({ out, err }) => out + err),
    check: async (policy: KubeObject, flags = '-since 0s') => {
      const { code, err } = await call(`policy check -f - ${flags}`, policy);
      assert.equal(err, '');
      if (code !== 0) return 'denied';
      return (await call(`policy check -f - -failOnGaps ${flags}`, policy)).code ? 'gap' : 'passes';
    },
    mayEnforce: async (hours = 1) =>
      (await inTurns(assessEnforce(mesh, 'shop', clock.now() + hours * 3_700_000))).state,
  };
}

scenario(
  'check reads every file, and names a policy that a later one replaces',
  async ({ report, say }) => {
    await report(webToOrders());
    const path = join(temporaryFolder(), 'orders.yaml');
    writeFileSync(path, policyFile([enforcing()]));
    const line = `policy check -f ${path} -f -`;
    assert.match(await say(line, meshPolicy('shop/web', [])), /would be denied: 1/);
    assert.match(await say(line, enforcing({ from })), /shop\/orders: it is given more than once/);
  },
);

scenario(
  'check fails if a policy would switch a partly meshed Service to mTLS',
  async ({ after, report, say }) => {
    await after(meshPod('shop/orders-2', { mode: 'none', address: '10.0.0.3' }));
    await report(plain('10.0.0.1'), plain('10.9.0.1'));
    const check = (rule: object) => say('policy check -f -', enforcing(rule));
    assert.match(
      await check(networks('10.0.0.0/8')),
      /Service shop\/orders with mTLS[^]*would be denied: 1\./,
    );
    assert.match(await check({ from: [{ plaintext: true }] }), /No observed call/);
  },
);

scenario(
  'no report takes a shortened path for allowed',
  async ({ after, apply, report, say, check, mayEnforce }) => {
    const policy = audited(prefix('/api'));
    await after(withHttp);
    await apply(policy);
    await report(webToOrders());
    assert.deepEqual([await check(policy), await mayEnforce()], ['passes', 'Yes']);
    await report(webToOrders({ outcome: 'would_deny', detail: 'GET /api/…' }));
    assert.deepEqual([await check(policy), await mayEnforce()], ['gap', 'Cannot tell']);
    assert.match(await say('connections'), /policy: unknown: .*the whole path is not known/);
    assert.match(await say('policy suggest -namespace shop'), /WARNING: cannot tell .* port 8080/);
  },
);

scenario(
  'check has a gap for http rules that the observed requests were not audited against',
  async ({ after, apply, report, check, clock, mayEnforce }) => {
    const checks = (flags?: string) =>
      Array.fromAsync(['/a', '/a/b', '/a/b/c'], (path) => check(audited(prefix(path)), flags));
    await after(withHttp);
    await report(webToOrders());
    assert.deepEqual(await checks(), ['gap', 'gap', 'gap']);
    await apply(audited(prefix('/a/b')));
    assert.deepEqual(await checks(), ['gap', 'gap', 'gap']);
    await clock.advance(2_000);
    await report(webToOrders());
    assert.deepEqual(await checks(), ['gap', 'gap', 'gap']);
    assert.deepEqual(await checks('-since 1s'), ['passes', 'passes', 'gap']);
    assert.deepEqual([await mayEnforce(), await mayEnforce(25)], ['Cannot tell', 'Yes']);
  },
);

scenario(
  'an address that was not kept is a gap under cidrs',
  async ({ apply, report, check, mayEnforce }) => {
    const policy = audited(networks('10.0.0.0/8'));
    await apply(policy);
    await report(plain(''));
    assert.deepEqual([await check(policy), await mayEnforce()], ['gap', 'Cannot tell']);
    assert.equal(await check(audited({ from: [{ plaintext: true }] })), 'passes');
  },
);

scenario(
  'check considers every address of the clients that share a row',
  async ({ report, check, clock, mesh }) => {
    await report(plain('192.168.0.1'));
    await clock.advance(10_000);
    await report(...Array.from({ length: 200 }, (_, host) => plain(`10.9.0.${host}`)));
    assert.equal(await check(audited(networks('10.9.0.0/24'))), 'gap');
    assert.equal(await check(audited(networks('10.9.0.0/24')), '-since 5s'), 'passes');
    assert.equal(await check(audited(networks('10.9.0.0/24', '192.168.0.0/24'))), 'passes');
    assert.ok(JSON.stringify(mesh.observations.all('connection')).length < 1_024);
  },
);

scenario(
  'no report counts on a ClusterMeshPolicy in mode Audit',
  async ({ cluster, apply, report, say, check, mayEnforce }) => {
    const spec = { namespaceSelector: {}, podSelector: {}, mode: 'Audit', rules: [{ from }] };
    cluster.put(clusterPoliciesPath, { metadata: { name: 'baseline', uid: 'b' }, spec });
    await apply(audited());
    await report(webToOrders());
    assert.deepEqual([await check(audited()), await mayEnforce()], ['denied', 'Not yet']);
    assert.match(await say('connections'), /would_deny: no rule of policy shop\/orders allows/);
    assert.match(await say('policy suggest -namespace shop'), /ADDED: Observed calls/);
  },
);

scenario(
  'check names the calls that an applied policy denies, and fails for them if saving a file applies it',
  async ({ apply, report, say, check, mesh }) => {
    await report(webToOrders());
    await apply(enforcing());
    assert.match(
      await say('policy check -f -', enforcing()),
      /earlier calls from shop\/Deployment\/web .* denied already/,
    );
    assert.equal(await check(enforcing()), 'passes');
    Object.defineProperty(mesh, 'manifests', { value: { failure: undefined } });
    assert.equal(await check(enforcing()), 'denied');
  },
);

scenario(
  'explain gives the verdict for a pod that declares no port',
  async ({ after, apply, say }) => {
    await after(
      deploymentPod('shop/db-1', { address: '10.0.0.7', spec: { containers: [{ name: 'app' }] } }),
    );
    const explain = 'explain -from shop/web -to shop/db';
    await apply(meshPolicy('shop/db', []));
    assert.match(await say(explain), / denied: .*\n.*denied: all ports: .*web \}\] \}\n/);
    await apply(meshPolicy('shop/db', [{ from, ports: [5432, '6000-6010'] }]));
    assert.match(await say(explain), / mtls: .*\n.*allowed: ports 5432,6000-6010: /);
  },
);

scenario(
  "explain matches cidrs against the caller's address of the route's family",
  async ({ after, apply, say }) => {
    const client = meshPod('shop/lb-1', { mode: 'none' });
    await after(
      { ...client, status: { ...client.status, podIPs: [{ ip: '10.0.0.9' }, { ip: 'fd00::9' }] } },
      meshService('shop/orders', '', { clusterIPs: ['10.96.0.5', 'fd01::5'] }),
    );
    await apply(enforcing(networks('10.0.0.0/8')));
    assert.match(
      await say('explain -from shop/lb-1 -to shop/orders'),
      /5:80\n {2}plain: [^]*5\]:80\n {2}denied: /,
    );
  },
);

scenario(
  'reports name a block after its pods are gone, but not in an unrelated namespace',
  async ({ report, remove, after, say }) => {
    await report(webToOrders());
    await say(`block -wait 0s -spiffeID ${idOf('web')}`);
    assert.match(
      await say('explain -from shop/orders -to shop/web'),
      /reset: .*no plaintext.*sa\/web is blocked/,
    );
    for (const pod of ['shop/web-1', 'shop/web-2']) remove('Pod', pod);
    await after(meshNamespace('billing'), meshService('shop/web', '10.96.0.6'));
    for (const line of [
      'policy check -f -',
      'policy suggest -namespace shop',
      'explain -from shop/web -to shop/orders',
      'explain -from shop/orders -to shop/web',
    ])
      assert.match(await say(line, enforcing()), /sa\/web is blocked/, line);
    for (const line of ['status', 'status -namespace shop'])
      assert.match(await say(line), /^Blocked .*\n {2}spiffe:.*sa\/web\n/m);
    for (const line of ['status', 'policy suggest'])
      assert.doesNotMatch(await say(`${line} -namespace billing`), /sa\/web/);
  },
);

scenario('policy status does not call an unknown namespace enforced', async ({ say }) => {
  assert.match(
    await say('policy status -namespace shpo -output json'),
    /"enforced":false[^]*Warning: the namespace "shpo" does not exist/,
  );
});

scenario('policy status treats a range as the list of its ports', async ({ after, apply, say }) => {
  const statusOf = (rule: object) => apply(enforcing(rule)).then(() => say('policy status'));
  assert.doesNotMatch(await statusOf({ from, ports: ['80-9000'] }), /port of Service/);
  assert.match(await statusOf({ from, ports: ['70-90'] }), /80 is a port of Service/);
  await after(withHttp);
  assert.match(
    await statusOf({ ...prefix('/'), ports: ['8080-8081'] }),
    /allows nothing on a port/,
  );
  await after(
    deploymentPod('shop/orders-1', {
      mode: 'strict',
      annotations: { 'sigil/permissive-ports': '9000-9001' },
    }),
  );
  const plaintextOn = (...ports: number[]) => statusOf({ from: [{ plaintext: true }], ports });
  assert.match(await plaintextOn(9000), /permissive port 9001/);
  assert.match(await plaintextOn(9001), /permissive port 9000/);
  assert.doesNotMatch(await plaintextOn(9000, 9001), /permissive port/);
});
