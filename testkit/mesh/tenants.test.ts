// The property of docs/mesh-tenants.md: whatever the namespace `evil` does short of calling `shop`, nothing changes for `shop`.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { ConnectionCounts } from '../../agent/mesh/connection-counts.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { defaultLimits } from '../../common/rpc/limits.ts';
import { meshService as api } from '../../common/rpc/services/server-mesh.ts';
import { isSharedKey, policyKey } from '../../mesh/destinations/table.ts';
import { selectPolicies } from '../../mesh/policy/decision.ts';
import { digestOfPolicies } from '../../mesh/policy/digest.ts';
import { meshPoliciesPath } from '../../mesh/policy/resource.ts';
import { grantsOf } from '../../mesh/policy/grants.ts';
import { inTurns } from '../../server/mesh/report/steps.ts';
import { withCliFixture, type CliFixture } from '../cli-fixture.ts';
import { hostileActions, logEntry, type Tenant } from './hostile-namespace.ts';
import { deploymentPod } from './mesh-reports.ts';
import { meshNamespace, meshPolicy, meshService, meshWorld } from './mesh-world.ts';
import { idOf } from './mesh.ts';
import { seededRandom } from '../random.ts';
import { objectOf } from '../server/registrar.ts';
import { meshOperatorMethods } from '../../server/api/mesh/operator-methods.ts';
import { meshPolicyMethods } from '../../server/api/mesh/policy-methods.ts';
import { pagesOf } from '../../server/api/pages-of.ts';
import { meshCommands } from '../../server/cli/mesh/mesh-commands.ts';
import { knownConnections } from '../../server/mesh/observations/connections.ts';

const apps = ['web', 'orders', 'db'];

for (const seed of [1, 2, 3]) {
  test(`a hostile namespace changes no row, grant, status or report of another (seed ${seed})`, async (t) => {
    const alone = await play(t, seed, []);
    assert.match(alone.commands.join(), /serviceAccount: /);
    assert.ok(alone.rows.length > apps.length && alone.events.length > 0);
    assert.match(JSON.stringify(alone.statuses), /"enforcedPods":1/);
    assert.deepEqual(await play(t, seed, hostileActions), alone);
  });
}

/** Runs the shop and, between its steps, the hostile actions in a random order. Returns all that concerns the shop. */
async function play(t: TestContext, seed: number, hostile: typeof hostileActions) {
  const world = await startCluster(t);
  const [shop, evil] = [seed, seed + 1_000].map((one): Tenant => ({
    ...world,
    random: seededRandom(one),
  })) as [Tenant, Tenant];
  const actions = [...hostile];
  for (let step = 0; step < hostileActions.length; step++) {
    const [action] = actions.splice(evil.random(actions.length), 1);
    // The agent pauses after a report, so it holds the shop's next call while the hostile pods report.
    call(shop);
    await world.clock.advance(100);
    call(shop);
    await action?.(evil);
    call(shop);
    change(shop);
    await world.clock.advance(100);
    acceptPolicies(shop);
    await world.clock.advance(11_000);
  }
  const { mesh } = world;
  const methods = [...meshOperatorMethods([mesh]), ...meshPolicyMethods([mesh])];
  const commands: string[] = [];
  await withCliFixture(meshCommands, methods, async ({ run }) => {
    commands.push(...(await shopCommands(run)));
    await assertOutputIsText(run);
  });
  return { ...(await stateOfShop(world)), commands };
}

async function startCluster(t: TestContext) {
  const world = await meshWorld(t, { legacy_sidecars: false });
  const { mesh, clock } = world;
  await world.after(
    meshNamespace('evil'),
    ...apps.flatMap((app, at) => [
      objectOf('ServiceAccount', `shop/${app}`),
      meshService(`shop/${app}`, `10.96.0.${at}`, { ports: [{ port: 8080 }, { port: 3306 }] }),
      deploymentPod(`shop/${app}-1`, { address: `10.0.0.${at}` }),
    ]),
  );
  mesh.watches.set('uid-n1', new AbortController());
  const agent = new ConnectionCounts({
    clock,
    log: silentLogger,
    report: async (totals) => {
      // A report above the limit would fail for the whole node.
      const { length } = api.ReportConnections.request.encode({ totals }).finish();
      assert.ok(length < defaultLimits.maxMessageBytes);
      for (const total of totals) mesh.report('uid-n1', total);
      return { server_run: 'server' };
    },
  });
  const ending = new AbortController();
  void agent.run(ending.signal).catch(() => undefined);
  t.after(() => ending.abort());
  return { ...world, agent, sidecars: [] };
}

function call({ random, agent, clock }: Tenant): void {
  const [from, to] = [random(apps.length), apps[random(apps.length)] ?? ''];
  const total = logEntry(random(2) === 0 ? 'in' : 'denied_request', `shop/${to}-1`, clock.now(), {
    address: `10.0.0.${from}`,
    port: 8080 + random(3),
    caller: idOf(apps[from] ?? ''),
    ownId: idOf(to),
  });
  if (total) agent.add(total);
}

function change({ random, put, putPolicy }: Tenant): void {
  const [app = '', caller] = [apps[random(apps.length)], apps[random(apps.length)]];
  const mode = ['none', 'permissive', 'strict'][random(3)] ?? '';
  put(deploymentPod(`shop/${app}-2`, { mode, address: `10.0.1.${apps.indexOf(app)}` }));
  putPolicy(meshPolicy(`shop/${app}`, [{ from: [{ serviceAccount: caller }] }]));
}

/** The first pod of each application accepts its policies, and the agent reports all sidecars of the node. */
function acceptPolicies({ mesh, sidecars }: Tenant): void {
  const policies = mesh.builder.table.get(policyKey('shop'))?.enforced?.policies ?? [];
  const own = apps.map((app) => ({
    pod: `shop/${app}-1`,
    envoy_version: '1.40.2',
    accepted_policies: digestOfPolicies(selectPolicies(policies, { app })),
    rejection: '',
  }));
  mesh.sidecars.record('uid-n1', { sidecars: [...sidecars, ...own], is_table_stale: false });
}

async function shopCommands(run: CliFixture['run']): Promise<string[]> {
  const { out: suggested } = await run('mesh policy suggest $SOCKET -namespace shop');
  const answers = [
    await run('mesh policy check $SOCKET -failOnGaps -f -', { stdin: suggested }),
    await run('mesh status $SOCKET -namespace shop'),
    await run('mesh explain $SOCKET -from shop/web -to shop/db'),
  ];
  return [suggested, ...answers.map(({ code, out, err }) => `${code} ${out} ${err}`)];
}

async function assertOutputIsText(run: CliFixture['run']): Promise<void> {
  for (const command of ['policy suggest', 'status', 'connections']) {
    const { code, out, err } = await run(`mesh ${command} $SOCKET -namespace evil`);
    assert.equal(code, 0, err);
    assert.doesNotMatch(out, /(?!\n)[\p{C}\p{Zl}\p{Zp}]|^kind: ClusterRoleBinding/mu);
    if (command !== 'policy suggest') continue;
    for (const document of parseAllDocuments(out, { version: '1.1' })) {
      assert.deepEqual(document.errors, []);
      assert.equal(document.get('kind') ?? 'MeshPolicy', 'MeshPolicy');
    }
  }
}

async function stateOfShop({ mesh, cluster, metrics }: Awaited<ReturnType<typeof startCluster>>) {
  const { table } = mesh.builder;
  const all = [...table.keys()].sort().flatMap((key) => table.get(key) ?? []);
  for (const rows of pagesOf(all))
    assert.ok(
      api.WatchTable.response.encode({ rows }).finish().length < defaultLimits.maxMessageBytes,
    );
  const policies = table.get(policyKey('shop'))?.enforced?.policies ?? [];
  const events = cluster.posted as { involvedObject: { namespace: string }; message: string }[];
  return {
    // Any namespace can cause a shared row. Those that shop uses are compared as part of its expanded policies.
    rows: all
      .filter(({ key }) => !isSharedKey(key))
      .filter(
        ({ key, pod, destination }) =>
          !key.endsWith('/evil') && (pod ?? destination)?.namespace !== 'evil',
      ),
    grants: apps.map((app) => grantsOf(selectPolicies(policies, { app }))),
    statuses: apps.map((app) => cluster.find(meshPoliciesPath(''), `shop/${app}`)?.status),
    connections: await inTurns(
      knownConnections(mesh, '', ({ from, to }) =>
        [from, to].every(({ name }) => !name.startsWith('evil/')),
      ),
    ),
    events: events.filter(({ involvedObject }) => involvedObject.namespace === 'shop'),
    denials: apps.flatMap((from) =>
      apps.map((to) => metrics.value(`mesh_policy_denials prod enforce ${idOf(from)} ${idOf(to)}`)),
    ),
  };
}
