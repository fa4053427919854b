// Gives the configuration of the golden files to the real Envoy and nft. `npm run check` compares it with the files.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { envoyBinary } from '../../testkit/envoy/envoy-binary.ts';
import { bootstrapOf, envoyArgumentsOf, runRedirect } from '../../testkit/mesh/sidecar-programs.ts';
import { goldenPods, type GoldenPod } from './golden/pods.ts';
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
