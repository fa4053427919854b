// Runs seeded sequences of what operators do, with a new entry and a new block after each step. Nothing
// that a server has acknowledged may be lost. SIGIL_SEEDS=4,17 runs only those seeds.
import assert from 'node:assert/strict';
import { after, suite, test } from 'node:test';
import { seededRandom } from '../../testkit/random.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Installation } from './installation.ts';
import { Operator, ways, type Storage, type Tool } from './operations.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const allSeeds = Array.from({ length: 30 }, (_, at) => at + 1);
const seeds = process.env['SIGIL_SEEDS']?.split(',').map(Number) ?? allSeeds;
const stepsPerSeed = 5;
const neighbours: Record<Storage, readonly Storage[]> = {
  secret: ['both'],
  both: ['secret', 'volume'],
  volume: ['both'],
};

type Step = readonly [description: string, take: () => Promise<void>];

/** Returns one step of each kind that is possible now. */
function possibleSteps(operator: Operator, random: (bound: number) => number): Map<string, Step> {
  const pick = <T>(items: readonly T[]) => items[random(items.length)] ?? assert.fail();
  const { storage, isReleased = false } = operator.revision;
  const [way, wayBack] = [pick(ways[operator.tool]), pick(ways[operator.tool])];
  const failure = pick(['missing image', 'unreachable Vault'] as const);
  const steps = new Map<string, Step>();
  steps.set('upgrade', [`upgrade (${way})`, () => operator.upgrade(way)]);
  steps.set('upgrade without a server', [
    `upgrade (${way}) while no server runs`,
    () => operator.upgradeWithoutServer(way),
  ]);
  steps.set('failing upgrade', [
    `upgrade (${way}) to: ${failure}; go back (${wayBack})`,
    () => operator.failUpgrade(failure, way, wayBack),
  ]);
  steps.set('reinstall', ['reinstall', () => operator.reinstall()]);
  // What follows is no promise of 0.5.
  if (isReleased) return steps;
  const withPod = random(2) === 0;
  steps.set('kill', [withPod ? 'kill the pod' : 'kill the server', () => operator.kill(withPod)]);
  for (const target of neighbours[storage])
    steps.set(`move to ${target}`, [
      `move to ${target} (${way})`,
      () => operator.move(target, way),
    ]);
  const earlier = [...operator.history].filter(([, revision]) => revision.storage === storage);
  for (const [number, { isReleased: isOld = false }] of earlier.slice(0, -1)) {
    const kind = isOld ? 'roll back to 0.5' : 'roll back';
    steps.set(kind, [`${kind} (${way}): revision ${number}`, () => operator.rollBack(number, way)]);
  }
  const then = pick(['runs', 'restarts', 'loses its pod'] as const);
  if (storage !== 'volume')
    steps.set('put back', [
      `put back older Secrets; the server ${then}`,
      () => operator.putBack(random, then),
    ]);
  return steps;
}

suite('sequences of upgrades, rollbacks, syncs and restores', { skip, concurrency: 4 }, () => {
  const idle: Installation[] = [];
  after(() => Promise.all(idle.map((sigil) => sigil.stop())));

  for (const seed of seeds) {
    test(`seed ${seed} keeps the root, the JWT key, and each entry and block`, async (t) => {
      const sigil = idle.pop() ?? (await Installation.start());
      const random = seededRandom(seed);
      const tool = (Object.keys(ways) as Tool[])[seed % 3] ?? assert.fail();
      const first = {
        storage: seed % 5 === 0 ? 'both' : 'secret',
        isReleased: seed % 2 === 0,
      } as const;
      const operator = new Operator(sigil, tool, first);
      const take = async (name: string, step: () => Promise<void>) => {
        t.diagnostic(name);
        sigil.kubelet.log = '';
        await step();
        await sigil.assertNothingLost();
        await operator.copySecrets();
        await sigil.addEntryAndBlock();
      };
      try {
        await take(`${tool} installs ${JSON.stringify(first)}`, () => operator.install());
        const taken = new Set<string>();
        while (taken.size < stepsPerSeed) {
          const steps = [...possibleSteps(operator, random)].filter(([kind]) => !taken.has(kind));
          if (steps.length === 0) break;
          const [kind, step] = steps[random(steps.length)] ?? assert.fail();
          taken.add(kind);
          await take(...step);
        }
        // What counts is what a server finds that has only the storage.
        await take('kill the pod', () => operator.kill(true));
        // Only a copy that 0.5 has written can lack the lineage that shows it to be older.
        if (!first.isReleased)
          assert.equal(await sigil.find('secrets/sigil-state-diverged-1'), undefined);
      } catch (error) {
        t.diagnostic(await sigil.sh('kubectl -n sigil get pods,replicasets,secrets'));
        t.diagnostic(sigil.kubelet.log.slice(-12_000));
        await sigil.stop();
        throw error;
      }
      await sigil.clear();
      idle.push(sigil);
    });
  }
});
