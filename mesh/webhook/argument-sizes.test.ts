import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { idOf, injected, injectionSettings } from '../../testkit/mesh/mesh.ts';
import {
  annotationsWith,
  apisAtLimit,
  grpcProbeContainers,
  podLimits,
} from '../../testkit/mesh/pod-limits.ts';
import { envoyArgumentsOf, runRedirect } from '../../testkit/mesh/sidecar-programs.ts';
import { seededRandom } from '../../testkit/random.ts';
import { createOverride } from '../compose/override.ts';
import { parseProject } from '../compose/project.ts';
import { apisSchema } from './outside-apis.ts';
import type { Container, PodObject } from './pod-spec.ts';

const podOf = (
  annotations: Record<string, string>,
  containers: Container[] = [{ name: 'app' }],
) => ({ metadata: { annotations }, spec: { containers } });
const probed = (httpGet = {}) => ({
  name: 'app',
  readinessProbe: { httpGet: { port: 8080, ...httpGet } },
});
const apisWith = (ca: string) => ({
  billing: { host: 'api.example.com', spiffe_ids: [idOf('*')], audience: 'a', ca },
});
const usesApi = { 'sigil/apis': 'billing=9001' };
const admitWithCa = (ca: string) =>
  injected(podOf(usesApi), 'permissive', {}, { apis: apisSchema.parse(apisWith(ca)) });
const tooLarge = { code: 'INVALID_ARGUMENT', message: /takes \d+ KiB, .* ca of each API/ };

/** Lets Linux decide, with a program that does nothing in place of Envoy and nft. */
function assertStarts(pod: PodObject): void {
  const variables = pod.spec?.initContainers?.at(-1)?.env ?? [];
  const env = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  assert.ifError(spawnSync('true', envoyArgumentsOf(pod), { env }).error);
  assert.equal(runRedirect(pod, 'env true'), '');
}

test('Linux starts the programs of a pod with any combination of the limits', () => {
  const random = seededRandom(1);
  const apis = apisSchema.parse(apisAtLimit(idOf('*'), (at) => `api-${at}.`.padEnd(253, 'x')));
  for (let round = 0; round < 24; round++) {
    const counts = { ...podLimits };
    // The first two rounds are at every limit.
    for (const name of round < 2 ? [] : (Object.keys(counts) as (keyof typeof counts)[]))
      counts[name] = [0, random(counts[name])][random(4)] ?? counts[name];
    const pod = podOf(annotationsWith(counts), [
      probed(),
      ...grpcProbeContainers(counts.grpcPorts),
    ]);
    assertStarts(injected(pod, round % 2 === 0 ? 'strict' : 'permissive', {}, { apis }));
  }
});

test('inject admits an API whose ca has 35 certificates', () =>
  assertStarts(admitWithCa(rootCertificates.slice(0, 35).join('\n'))));

test('inject refuses a bootstrap or a record that Linux would refuse, with the cause', () => {
  assert.throws(() => admitWithCa(rootCertificates.join('\n')), tooLarge);
  // The bootstrap holds an equal value once, and the record each time.
  const httpHeaders = ['a', 'b', 'c'].map((name) => ({ name, value: 'x'.repeat(50_000) }));
  assert.throws(() => injected(podOf({}, [probed({ httpHeaders })]), 'strict'), tooLarge);
});

test('inject refuses an API whose ca Envoy could not load', () => {
  const ca = `${rootCertificates[0]}\n${rootCertificates[1]?.slice(0, 200)}`;
  assert.throws(() => admitWithCa(ca), /billing, whose ca has a malformed certificate/);
});

test('createOverride refuses a bootstrap that Linux would refuse, with the cause', () => {
  const project = parseProject({
    name: 'shop',
    services: { web: { labels: usesApi } },
    'x-sigil-mesh': { apis: apisWith(rootCertificates.join('\n')) },
  });
  const images = { server: '', agent: '', envoy: '' };
  const options = { ...injectionSettings, namespace: 'shop', policies: '.', images };
  assert.throws(
    () => createOverride({ ...project, templates: {}, hasIncludes: false }, options),
    tooLarge,
  );
});

for (const [mode, ports, maxBytes] of [
  ['strict', '', 19_100],
  ['strict', '8080', 23_800],
  ['permissive', '8080', 27_000],
  ['permissive', '8080-8087', 29_200],
] as const)
  test(`inject adds at most ${maxBytes} bytes to a ${mode} pod with the HTTP ports "${ports}"`, () => {
    const pod = podOf({ 'sigil/http-ports': ports });
    const json = JSON.stringify(injected(pod, mode));
    assert.ok(json.length - JSON.stringify(pod).length <= maxBytes, String(json.length));
    assert.doesNotMatch(json, /emptyDir/);
  });
