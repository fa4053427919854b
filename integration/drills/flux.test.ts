// Calls go on after the CA's keys are lost, so each drill also compares the authorities, and waits for every agent.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test, type TestContext } from 'node:test';
import { prerequisite } from '../harness/prerequisite.ts';
import { projectRoot } from '../harness/project.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { extract } from '../kubernetes/helm/previous-installation.ts';
import { releases } from '../spire/previous-release.ts';
import { Drill, values } from './drill.ts';
import { Flux } from './flux.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const forced = { force: true, serverSideApply: 'disabled' };
const vault = { role: 'sigil', address: 'http://127.0.0.1:1' };

suite('an installation that Flux manages', { skip, timeout: 2_400_000 }, () => {
  let drill: Drill;
  let flux: Flux;
  let releasedChart: string;

  /** Commits the manual's HelmRelease with the values of the drills. 0.5 has no `lifetimes`. */
  const commit = (server: object = {}, spec: object = {}) =>
    flux.commit({
      ...spec,
      values: {
        ...values,
        image: null,
        server: { ...values.server, lifetimes: null, ...server },
      },
    });
  const underTraffic = async (t: TestContext, work: () => Promise<void>) => {
    await drill.underTraffic(t, async () => {
      await work();
      await drill.untilCheck(/agents that are connected: 2/);
    });
    await drill.assertSameState();
  };

  before(async () => {
    drill = await Drill.start(['release-0.5']);
    const folder = join(drill.sigil.cluster.folder, 'release');
    const { commit: hash } = releases.find(({ version }) => version === '0.5.0') ?? assert.fail();
    extract(hash, folder, 'manifests/chart');
    releasedChart = join(folder, 'manifests/chart');
    flux = new Flux(drill);
    await flux.start();
    await flux.publish(releasedChart);
    await commit();
    await flux.until('InstallSucceeded');
    await drill.populate();
  });
  after(() => drill.stop());

  const isUpgraded = prerequisite('an upgrade from 0.5 keeps the state', (t) =>
    underTraffic(t, async () => {
      await flux.publish(join(projectRoot, 'manifests/chart'));
      await flux.until('UpgradeSucceeded', /sigil@(?!0\.5\.0)/);
    }),
  );

  for (const [name, options] of [
    ['a rollback', {}],
    ['a forced rollback', forced],
  ] as const) {
    test(`${name} after an upgrade to an unreachable Vault keeps the CA`, async (t) => {
      await isUpgraded(t);
      await underTraffic(t, async () => {
        const keyManager = { vault, identifier: options === forced ? '' : 'production' };
        const spec = { upgrade: { ...options, timeout: '45s' }, rollback: options };
        await commit({ keyManager }, spec);
        await flux.until('RollbackSucceeded');
      });
    });
  }

  test("a forced sync with the manual's lifetimes keeps the state", async (t) => {
    await isUpgraded(t);
    await underTraffic(t, async () => {
      await commit({ lifetimes: 'long' }, { upgrade: forced });
      await flux.until('UpgradeSucceeded');
    });
  });

  test('a return to 0.5 keeps the state', async (t) => {
    await isUpgraded(t);
    await underTraffic(t, async () => {
      await commit({}, { suspend: true });
      await flux.publish(releasedChart);
      await commit();
      await flux.until('UpgradeSucceeded', /sigil@0\.5\.0/);
    });
  });
});
