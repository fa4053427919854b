import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import {
  deploymentPod,
  webToOrders,
  withReportingShop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshPod, meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';

const suggest = 'mesh policy suggest $SOCKET -namespace shop';
const check = 'mesh policy check $SOCKET -f -';
const policiesOf = (text: string) =>
  parseAllDocuments(text, { version: '1.1' }).flatMap(
    (one) => (one.toJS() as KubeObject | null) ?? [],
  );
const specOf = (text: string, name: string) =>
  policiesOf(text).find((one) => one.metadata.name === name)?.spec;
const members = { from: [{ serviceAccount: 'orders' }] };
const web = { from: [{ serviceAccount: 'web' }], ports: [8080] };
const fileOf = (...policies: readonly KubeObject[]) => ({
  stdin: policies
    .map((one) => JSON.stringify({ apiVersion: 'sigil.dev/v1alpha1', kind: 'MeshPolicy', ...one }))
    .join('\n---\n'),
});
const withHttpPort = () => {
  const { metadata } = deploymentPod('shop/orders-1');
  const annotations = { 'sigil/http-ports': '8080' };
  return meshPod('shop/orders-1', { address: '10.0.0.2', metadata: { ...metadata, annotations } });
};

test('a second suggest repeats the enforced policies as they are', (t) =>
  withReportingShop(t, async ({ report, run, apply }) => {
    await report(webToOrders());
    const enforced = policiesOf(
      (await run(suggest)).out.replaceAll('mode: Audit', 'mode: Enforce'),
    );
    await apply(...enforced);
    const { out } = await run(suggest);
    assert.deepEqual(policiesOf(out), enforced);
    assert.doesNotMatch(out, /# ADDED/);
  }));

test('suggest keeps the labels and rules of a policy, and adds a caller only in mode Audit', (t) =>
  withReportingShop(t, async ({ report, run, apply, after }) => {
    await after(withHttpPort(), objectOf('ServiceAccount', 'shop/report'));
    await report(webToOrders(), webToOrders({ address: '', peer_id: idOf('report') }));
    const limited = {
      ...web,
      ports: [8080, '9000-9010'],
      http: [{ methods: ['GET'], path: '/a/{*}' }],
    };
    const added = { from: [{ serviceAccount: 'report' }], ports: [8080] };
    for (const [mode, rules] of [
      ['Audit', [limited, added, members]],
      ['Enforce', [limited, members]],
    ] as const) {
      const { metadata, spec } = meshPolicy('shop/mine', [limited], {
        mode,
        podSelector: { matchLabels: { app: 'orders' } },
      });
      await apply({ metadata: { ...metadata, labels: { team: 'a' } }, spec: { ...spec } });
      const { out } = await run(suggest);
      assert.deepEqual(
        [specOf(out, 'mine'), specOf(out, 'orders')],
        [{ ...spec, rules }, undefined],
      );
      assert.match(out, /name: mine, namespace: shop, labels: \{ team: a \}/);
      assert.match(
        out,
        mode === 'Audit'
          ? /# ADDED: .*\n.*\n.*report/
          : /# WARNING: .* denies them now\.\n.*\n +# .*report/,
      );
    }
  }));

test('suggest adds no rule to a policy that also selects another workload', (t) =>
  withReportingShop(t, async ({ run, apply }) => {
    const both = { matchExpressions: [{ key: 'app', operator: 'Exists' }] };
    await apply(meshPolicy('shop/orders', [web], { podSelector: both }));
    const { out } = await run(suggest);
    assert.deepEqual(specOf(out, 'orders')?.['rules'], [web]);
    assert.partialDeepStrictEqual(specOf(out, 'orders-2'), { mode: 'Enforce', rules: [members] });
  }));

test("suggest takes the owner's selector, leaves a version out of a guessed one, and ends with a policy for all pods", (t) =>
  withReportingShop(t, async ({ run, after, cluster }) => {
    const { metadata } = deploymentPod('shop/pay-1');
    const labels = { service: 'pay', version: '1.4.2', tier: 'a', 'pod-template-hash': 'abc' };
    await after(meshPod('shop/pay-1', { metadata: { ...metadata, labels } }));
    const guessed = (await run(suggest)).out;
    assert.deepEqual(specOf(guessed, 'pay')?.['podSelector'], {
      matchLabels: { service: 'pay', tier: 'a' },
    });
    assert.match(guessed, /# Deployment pay\n.*\n# WARNING: the Deployment could not be read/);

    const selector = { matchExpressions: [{ key: 'service', operator: 'In', values: ['pay'] }] };
    cluster.put('/apis/apps/v1/namespaces/shop/deployments', {
      metadata: { name: 'pay', uid: '' },
      spec: { selector },
    });
    const { out } = await run(suggest);
    assert.deepEqual(specOf(out, 'pay')?.['podSelector'], selector);
    assert.deepEqual(policiesOf(out).at(-1)?.spec, { podSelector: {}, mode: 'Audit' });
  }));

test('suggest lets members call each other only if no other workload uses their account, and warns otherwise', (t) =>
  withReportingShop(t, async ({ run, after, report }) => {
    await after(deploymentPod('shop/orders-2', { address: '10.0.0.3' }));
    await report(webToOrders({ address: '10.0.0.3', peer_id: idOf('orders'), port: 4369 }));
    assert.deepEqual(specOf((await run(suggest)).out, 'orders')?.['rules'], [members]);
    await after(deploymentPod('shop/backup-1', { account: 'orders' }));
    const { out } = await run(suggest);
    assert.deepEqual(specOf(out, 'orders')?.['rules'], [{ ...members, ports: [4369] }]);
    assert.match(out, /# WARNING: its pods have no service account of their own/);
  }));

test('suggest and check warn of a declared port that no rule opens', (t) =>
  withReportingShop(t, async ({ run, report }) => {
    await report(webToOrders());
    const { out } = await run(suggest);
    const closed = 'no rule lets other workloads call the declared port 8080';
    assert.deepEqual(
      out
        .split('---')
        .filter((one) => one.includes(closed))
        .map((one) => /name: (\w+)/.exec(one)?.[1]),
      ['web'],
    );
    assert.deepEqual((await run(check, { stdin: out })).out.match(/.*declared port.*/g), [
      `WARNING: shop/Deployment/web: ${closed}.`,
    ]);
  }));

test('every audited request of a caller counts in check, and its advice allows it, and suggest prints a shortened one as a comment', (t) =>
  withReportingShop(t, async ({ report, run, after, apply }) => {
    await after(withHttpPort());
    const policy = (...more: object[]) =>
      meshPolicy('shop/orders', [{ ...web, http: [{ pathPrefix: '/stock' }] }, ...more], {
        mode: 'Audit',
      });
    await apply(policy());
    const details = ['POST /orders', 'GET /api/v1/…', 'GET /a:', 'GET /b/.../…', 'GET /stock'];
    await report(
      webToOrders(),
      ...details.map((detail) => webToOrders({ outcome: 'would_deny', detail })),
    );
    const { out } = await run(check, fileOf(policy()));
    assert.match(out, /would be denied: 4/);
    const advice = [...out.matchAll(/add (\{.*)/g)].flatMap(([, rule = '']) => policiesOf(rule));
    assert.equal((await run(check, fileOf(policy(...advice)))).code, 0);
    const suggested = (await run(suggest)).out;
    assert.doesNotMatch(JSON.stringify(policiesOf(suggested)), /"pathPrefix":"\/[ab]/);
    assert.match(JSON.stringify(policiesOf(suggested)), /"path":"\/orders"/);
    assert.match(suggested, /# WARNING: .* more requests than were seen/);
    const uncommented = suggested.replaceAll(/^( {4})# (?=[- ])/gm, '$1');
    assert.equal((await run(check, { stdin: uncommented })).code, 0);
  }));

test('the requests of one caller take a bounded number of rows, and those beyond fail the check', (t) =>
  withReportingShop(t, async ({ report, run, after, mesh }) => {
    await after(withHttpPort());
    const rows = () => mesh.observations.all('connection').length;
    const allowsA = fileOf(meshPolicy('shop/orders', [{ ...web, http: [{ pathPrefix: '/a' }] }]));
    for (let id = 0; id < 40; id++)
      await report(webToOrders({ outcome: 'would_deny', detail: `GET /a/${id}` }));
    assert.deepEqual([rows(), (await run(check, allowsA)).code], [17, 0]);
    for (let id = 0; id < 40; id++)
      await report(webToOrders({ outcome: 'would_deny', detail: `GET /${id}` }));
    assert.equal(rows(), 33);
    assert.match(
      (await run(check, allowsA)).out,
      /\(\* \/…\).*\n.*add \{ from: \[.*\], ports: \[8080\] \}/,
    );
  }));

test("the status and check warn of a star, a Service's port and an audit beside an enforcing policy", (t) =>
  withReportingShop(t, async ({ run, apply }) => {
    const rules = [{ ...web, ports: [80], http: [{ pathPrefix: '/api/*' }] }];
    const audited = meshPolicy('shop/orders', rules, { mode: 'Audit' });
    await apply(audited, meshPolicy('shop/all', [], { podSelector: {} }));
    for (const { out } of [
      await run('mesh policy status $SOCKET'),
      await run(check, fileOf(audited)),
    ])
      assert.match(
        out,
        /rules\[0\] has \* in a pathPrefix.*\n.*80 is a port of Service shop\/orders, .* 8080.*\n.*neither allows nor reports .* shop\/all/,
      );
    const lowered = meshPolicy('shop/all', [], { podSelector: {}, mode: 'Audit' });
    assert.match((await run(check, fileOf(lowered))).out, /shop\/all: it enforces now/);
  }));

test("check matches cidrs against a plaintext caller's address", (t) =>
  withReportingShop(t, async ({ run, report }) => {
    await report(webToOrders({ outcome: 'plain', peer_id: '', address: '10.9.0.7' }));
    const codeOf = async (cidr: string) =>
      (
        await run(
          check,
          fileOf(meshPolicy('shop/orders', [{ from: [{ plaintext: true, cidrs: [cidr] }] }])),
        )
      ).code;
    assert.deepEqual([await codeOf('10.9.0.0/24'), await codeOf('10.9.1.0/24')], [0, 1]);
  }));

test('check leaves out an earlier plaintext call once strict mode refuses it', (t) =>
  withReportingShop(t, async ({ run, report, after }) => {
    await report(webToOrders({ outcome: 'plain', peer_id: '' }));
    const code = async () => (await run(check, fileOf(meshPolicy('shop/orders', [])))).code;
    assert.equal(await code(), 1);
    await after(deploymentPod('shop/orders-1', { mode: 'strict' }));
    assert.equal(await code(), 0);
  }));

test("suggest -keepPublishedPorts admits Docker's networks and the host's address on a MeshWorkload's permissive ports, once", (t) =>
  withReportingShop(t, async ({ run, report, after, apply }) => {
    const pod = meshPod('shop/db', {
      mode: 'strict',
      annotations: { 'sigil/permissive-ports': '5432,6000-6001' },
    });
    await after({
      ...pod,
      external: { agent: 'spiffe://example.test/vm', selectors: ['unix:uid:1'] },
    });
    await report(
      webToOrders({
        pod: 'shop/db',
        own_id: '',
        outcome: 'plain',
        peer_id: '',
        address: '10.89.0.1',
        port: 5432,
      }),
    );
    assert.equal(specOf((await run(suggest)).out, 'db')?.['rules'], undefined);
    const cidrs = ['172.16.0.0/12', '192.168.0.0/16', '10.89.0.1/32'];
    for (let round = 0; round < 2; round++) {
      const { out } = await run(`${suggest} -keepPublishedPorts`);
      assert.deepEqual(specOf(out, 'db')?.['rules'], [
        { from: [{ plaintext: true, cidrs }], ports: [5432, '6000-6001'] },
      ]);
      await apply(...policiesOf(out));
    }
  }));

test("suggest adds no rule to an enforcing policy whose selector is the owner's but also matches another workload", (t) =>
  withReportingShop(t, async ({ run, after, apply, cluster }) => {
    const { metadata } = deploymentPod('shop/admin-1');
    const labels = { app: 'orders', role: 'admin', 'pod-template-hash': 'abc' };
    await after(deploymentPod('shop/admin-1', { metadata: { ...metadata, labels } }));
    const podSelector = { matchLabels: { app: 'orders' } };
    cluster.put('/apis/apps/v1/namespaces/shop/deployments', {
      metadata: { name: 'orders', uid: '' },
      spec: { selector: podSelector },
    });
    await apply(meshPolicy('shop/mine', [web], { podSelector }));
    const { out } = await run(suggest);
    assert.deepEqual(specOf(out, 'mine')?.['rules'], [web]);
    assert.match(out, /also matches shop\/Deployment\/admin[^]*would also open/);
  }));

test('suggest does not count the rules of an audited policy for a pod that another policy enforces', (t) =>
  withReportingShop(t, async ({ run, report, apply }) => {
    await report(webToOrders());
    await apply(
      meshPolicy('shop/orders', [web, members], { mode: 'Audit' }),
      meshPolicy('shop/deny', [], { podSelector: {} }),
    );
    const { out } = await run(suggest);
    assert.partialDeepStrictEqual(specOf(out, 'orders-2'), { mode: 'Enforce', rules: [members] });
    assert.match(out, /denies them now\.\n.*\n +# .*web/);
  }));

test('suggest keeps a rule within the 128 ports of the CRD, and warns of more than 128 rules', (t) =>
  withReportingShop(t, async ({ run, report, apply }) => {
    const ports = Array.from({ length: 130 }, (_, at) => 30_000 + at);
    await report(...ports.map((port) => webToOrders({ port })));
    const { out } = await run(suggest);
    assert.deepEqual(specOf(out, 'orders')?.['rules'], [
      { ...web, ports: ports.slice(0, 128) },
      { ...web, ports: ports.slice(128) },
      members,
    ]);
    assert.doesNotMatch(out, /128 rules/);
    await apply(
      meshPolicy(
        'shop/orders',
        ports.slice(0, 127).map(() => web),
        { mode: 'Audit' },
      ),
    );
    assert.match((await run(suggest)).out, /# WARNING: .* more than 128 rules/);
  }));
