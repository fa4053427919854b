// Real sidecars judge the server's reports, under random policies. SIGIL_POLICY_SEEDS=FIRST-LAST chooses the seeds.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { hostAndPort } from '../../common/text/host-port.ts';
import { explainWithPolicies } from '../../server/mesh/policy-report/explain-policies.ts';
import { policyFile, withReportingShop } from '../../testkit/mesh/mesh-reports.ts';
import { meshPolicy } from '../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import {
  PolicyGenerator,
  policyObject,
  requestPaths,
  type PolicySpec,
} from '../../testkit/mesh/random-policy.ts';
import { seededRandom } from '../../testkit/random.ts';
import { eventually } from '../harness/poll.ts';
import { Lab } from './lab.ts';
import {
  called,
  callers,
  ports,
  startReportedLab,
  type LabCall,
  type ReportedLab,
} from './reported-lab.ts';

const [firstSeed = 1, lastSeed = firstSeed] = (process.env['SIGIL_POLICY_SEEDS'] ?? '1-4')
  .split('-')
  .map(Number);
const identities = ['shop', 'billing'].map((namespace) => ({
  id: idOf('web', namespace),
  namespace,
  account: 'web',
}));
const lab = new Lab();
after(() => lab.stop());

/** How often each requirement had something to prove. */
const counts = { answered: 0, stopped: 0, closed: 0, passedChecks: 0, failedChecks: 0 };

test('reports agree with real sidecars', (t) =>
  withReportingShop(t, async (shop) => {
    const world = await startReportedLab(lab, shop);
    await t.test("open requests are audited and closed by their connection's address", () =>
      loseOnePath(world),
    );
    for (let seed = firstSeed; seed <= lastSeed; seed++)
      await t.test(`explain, check and open calls follow the policies of seed ${seed}`, () =>
        play(world, seed),
      );
    t.diagnostic(JSON.stringify(counts));
    for (const [name, count] of Object.entries(counts)) assert.ok(count > 0, name);
  }));

async function loseOnePath(world: ReportedLab): Promise<void> {
  const rule = (key: string, ...paths: string[]) => ({
    from: [{ plaintext: true, cidrs: [`${world.podOf(key).address}/32`] }],
    http: paths.map((path) => ({ path })),
  });
  const policies = (mode: string, ...paths: string[]) => [
    meshPolicy('shop/orders', [rule('old/a', ...paths), rule('old/b', '/live')], { mode }),
  ];
  const call = {
    from: 'old/a',
    to: 'shop/orders',
    address: world.podOf('shop/orders').service,
    port: 8080,
    request: 'GET /live',
  };
  for (const kind of ['websocket', 'stream'] as const) {
    assert.deepEqual(
      await step(world, [{ ...call, kind }], policies('Enforce', '/live', '/public')),
      [],
    );
    assert.equal(
      (await step(world, [{ ...call, kind }], policies('Enforce', '/public'))).length,
      1,
    );
  }
  await step(world, [{ ...call, kind: 'websocket' }], policies('Audit', '/public'));
  await lab.logged({
    outcome: 'would_deny',
    detail: call.request,
    address: world.podOf('old/a').address,
  });
  await world.those('close', [{ ...call, kind: 'websocket' }]);
}

async function play(world: ReportedLab, seed: number): Promise<void> {
  const [a, b] = [world.podOf('old/a'), world.podOf('old/b')];
  const cidrs = ['10.211.0.0/24', 'fd00:211::/64', `${a.address}/32`, `${b.address6}/128`];
  const generator = new PolicyGenerator(seededRandom(seed), {
    identities,
    apps: ['orders', 'stock'],
    ports,
    cidrs,
  });
  const specs = ['shop/orders', 'shop/more', 'billing/stock', 'all'].map(
    (key) => [key, generator.spec(key)] as const,
  );
  // Otherwise many seeds would leave the only permissive pod without a policy.
  specs[0]![1].podSelector = {};
  const policiesWith = (change: (spec: PolicySpec) => Partial<PolicySpec>) =>
    specs.map(([key, spec]) => policyObject(key, { ...spec, ...change(spec) }));
  const fewer = ({ rules }: PolicySpec) => ({ rules: rules.slice(1) });
  const groups = randomCalls(world, generator);
  const calls = groups.flat();

  // The second file is narrower than what is audited below.
  const files = [
    policiesWith(() => ({ mode: 'Enforce' })),
    policiesWith((spec) => ({ ...fewer(spec), mode: 'Enforce' })),
  ];
  const stopped = await Array.fromAsync(files, (file) => step(world, calls, file));
  await step(
    world,
    calls,
    policiesWith(() => ({})),
    generator.pick(identities).id,
  );
  lab.seen.length = 0;
  const refused = await step(
    world,
    calls,
    policiesWith(() => ({ mode: 'Audit' })),
  );
  for (const group of groups.filter(([first]) => !refused.includes(first!)))
    for (const [at, file] of files.entries())
      await requireSoundCheck(
        world,
        group,
        file,
        group.filter((call) => stopped[at]?.includes(call)),
      );
  await step(world, calls, policiesWith(fewer));
  await world.those('close', calls);
}

/** Returns the calls of each caller to each port, in both address families. */
function randomCalls({ podOf }: ReportedLab, generator: PolicyGenerator): LabCall[][] {
  const http = () => {
    const kind = generator.pick(['request', 'stream', 'websocket']);
    const method = kind === 'websocket' ? 'GET' : generator.pick(['GET', 'POST']);
    return { kind, request: `${method} ${generator.pick(requestPaths)}` };
  };
  return Object.keys(callers).flatMap((from) =>
    Object.keys(called).flatMap((to) =>
      ports.map((port) =>
        [podOf(to).service, podOf(to).service6].map((address): LabCall => ({
          from,
          to,
          address,
          port,
          kind: 'tcp',
          ...(port === 8080 && http()),
        })),
      ),
    ),
  );
}

/** Changes the policies. Requires that explain predicts each call, and that no failing one stays open. Returns those that fail. */
async function step(
  world: ReportedLab,
  calls: readonly LabCall[],
  policies: readonly KubeObject[],
  ...blocked: string[]
): Promise<LabCall[]> {
  const wereOpen = await world.those('isOpen', calls);
  await world.roll(policies, ...blocked);
  const failing = calls.filter((call) => !isPredictedToPass(world, call));
  const requireNone = (what: string, find: () => Promise<readonly LabCall[]>) =>
    eventually(`${what} under ${policyFile(policies)}`, async () => {
      assert.deepEqual(await find(), []);
      return true;
    });
  assert.deepEqual(await world.those('make', failing), [], policyFile(policies));
  await requireNone('denied calls close', () => world.those('isOpen', failing));
  // A chain that closes for a denied call may take a new call with it.
  let rest = calls.filter((call) => !failing.includes(call));
  await requireNone('allowed calls pass', async () => {
    const answered = await world.those('make', rest);
    counts.answered += answered.length;
    return (rest = rest.filter((call) => !answered.includes(call)));
  });
  counts.stopped += failing.length;
  counts.closed += failing.filter((call) => wereOpen.includes(call)).length;
  return failing;
}

function isPredictedToPass({ mesh }: ReportedLab, call: LabCall): boolean {
  const { pods, services } = mesh.objects;
  const routes = explainWithPolicies(mesh, pods.get(call.from)!, services.get(call.to)!, call);
  const { outcome } = routes.find(({ via }) => via.endsWith(hostAndPort(call.address, call.port)))!;
  return outcome === 'mtls' || outcome === 'plain';
}

/** Shows the server only what the sidecar logged of one group, because a check of all calls would hardly ever pass. */
async function requireSoundCheck(
  world: ReportedLab,
  group: readonly LabCall[],
  file: readonly KubeObject[],
  broken: readonly LabCall[],
): Promise<void> {
  const { from, to, port } = group[0]!;
  const addresses = [world.podOf(from).address, world.podOf(from).address6];
  // Each of the sidecar's logs arrives in its own time.
  const code = await eventually(
    `check notices ${JSON.stringify(broken)} under ${policyFile(file)}`,
    async () => {
      const seen = lab.seen.filter(
        (one) => one.pod === to && one.port === port && addresses.includes(one.address),
      );
      const accepted = seen.filter(({ outcome }) => outcome === 'mtls' || outcome === 'plain');
      assert.equal(new Set(accepted.map(({ address }) => address)).size, 2);
      await world.clock.advance(20);
      await world.report(...seen);
      const { code, out, err } = await world.run(
        'mesh policy check $SOCKET -f - -failOnGaps -since 10ms',
        { stdin: policyFile(file) },
      );
      assert.equal(err, '');
      if (broken.length > 0) assert.equal(code, 1, out);
      else if (port !== 8080) assert.equal(code, 0, out);
      return code;
    },
  );
  counts[code === 0 ? 'passedChecks' : 'failedChecks']++;
}
