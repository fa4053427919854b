// Gives the configuration of the golden files to the real Envoy and nft. `npm run check` compares it with the files.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { lintEnvoyConfig } from '../../envoy/lint.ts';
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

  test(`envoy lint has nothing to say about the golden pod "${name}"`, () => {
    assert.deepEqual(lintMessagesOf(envoyArgumentsOf(golden.pod).at(-1) ?? ''), []);
  });
}

for (const [name, from, to, expected] of [
  ['strict', '"spiffe://example.test/"', '"spiffe://"', /^san-matcher-loose$/],
  ['federated', '"callers":"federated"', '"callers":""', /^san-matcher-loose$/],
  ['federated', '"require_client_certificate":true,', '', /^client-certificate-optional$/],
  ['permissive', '"name":"plaintext"', '"name":"other"', /use no TLS/],
  ['probes', '"door_1"', '"other"', /this TLS context was not checked/],
] as const) {
  test(`envoy lint reports the golden pod "${name}" after a change of ${from}`, () => {
    const { pod } = goldenPods[name] ?? assert.fail(name);
    const changed = JSON.stringify(bootstrapOf(pod)).replaceAll(from, to);
    const [message = '', ...others] = lintMessagesOf(changed);
    assert.match(message, expected);
    assert.deepEqual(others, []);
  });
}

test('Envoy, envoy lint and nft accept the files of a machine at every limit', () => {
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
  assert.deepEqual(lintMessagesOf(readFileSync(path, 'utf8')), []);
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

/** Returns the rule of each finding, and the text of each warning. */
function lintMessagesOf(bootstrap: string): string[] {
  const { findings, warnings } = lintEnvoyConfig(bootstrap);
  return [...findings.map(({ rule }) => rule), ...warnings.map(({ message }) => message)];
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

test('no set of the rules makes Linux allocate a large hash table in each pod', () => {
  const script = readFileSync(new URL('../../mesh/cni/sigil-redirect', import.meta.url), 'utf8');
  const sizes = [...script.matchAll(/; size (\d+);/g)].map(([, size]) => Number(size));
  assert.ok(sizes.length > 0);
  assert.deepEqual(
    sizes.filter((size) => size % 65_536 > 1_024),
    [],
  );
});
