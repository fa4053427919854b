import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { entryDefaults } from '../../common/spiffe/registration-entry.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { noMetrics } from '../../common/telemetry/metrics.ts';
import { webToOrders } from '../../testkit/mesh/mesh-reports.ts';
import { meshNamespace, meshPod, meshPolicy } from '../../testkit/mesh/mesh-world.ts';
import { objectOf, registrarWorld, ruleOf, settingsOf } from '../../testkit/server/registrar.ts';
import { ClusterMesh, createMeshMetrics } from '../mesh/cluster-mesh.ts';
import { AgentReports } from './agent-reports.ts';
import { History } from './history.ts';
import type { Answer } from './sheet.ts';
import { answerJson } from './sheets/answer.ts';
import { takeSurvey, type Sources } from './survey/survey.ts';
import { seesAll } from './web/login/login.ts';
import { dayMs, shell } from './wording.ts';

const agentId = parseSpiffeId('spiffe://example.test/spire/agent/k8s_psat/prod/uid-n1');
const nothing = {
  roots: [],
  signers: [],
  own_signers: [],
  svids: 0,
  overdue: [],
  unserved: [],
  envoys: 0,
  envoys_behind: [],
  envoy_faults: [],
};

const manual = (id: string, parent: string) => ({
  ...entryDefaults,
  id,
  spiffeId: parseSpiffeId(`spiffe://example.test/${id}`),
  parentId: parseSpiffeId(parent),
  selectors: [{ type: 'k8s', value: 'ns:old' }],
  createdAtMs: 0,
  revisionNumber: 0,
});

/** shop/orders and shop/web are in the mesh, old/cron is outside, and the CA `new` is prepared. */
async function startWorld(t: TestContext, upMs = dayMs) {
  const world = registrarWorld(t);
  const { clock } = world;
  const settings = settingsOf({ mesh: {} });
  const meshes: ClusterMesh[] = [];
  world.put(
    objectOf('Node', 'n1'),
    meshNamespace('shop'),
    objectOf('Namespace', 'old', {}, { labels: { 'sigil/register': 'false' } }),
    meshPod('shop/orders-1', { address: '10.0.0.1' }),
    meshPod('shop/web-1', { address: '10.0.0.2' }),
    meshPod('old/cron-1', { address: '10.0.0.3', mode: 'none' }),
  );
  const { registrar, index: entries } = await world.start({
    settings,
    prepare: (registrar) =>
      void meshes.push(
        new ClusterMesh({
          registrar,
          settings: settings.mesh!,
          store: world.store.observations,
          version: 'test',
          clock,
          log: silentLogger,
          metrics: createMeshMetrics(noMetrics),
        }),
      ),
  });
  await world.settle();
  const selectors = ['cluster:prod', 'agent_node_name:n1', 'agent_node_uid:uid-n1'].map(
    (value) => ({ type: 'k8s_psat', value }),
  );
  const validity = { issuedAtMs: clock.now(), notAfterMs: clock.now() + 9 * dayMs };
  const x509 = {
    current: { ...validity, authorityId: 'old', status: 'active' },
    next: { ...validity, authorityId: 'new', status: 'prepared' },
  } as const;
  const sources: Sources = {
    clock,
    log: silentLogger,
    trustDomain: settings.trustDomain,
    version: 'test',
    socketPath: '/run/api.sock',
    startedMs: clock.now() - upMs,
    entries,
    meshes,
    registrars: [registrar],
    agents: new Map([
      [
        agentId,
        {
          spiffeId: agentId,
          selectors,
          attestationType: 'k8s_psat',
          serialNumber: '1',
          expiresAtMs: validity.notAfterMs,
          newSerialNumber: '',
          newExpiresAtMs: 0,
          canReattest: true,
          agentVersion: 'test',
        },
      ],
    ]),
    ca: { x509, jwt: x509, failure: undefined, hasUpstream: false },
    contact: { failure: undefined },
    bundles: new Map(),
    relationships: () => [],
    findFetch: () => undefined,
    reports: new AgentReports(),
    blocks: { all: new Map() },
    history: new History(clock),
  };
  const report = (more: object = {}) =>
    sources.reports.add(agentId, { ...nothing, ...more }, clock.now());
  report();
  return {
    ...world,
    entries,
    sources,
    report,
    mesh: meshes[0]!,
    called: (address: string, outcome: string, agoMs = 0, port = 8080, pod = 'shop/orders-1') =>
      meshes[0]!.connections.add('uid-n1', {
        pod,
        address,
        outcome,
        port,
        own_id: '',
        peer_id: '',
        detail: '',
        count: 1,
        last_seen_ms: clock.now() - agoMs,
      }),
    page: async (path: string, query = '', viewer = seesAll('')) =>
      await answerJson(await takeSurvey(sources, clock.now()), viewer, path, query),
  };
}

test('the console approves strict only if mTLS was seen, no plaintext connection may be open and every agent reports', async (t) => {
  const { called, page, remove, clock } = await startWorld(t);
  const answer = async () => /strict\? ([^"]+)/.exec(await page('/namespace', 'id=prod/shop'))?.[1];
  assert.equal(await answer(), 'Cannot tell');
  called('10.0.0.2', 'mtls');
  assert.equal(await answer(), 'Yes');
  called('10.0.0.3', 'plain', 2 * dayMs);
  assert.equal(await answer(), 'Not yet');
  remove('Pod', 'old/cron-1');
  await clock.advance(100);
  assert.equal(await answer(), 'Yes');
  await clock.advance(35_000);
  assert.equal(await answer(), 'Cannot tell');
});

test('the console does not approve strict before an hour of observation', async (t) => {
  const { called, page, clock } = await startWorld(t, 3_599_000);
  called('10.0.0.2', 'mtls');
  const early = await page('/namespace', 'id=shop');
  assert.match(early, /Too early.*after 59 min of watching/);
  assert.doesNotMatch(early, /mesh=strict/);
  await clock.advance(1_000);
  assert.match(
    await page('/namespace', 'id=shop'),
    /Yes.*after 1 h of watching.*kubectl label namespace shop sigil\/mesh=strict/,
  );
});

test("the console counts a deleted pod's plaintext call until its workload uses mTLS", async (t) => {
  const { called, page, put, remove, clock } = await startWorld(t);
  const ownerReferences = [{ kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }];
  for (const at of [4, 5])
    put(meshPod(`shop/db-${at}`, { address: `10.0.0.${at}`, metadata: { ownerReferences } }));
  await clock.advance(2_000);
  called('10.0.0.5', 'mtls', 2_000);
  called('10.0.0.4', 'plain', 1_000);
  remove('Pod', 'shop/db-4');
  await clock.advance(100);
  assert.match(await page('/namespace', 'id=shop'), /Not yet.*made some: shop\/db/);
  called('10.0.0.5', 'mtls', 0);
  assert.match(await page('/namespace', 'id=shop'), /strict\? Yes/);
});

test('the console restarts the observation period for a new workload, but not for a job or a replaced pod', async (t) => {
  const { called, page, clock, put } = await startWorld(t);
  const after = async (key: string, more: object = {}) => {
    put(
      meshPod(key, {
        account: 'web',
        metadata: { creationTimestamp: new Date(clock.now() - 600_000).toISOString(), ...more },
      }),
    );
    await clock.advance(2_000);
    return page('/namespace', 'id=shop');
  };
  called('10.0.0.2', 'mtls', 7_200_000);
  const job = { ownerReferences: [{ kind: 'Job', name: 'sweep', uid: 'job', controller: true }] };
  assert.match(await after('shop/sweep-1', job), /Yes.*after 24 h of/);
  assert.match(await after('shop/orders-1', { uid: 'next' }), /Yes.*after 2 h of/);
  assert.match(await after('shop/cart-1'), /Too early.*after 10 min of/);
});

test('the console gives server-first advice only for a plaintext call to a server-first port', async (t) => {
  const { called, page } = await startWorld(t);
  called('10.0.0.2', 'plain');
  assert.match(await page('/traffic'), /made some: shop\/web-1\."/);
  called('10.0.0.2', 'plain', 0, 3306);
  assert.match(await page('/traffic'), /Not yet.*sigil\/server-first-ports=none/);
});

test("the overview lists an agent's earliest X509-SVID expiry once the agent stops reporting", async (t) => {
  const { page, report, clock } = await startWorld(t);
  report({
    svids: 2,
    first: { spiffe_id: 'spiffe://example.test/first', expires_at_ms: clock.now() + 5_400_000 },
  });
  assert.match(await page('/'), /Everything is well.*leaves out 1 pod on purpose.*"1 h 30 min"/);
  await clock.advance(35_000);
  assert.match(
    await page('/'),
    /2 things need attention.*What expires.*example.test\/first.*is silent.*"Unknown"/,
  );
});

test('the overview lists a refused call for 15 minutes', async (t) => {
  const { page, called } = await startWorld(t);
  called('10.0.0.3', 'refused', 16 * 60_000);
  assert.match(await page('/'), /Everything is well/);
  called('10.0.0.3', 'refused');
  assert.match(await page('/'), /old\/cron-1 → shop\/orders-1/);
});

test('the overview lists an unregistered pod that requests an SVID, and recognizes a manual entry for it', async (t) => {
  const { page, report, entries } = await startWorld(t);
  report({ unserved: [{ pod: 'old/cron-1', description: '', reason: '' }] });
  assert.match(await page('/'), /1 thing needs attention.*old\/cron-1.*sigil\/register=false/);
  report();
  entries.set(manual('cron', agentId));
  assert.match(await page('/workloads', 'q=cron'), /"Registered".*example.test\/cron/);
});

test("the console counts a manual entry for a pod only if its parent leads to the pod's agent", async (t) => {
  const { page, entries } = await startWorld(t);
  const alias = (value: string) => ({
    ...manual('nodes', 'spiffe://example.test/spire/server'),
    selectors: ['agent_node_name:n1', value].map((one) => ({ type: 'k8s_psat', value: one })),
  });
  entries.set(manual('cron', 'spiffe://example.test/nodes'));
  entries.set(alias('cluster:misspelt'));
  assert.match(
    await page('/'),
    /2 things need.*old\/cron-1.*"No identity".*does not lead to the agent of node n1.*"Reaches no agent"/,
  );
  assert.match(
    await page('/identity', 'id=spiffe://example.test/cron'),
    /Reaches no agent.*Leads to no agent/,
  );
  entries.set(alias('cluster:prod'));
  assert.match(await page('/'), /Everything is well/);
  assert.match(await page('/workload', 'id=old/cron-1'), /"good","state":"Registered"/);
});

test('the console offers CA activation only while every agent and Envoy is known to have the new root', async (t) => {
  const { page, report, clock } = await startWorld(t);
  const isOffered = async () => (await page('/authorities')).includes('activate -authorityID new');
  assert.equal(await isOffered(), false);
  report({ roots: ['new'], envoys_behind: ['web'] });
  assert.equal(await isOffered(), false);
  report({ roots: ['new'] });
  assert.equal(await isOffered(), true);
  await clock.advance(35_000);
  assert.equal(await isOffered(), false);
});

test('the console shows a namespace viewer nothing from another namespace', async (t) => {
  const { page, called, report } = await startWorld(t);
  called('10.0.0.2', 'handshake_failed');
  report({ envoy_faults: ['Envoy shop/web-1 refused default'] });
  for (const [path, id = ''] of [
    ['/'],
    ['/search'],
    ['/traffic'],
    ['/agents'],
    ['/agent', agentId],
    ['/namespace', 'prod/shop'],
    ['/workload', 'prod/shop/Pod/web-1'],
    ['/identity', 'spiffe://example.test/ns/shop/sa/web'],
    ['/call', 'prod shop/Pod/web-1 shop/Pod/orders-1 8080 handshake_failed'],
  ] as const) {
    assert.match(await page(path, `id=${id}`), /shop/, path);
    assert.doesNotMatch(
      await page(path, `id=${id}`, { name: '', sees_all: false, namespaces: ['prod/old'] }),
      /shop/,
      path,
    );
  }
});

test('the console shows a namespace viewer only the resources that select its pods', async (t) => {
  const { page, put, settle } = await startWorld(t);
  const only = (app: string) => ({ podSelector: { matchLabels: { app } } });
  put(
    ruleOf('ours', 'web', only('web')),
    ruleOf('merger', 'merger', only('deal')),
    ruleOf('layoffs', '{{'),
  );
  await settle();
  const sourcesOf = async (viewer = seesAll('')) => [
    ...new Set((await page('/workload', 'id=shop/web-1', viewer)).match(/ours|merger|layoffs/g)),
  ];
  assert.equal((await sourcesOf()).length, 3);
  assert.deepEqual(await sourcesOf({ name: '', sees_all: false, namespaces: ['prod/shop'] }), [
    'ours',
  ]);
});

test('the console names a resource of another class, and the setting that accepts it', async (t) => {
  const { page, put, settle } = await startWorld(t);
  put(ruleOf('copied', 'web', { className: 'spire' }));
  await settle();
  assert.match(
    await page('/workload', 'id=shop/web-1'),
    /ClusterSPIFFEID\/copied.*set class_name = \\"spire\\" to accept it/,
  );
});

test("the console hides environment values in a resource's spec", async (t) => {
  const { page, put, settle } = await startWorld(t);
  const selectors = ['docker:env:PASSWORD=hunter2'];
  put(
    objectOf('ClusterStaticEntry', 'vm', {
      spiffeID: 'spiffe://example.test/vm',
      parentID: agentId,
      selectors,
    }),
    ruleOf('pods', 'pods', { workloadSelectorTemplates: selectors }),
  );
  await settle();
  for (const name of ['ClusterStaticEntry/vm', 'ClusterSPIFFEID/pods']) {
    const shown = await page('/resource', `id=${name}`);
    assert.doesNotMatch(shown, /hunter2/);
    assert.match(shown, /docker:env:PASSWORD=\(hidden\)/);
  }
});

test('the console hides the Services of another namespace from a viewer of the calling namespace', async (t) => {
  const { page, called } = await startWorld(t);
  called('10.0.0.3', 'refused');
  const id = 'id=prod old/Pod/cron-1 shop/Pod/orders-1 8080 refused';
  assert.match(await page('/call', id), /Through/);
  assert.match(
    await page('/call', id, { name: '', sees_all: false, namespaces: ['prod/old'] }),
    /which you may not see/,
  );
});

test('console pages stay small with 50,000 identities and 1,000 pods', async (t) => {
  const { page, entries, put, settle } = await startWorld(t);
  for (let at = 0; at < 1_000; at++)
    put(meshPod(`old/app${at}-1`, { mode: 'none', account: 'default' }));
  await settle();
  for (let at = 0; at < 50_000; at++)
    entries.set({
      ...manual(`app${at}`, agentId),
      selectors: ['ns:old', `pod-label:app:app${at}`, 'sa:default'].map((value) => ({
        type: 'k8s',
        value,
      })),
    });
  for (const [path, query, expected] of [
    ['/', '', /50,003 identities/],
    ['/identities', 'page=700', /"total":50003/],
    ['/search', 'q=app999', /old\/app999-1.*"Registered"/],
    ['/identity', 'id=spiffe://example.test/app7', /old\/app7-1/],
  ] as const) {
    const shown = await page(path, query);
    assert.match(shown, expected);
    assert.ok(shown.length < 20_000, path);
  }
});

test('takeSurvey yields to the event loop while it aggregates many calls', async (t) => {
  const { page, called, put, settle } = await startWorld(t);
  const pods = Array.from({ length: 20 }, (_, at) => `shop/orders-${at}`);
  put(...pods.map((key) => meshPod(key)));
  await settle();
  const turnsOfPage = async () => {
    let turns = 0;
    const shown = page('/traffic');
    while ((await Promise.race([shown, nextTurn()])) === undefined) turns++;
    return turns;
  };
  const idle = await turnsOfPage();
  for (const pod of pods)
    for (let port = 1; port <= 250; port++) called('10.0.0.2', 'mtls', 0, port, pod);
  assert.ok((await turnsOfPage()) >= idle + 5);
});

test('the console marks a failure as past after a minute if the same call has since succeeded', async (t) => {
  const { called, page } = await startWorld(t);
  called('10.0.0.2', 'handshake_failed', 120_000);
  assert.match(await page('/traffic'), /"tone":"bad","state":"Handshake failed"/);
  called('10.0.0.2', 'mtls');
  assert.match(await page('/traffic'), /"tone":"quiet","state":"Handshake failed, earlier"/);
});

test('the map groups workloads by namespace when it has too many pairs', async (t) => {
  const { called, page, put, settle } = await startWorld(t);
  const pods = Array.from({ length: 200 }, (_, at) => `shop/orders-${at}`);
  put(...pods.map((key) => meshPod(key)));
  await settle();
  for (const pod of pods) called('10.0.0.3', 'plain', 0, 8080, pod);
  const [map] = (JSON.parse(await page('/traffic')) as Answer).sheet?.sections ?? [];
  const link = (name: string) => ({ kind: 'namespace', id: `prod/${name}`, name });
  assert.deepEqual(map?.map, [
    { from: link('old'), to: link('shop'), tone: 'warn', state: 'Plain' },
  ]);
});

test('the console approves enforcing only if no observed call would be denied, every agent reports and an hour was observed', async (t) => {
  const { page, mesh, clock, put } = await startWorld(t);
  const answer = async () => /"state":"([^"]+)"/.exec(await page('/policies'))?.[1];
  const audit = (rules: readonly object[]) =>
    mesh.policies.set('shop/orders', meshPolicy('shop/orders', rules, { mode: 'Audit' }));
  assert.equal(await answer(), 'No policy');
  audit([]);
  mesh.report('uid-n1', { ...webToOrders({ address: '10.0.0.2' }), last_seen_ms: clock.now() });
  await mesh.observations.sync('all');
  assert.match(
    await page('/policies'),
    /Not yet.*would deny 1 caller: shop\/Pod\/web-1.*Would be denied/,
  );
  assert.doesNotMatch(
    await page('/policies', '', { name: '', sees_all: false, namespaces: ['prod/old'] }),
    /orders/,
  );
  put(objectOf('ServiceAccount', 'shop/web'));
  await clock.advance(100);
  audit([{ from: [{ serviceAccount: 'web' }] }]);
  assert.equal(await answer(), 'Cannot tell');
  mesh.watches.set('uid-n1', new AbortController());
  assert.equal(await answer(), 'Too early');
  mesh.observations.note({ kind: 'node', node: 'n1' }, { atMs: clock.now() - 3_600_000 });
  await mesh.observations.sync('all');
  assert.equal(await answer(), 'Yes');
});

test('shell quotes each value as a single shell word', () => {
  const name = `a'b $(echo c) "d";`;
  assert.equal(execFileSync('sh', ['-c', shell`printf %s ${name}`], { encoding: 'utf8' }), name);
});

test('the console stops alerting for a failure whose pod is gone, and for a denial that a policy now allows', async (t) => {
  const { called, page, put, remove, clock, mesh } = await startWorld(t);
  const alerts = async () =>
    (await page('/')).match(/"state":"(Denied|Port closed)"/g)?.length ?? 0;
  put(meshPod('shop/cart-1', { address: '10.0.0.4' }));
  await clock.advance(2_000);
  mesh.policies.set('shop/orders', meshPolicy('shop/orders', []));
  called('10.0.0.2', 'denied');
  called('10.0.0.2', 'port_closed', 0, 8080, 'shop/cart-1');
  assert.equal(await alerts(), 2);
  remove('Pod', 'shop/cart-1');
  await clock.advance(100);
  assert.equal(await alerts(), 1);
  mesh.policies.set('shop/orders', meshPolicy('shop/orders', [{ from: [{ plaintext: true }] }]));
  assert.equal(await alerts(), 0);
});

test("the console's map has one caller for a CronJob, and none of a deleted namespace", async (t) => {
  const { called, page, put, remove, clock } = await startWorld(t);
  for (const at of [4, 5]) {
    const ownerReferences = [{ kind: 'Job', name: `sweep-2900000${at}`, controller: true }];
    put(meshPod(`shop/sweep-${at}`, { address: `10.0.0.${at}`, metadata: { ownerReferences } }));
  }
  await clock.advance(2_000);
  for (const at of [3, 4, 5]) called(`10.0.0.${at}`, 'plain');
  remove('Pod', 'old/cron-1');
  remove('Namespace', 'old');
  await clock.advance(100);
  const traffic = await page('/traffic');
  const [map] = (JSON.parse(traffic) as Answer).sheet?.sections ?? [];
  assert.deepEqual(
    map?.map?.map(({ from }) => from),
    [{ kind: 'workload', id: 'prod/shop/CronJob/sweep', name: 'shop/sweep' }],
  );
  assert.match(traffic, /Plain, namespace deleted/);
  assert.match(await page('/workload', 'id=prod/shop/CronJob/sweep'), /sweep-4/);
});

test("the console shows a policy's rules, and proposes one rule for a denied request", async (t) => {
  const { page, mesh, clock } = await startWorld(t);
  mesh.policies.set(
    'shop/orders',
    meshPolicy('shop/orders', [{ from: [{ namespace: 'old' }], ports: ['1-9'] }]),
  );
  const denial = { address: '10.0.0.2', outcome: 'denied', detail: 'GET /a' };
  mesh.connections.add('uid-n1', { ...webToOrders(denial), last_seen_ms: clock.now() });
  const policies = await page('/policies');
  assert.ok(policies.includes(JSON.stringify('{ from: [{ namespace: old }], ports: ["1-9"] }')));
  const id = /"kind":"call","id":"([^"]+)"/.exec(policies)?.[1] ?? '';
  const proposals = (await page('/call', `id=${encodeURIComponent(id)}`)).match(/add \{[^"]*/g);
  assert.deepEqual([proposals?.length, new Set(proposals).size], [2, 1]);
});

test('the console lists a blocked identity, but not to the viewer of another namespace', async (t) => {
  const { page, sources } = await startWorld(t);
  const spiffeId = parseSpiffeId('spiffe://example.test/leaked');
  sources.blocks.all = new Map([
    [spiffeId, { spiffeId, createdAtMs: 1, x509ExpiryMs: 2, jwtExpiryMs: 2 }],
  ]);
  assert.match(await page('/policies'), /Which identities are blocked.*leaked/);
  assert.match(await page('/identity', `id=${spiffeId}`), /"state":"Blocked"/);
  const viewer = { name: 'ada', sees_all: false, namespaces: ['prod/shop'] };
  assert.doesNotMatch(await page('/policies', '', viewer), /leaked/);
});
