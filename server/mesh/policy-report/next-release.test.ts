// Follows random namespaces from their suggested policies through later releases and runs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { policyKey } from '../../../mesh/destinations/table.ts';
import { selectPolicies } from '../../../mesh/policy/decision.ts';
import { meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import { ruleAllows } from '../../../mesh/policy/rule-match.ts';
import { applications, type ApplicationPod } from '../../../testkit/mesh/applications.ts';
import {
  deploymentPod,
  policyFile,
  webToOrders,
  withReportingShop,
  type Shop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../../testkit/random.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';

type Kind = keyof typeof applications;
interface App {
  readonly name: string;
  readonly kind: Kind;
  pods: readonly ApplicationPod[];
}

const kinds = Object.keys(applications) as Kind[];
const ports = [8080, 9090, 7000];
const policiesOf = (text: string) =>
  parseAllDocuments(text).flatMap((one) => (one.toJS() as KubeObject | null) ?? []);
const suggestion = async ({ run }: Shop) =>
  (await run('mesh policy suggest $SOCKET -namespace shop')).out;
const enforced = (text: string) => policiesOf(text.replaceAll('mode: Audit', 'mode: Enforce'));

let addresses = 0;
const nextAddress = () => `10.1.${++addresses >> 8}.${addresses & 255}`;

/** Replaces the pods of an application by those of a release; without one, by none. */
async function deploy({ remove, after }: Shop, app: App, release?: number): Promise<void> {
  for (const { name } of app.pods) remove('Pod', `shop/${name}`);
  app.pods = release === undefined ? [] : applications[app.kind](app.name, release);
  const pods = app.pods.map(({ name, owner, labels }) => {
    const [kind, ownerName] = owner?.split('/') ?? [];
    const ownerReferences = owner ? [{ kind, name: ownerName, controller: true }] : [];
    return deploymentPod(`shop/${name}`, {
      account: app.name,
      address: nextAddress(),
      metadata: { labels, ownerReferences },
    });
  });
  await after(objectOf('ServiceAccount', `shop/${app.name}`), ...pods);
}

function call({ report }: Shop, from: string, to: App, port: number): Promise<void> {
  const ends = { address: '', own_id: idOf(to.name), peer_id: idOf(from), port };
  return report(...to.pods.map(({ name }) => webToOrders({ pod: `shop/${name}`, ...ends })));
}

/** Decides by the table that sidecars get. */
function allows({ mesh }: Shop, from: string, { labels }: ApplicationPod, port: number): boolean {
  const policies = mesh.builder.table.get(policyKey('shop'))?.enforced?.policies ?? [];
  const selecting = selectPolicies(policies, labels);
  const access = { caller: idOf(from), port };
  return (
    selecting.length === 0 ||
    selecting.some(({ rules }) => rules.some((rule) => ruleAllows(rule, access)))
  );
}

/** Returns each allowed call as `CALLER APPLICATION PORT`. */
function allowedCalls(shop: Shop, apps: readonly App[]): Set<string> {
  const allowed = new Set<string>();
  for (const from of apps)
    for (const to of apps)
      for (const port of ports)
        if (to.pods.some((pod) => allows(shop, from.name, pod, port)))
          allowed.add(`${from.name} ${to.name} ${port}`);
  return allowed;
}

for (const [kind, matchLabels] of [
  ['Deployment', { app: 'cart' }],
  ['StatefulSet', { app: 'cart' }],
  ['CronJob', { app: 'cart' }],
  ['Job', { task: 'cart' }],
  ['Argo Rollouts', { service: 'cart' }],
  ['Argo Workflows', { pipeline: 'cart', 'workflows.argoproj.io/completed': 'false' }],
  ['Spark', { 'spark-app-name': 'cart' }],
  ['CloudNativePG', { 'cnpg.io/cluster': 'cart', 'cnpg.io/podRole': 'instance' }],
] as const)
  test(`suggest writes one policy with lasting labels for ${kind}, while its pods run and after they have ended`, (t) =>
    withReportingShop(t, async (shop) => {
      const app: App = { name: 'cart', kind, pods: [] };
      for (const release of [0, undefined, 1, undefined]) {
        await deploy(shop, app, release);
        await call(shop, 'web', app, 8080);
        const selectors = policiesOf(await suggestion(shop))
          .filter(({ metadata }) => metadata.name.startsWith('cart'))
          .map(({ spec }) => spec?.['podSelector']);
        assert.deepEqual(selectors, [{ matchLabels }], `release ${release}`);
      }
    }));

for (const seed of [1, 2, 3])
  test(`suggested policies allow every observed call in later releases, and advice allows only its own call (seed ${seed})`, (t) =>
    withReportingShop(t, async (shop) => {
      const below = seededRandom(seed);
      const pick = <T>(all: readonly T[]) => all[below(all.length)] as T;
      const apps = [...kinds, pick(kinds), pick(kinds)].map((kind, at): App => ({
        name: `app${'abcdefghij'.charAt(at)}`,
        kind,
        pods: [],
      }));
      const observed = apps.flatMap((to) =>
        Array.from({ length: 1 + below(2) }, () => ({
          from: pick(apps).name,
          to,
          port: pick([8080, 9090, 0]),
        })),
      );
      // Port 0 stands for a listener whose port the kernel picks.
      const portOf = (port: number) => port || 32_768 + below(28_000);
      for (const app of apps) await deploy(shop, app, 0);
      for (const { from, to, port } of [...observed, ...observed, ...observed])
        await call(shop, from, to, portOf(port));
      for (const app of apps) if (below(3) === 0) await deploy(shop, app);
      const policies = enforced(await suggestion(shop));
      const checked = await shop.run('mesh policy check $SOCKET -complete -f -', {
        stdin: policyFile(policies),
      });
      assert.equal(checked.code, 0, checked.out + checked.err);
      await shop.apply(...policies);

      for (const release of [1, undefined, 1, 2]) {
        for (const app of apps) await deploy(shop, app, release);
        const denied = observed.filter(({ from, to, port }) =>
          to.pods.some((pod) => !allows(shop, from, pod, portOf(port))),
        );
        assert.deepEqual(denied, [], `release ${release}`);
      }

      // These have no policy of their own, and some share one that allows nobody.
      const newcomers = kinds.map((kind, at): App => ({
        name: `new${'abcdefgh'.charAt(at)}`,
        kind,
        pods: [],
      }));
      for (const app of newcomers) await deploy(shop, app, 0);
      const withApp = { matchExpressions: [{ key: 'app', operator: 'Exists' }] };
      await shop.apply(meshPolicy('shop/shared', [], { podSelector: withApp }));
      const all = [...apps, ...newcomers];
      const forms = new Set<string>();
      for (const to of all) {
        const before = allowedCalls(shop, all);
        const from = pick(all.filter(({ name }) => !before.has(`${name} ${to.name} 8080`)));
        const pod = to.pods[0]?.name ?? '';
        const { out } = await shop.run(
          `mesh explain $SOCKET -from shop/${from.pods[0]?.name} -to shop/${pod}`,
        );
        const [, name, form = '', text = ''] =
          /no rule of policy shop\/(\S+) .*to allow it, (add|apply) (.*)/.exec(out) ??
          assert.fail(out);
        forms.add(form);
        const { metadata, spec = {} } =
          shop.mesh.policies.findObject('shop', name ?? '') ?? assert.fail(out);
        const rules = [spec['rules'] ?? [], policiesOf(text)].flat();
        const policy =
          form === 'add'
            ? { metadata, spec: { ...spec, rules } }
            : (JSON.parse(text) as KubeObject);
        assert.equal(
          (await shop.run('mesh policy check $SOCKET -f -', { stdin: policyFile([policy]) })).err,
          '',
        );
        await shop.apply(policy);
        assert.deepEqual(
          [...allowedCalls(shop, all).symmetricDifference(before)],
          [`${from.name} ${to.name} 8080`],
          out,
        );
      }
      assert.deepEqual([...forms].sort(), ['add', 'apply']);
    }));

test("the manual's open policies end enforcement for one workload and for a namespace", (t) =>
  withReportingShop(t, async (shop) => {
    const page = readFileSync(new URL('../../../docs/mesh-policy.md', import.meta.url), 'utf8');
    const section = /^## Go back from enforcement\n[^]*?^## /m.exec(page)?.[0] ?? '';
    const files = [...section.matchAll(/```yaml\n([^]*?)```/g)].map(([, text = '']) => text);
    const reached = () =>
      ['orders', 'web'].filter((app) =>
        allows(shop, app === 'web' ? 'orders' : 'web', { name: '', labels: { app } }, 7000),
      );
    const check = async (stdin: string, flags = '') =>
      (await shop.run(`mesh policy check $SOCKET ${flags}-f -`, { stdin })).code;
    await shop.report(webToOrders());
    const policies = enforced(await suggestion(shop));
    await shop.apply(...policies);
    const steps = [reached()];
    for (const file of files) {
      assert.equal(await check(file), 0);
      await shop.apply(...policiesOf(file));
      steps.push(reached());
    }
    assert.deepEqual(steps, [[], ['orders'], ['orders', 'web']]);
    await shop.report(webToOrders({ port: 7000 }));
    assert.deepEqual(
      [await check(policyFile(policies)), await check(policyFile(policies), '-complete ')],
      [0, 1],
    );
    await shop.apply(
      ...policies.map((policy) => ({ ...policy, spec: { ...policy.spec, mode: 'Audit' } })),
    );
    assert.deepEqual(reached(), ['orders', 'web']);
    for (const name of ['open-orders', 'open-all'])
      shop.cluster.delete(meshPoliciesPath(''), `shop/${name}`);
    await shop.apply();
    assert.deepEqual(reached(), ['orders', 'web']);
  }));
