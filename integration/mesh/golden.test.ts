// Gives the configuration of the golden files to the real Envoy and nft. `npm run check` compares it with the files.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { machineFiles, redirectCommand } from '../../mesh/vm/machine-files.ts';
import { envoyBinary } from '../../testkit/envoy/envoy-binary.ts';
import { annotationsWith, podLimits } from '../../testkit/mesh/pod-limits.ts';
import { bootstrapOf, envoyArgumentsOf, runRedirect } from '../../testkit/mesh/sidecar-programs.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { goldenPods, workloadOf, type GoldenPod } from './golden/pods.ts';
import { servedTo } from './golden/served.ts';

const envoy = envoyBinary();

for (const [name, golden] of Object.entries(goldenPods)) {
  test(`Envoy and nft accept the golden pod "${name}"`, () => {
    const args = envoyArgumentsOf(golden.pod);
    for (const given of [args, args.with(-1, withServedResources(golden))]) {
      const { status, stderr } = spawnSync(envoy, ['--mode', 'validate', ...given]);
      assert.equal(status, 0, String(stderr).slice(-1_000));
    }
    assert.equal(runRedirect(golden.pod, 'nft --check', golden.variables), '');
  });
}

test('Envoy and nft accept the files of a machine at every limit', () => {
  // A machine has no outside APIs, and the ports beside its own take two of the exclusions.
  const annotations = annotationsWith({ ...podLimits, apis: 0, excludedInbound: 254 });
  const networks = annotations['sigil/exclude-outbound-networks']
    ?.replaceAll('fdff', 'fdee')
    .split(',');
  const ports = annotations['sigil/http-ports']?.split(',').map(Number);
  const machine = {
    ...{ version: '1.0.0', trustDomain: 'example.test', hasIpv6: true, agentCommand: [] },
    ...{ workingFolder: '/', socketPath: '/agent.sock', envoyPath: envoy, redirectScript: '' },
    workload: workloadOf({ networks, ports }, annotations),
  };
  const path = join(temporaryFolder(), 'envoy.json');
  writeFileSync(path, machineFiles(machine).bootstrap);
  execFileSync(
    envoy,
    ['--mode', 'validate', '--service-node', 'a', '--service-cluster', 'a', '-c', path],
    { stdio: 'pipe' },
  );
  const script = join(import.meta.dirname, '../../mesh/cni/sigil-redirect');
  const { status, stderr } = spawnSync(
    'env',
    redirectCommand(machine, ['SIGIL_NFT=nft --check', script]),
  );
  assert.deepEqual([status, String(stderr)], [0, '']);
});

/** Returns a bootstrap that has each served resource in its place, because Envoy validates without an agent. */
function withServedResources(golden: GoldenPod): string {
  const { static_resources: own = {}, ...rest } = bootstrapOf(golden.pod);
  const served = servedTo(golden);
  const [listeners, clusters] = (['listeners', 'clusters'] as const).map((kind) => [
    ...(own[kind] ?? []),
    ...served[kind].map(({ resource }) => resource),
  ]);
  return JSON.stringify(
    { ...rest, static_resources: { listeners, clusters } },
    (_, value: { name?: string; config_discovery?: object }) =>
      value.config_discovery === undefined
        ? value
        : (served.filters.find(({ name }) => name === value.name) ?? assert.fail(value.name))
            .resource,
  );
}

test('no set of the rules makes Linux allocate a large hash table in each pod', () => {
  const script = readFileSync(new URL('../../mesh/cni/sigil-redirect', import.meta.url), 'utf8');
  const sizes = [...script.matchAll(/; size (\d+);/g)].map(([, size]) => Number(size));
  assert.ok(sizes.length > 0);
  assert.deepEqual(
    sizes.filter((size) => size % 65_536 > 1_024),
    [],
  );
});
