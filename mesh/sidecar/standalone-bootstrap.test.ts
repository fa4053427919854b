import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { BootstrapInput } from '../../envoy/bootstrap-options.ts';
import { renderBootstrap } from '../../envoy/bootstrap.ts';
import { lintEnvoyConfig } from '../../envoy/lint.ts';
import { envoyBinary } from '../../testkit/envoy/envoy-binary.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { renderMeshBootstrap } from './standalone-bootstrap.ts';

const web = 'spiffe://example.org/web';
const http = { port: 8443, app_port: 8080, allow: [web] };
const tcp = { ...http, port: 5433, app_port: 5432, protocol: 'tcp' as const };
const upstream = { name: 'db', port: 9000, host: '127.0.0.1', remote_port: 8443, expect: [web] };
const minimal: BootstrapInput = { node_id: 'orders', inbound: [http] };
const httpListeners = (length: number) =>
  Array.from({ length }, (_, index) => ({ ...http, port: 8000 + index }));

interface Bootstrap {
  readonly node: unknown;
  readonly static_resources: Record<'clusters' | 'listeners', { readonly name: string }[]>;
}

test("renderMeshBootstrap passes a real Envoy's validation and the linter", () => {
  const text = renderMeshBootstrap({
    ...minimal,
    inbound: [...httpListeners(8), tcp],
    upstreams: [upstream],
    apis: [{ name: 'billing', port: 9001, host: 'billing.test' }],
  });
  const { findings, warnings } = lintEnvoyConfig(text);
  assert.deepEqual([...findings, ...warnings], []);
  const path = join(temporaryFolder(), 'bootstrap.yaml');
  writeFileSync(path, text);
  execFileSync(envoyBinary(), ['--mode', 'validate', '-c', path], { stdio: 'pipe' });
});

test('lintEnvoyConfig warns of listeners from any server but the agent', () => {
  const text = renderMeshBootstrap(minimal);
  for (const other of [text.replace('sigil-sidecar', 'a'), text.replaceAll('sigil_agent', 'a')])
    assert.match(lintEnvoyConfig(other).warnings[0]?.message ?? '', /come from a server/);
});

test('renderMeshBootstrap identifies the Envoy as a sidecar that verifies federated callers, with only its HTTP ports', () => {
  const nodeOf = (inbound: BootstrapInput['inbound']) =>
    (parse(renderMeshBootstrap({ ...minimal, inbound })) as Bootstrap).node;
  const node = { id: 'orders', cluster: 'sigil-sidecar' };
  const always = { callers: 'federated', disable_spiffe_cert_validation: false };
  assert.deepEqual(nodeOf([http, tcp]), { ...node, metadata: { ...always, httpPorts: '8443' } });
  assert.deepEqual(nodeOf([tcp]), { ...node, metadata: { ...always, httpPorts: '' } });
});

for (const inbound of [http, tcp]) {
  const protocol = inbound === tcp ? 'TCP' : 'HTTP';
  const render = (more = {}) =>
    renderMeshBootstrap({ ...minimal, inbound: [{ ...inbound, ...more }] });

  test(`renderMeshBootstrap routes ${protocol} only to the grants, behind TLS 1.3 and the allowed peers`, () => {
    const listeners = JSON.stringify((parse(render()) as Bootstrap).static_resources.listeners);
    assert.deepEqual(listeners.match(/"cluster":"\w+"/g), ['"cluster":"grants"']);
    assert.match(listeners, /"tls_minimum_protocol_version":"TLSv1_3"/);
    assert.ok(listeners.includes(`[{"san_type":"URI","matcher":{"exact":"${web}"}}]`));
  });

  test(`renderMeshBootstrap keeps the maximum connection duration for ${protocol}`, () => {
    assert.match(render({ max_connection_duration_ms: 1_500 }), /connection_duration: 1\.5s/);
    assert.doesNotMatch(render({ max_connection_duration_ms: 0 }), /connection_duration/);
  });
}

test('renderMeshBootstrap leaves upstreams as they are without the mesh', () => {
  const [mesh, plain] = [renderMeshBootstrap, renderBootstrap].map((render) => {
    const bootstrap = parse(render({ ...minimal, upstreams: [upstream] })) as Bootstrap;
    return Object.values(bootstrap.static_resources)
      .flat()
      .filter(({ name }) => name === 'db');
  });
  assert.equal(mesh?.length, 2);
  assert.deepEqual(mesh, plain);
});

const rejected: readonly (readonly [string, Partial<BootstrapInput>, RegExp])[] = [
  ['no inbound listener', { inbound: [], upstreams: [upstream] }, /mesh: needs an inbound/],
  ['nine HTTP listeners', { inbound: httpListeners(9) }, /inbound: at most 8 listeners/],
  ['another node cluster', { node_cluster: 'shop' }, /node_cluster: cannot be chosen/],
  ['another SDS cluster', { sds_cluster: 'spire' }, /sds_cluster: must be "sigil_agent"/],
  [
    'an upstream with the name of the grants',
    { upstreams: [{ ...upstream, name: 'grants' }] },
    /upstreams\[0\]\.name: "grants" is reserved/,
  ],
  ['an invalid common option', { inbound: [{ ...http, allow: [] }] }, /inbound\[0\]\.allow: /],
];

for (const [name, options, message] of rejected) {
  test(`renderMeshBootstrap rejects ${name} and names the field`, () => {
    assert.throws(() => renderMeshBootstrap({ ...minimal, ...options }), {
      code: 'CONFIG_INVALID',
      message,
    });
  });
}
