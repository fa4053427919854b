// Plays the same scripts without the mesh and through it. Both ends must observe the same bytes,
// addresses and termination. docs/mesh-limits.md lists each difference that is allowed here.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import type { LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';
import { resetsAfterData, play, randomScripts, type Script } from './socket-scripts.ts';

const lab = new Lab();
const scripts = randomScripts(Number(process.env['SIGIL_SEED'] ?? 1), 20_000);
const closedPorts = (['service', 'service6', 'address', 'address6'] as const).map(
  (via): Script => ({ via, port: 19_999, client: [['send', 100], ['drain']], server: [] }),
);
/** A policy selects `restricted`. */
const servers = ['permissive', 'strict', 'restricted'] as const;
const pods = {} as Record<'plaintext' | 'meshed' | 'outside' | (typeof servers)[number], LabPod>;
const sidecars: Record<string, LabSidecar> = {};
let expected: Awaited<ReturnType<typeof play>>;

function rowsOf({ address, address6, service, service6 }: LabPod, name: string) {
  const services = [...scripts, ...closedPorts].flatMap(({ port }) =>
    [service, service6].map((one) => rowOf(one, port, [name])),
  );
  return [...services, podRowOf(address, name), podRowOf(address6, name)];
}

before(async () => {
  for (const name of ['plaintext', 'meshed', 'outside', ...servers] as const)
    pods[name] = await lab.addPod();
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    {
      key: policyKey('shop'),
      enforced: {
        policies: [
          {
            name: 'restricted',
            selector: [{ key: 'restricted', operator: 'Exists', values: [] }],
            rules: [{ callers: [idOf('meshed')], ports: [] }],
          },
        ],
      },
    },
    ...servers.flatMap((name) => rowsOf(pods[name], name)),
  ]);
  await lab.startAgent();
  for (const name of ['meshed', ...servers] as const)
    sidecars[name] = await lab.inject(
      pods[name],
      name,
      name === 'strict' ? 'strict' : 'permissive',
      { labels: { [name]: '' } },
    );
  for (const sidecar of Object.values(sidecars)) await sidecar.started();
  expected = await play(scripts, pods.plaintext, pods.outside);
});
after(() => lab.stop());

async function assertSameAsWithoutMesh(
  from: LabPod,
  to: LabPod,
  isCompared: (script: Script) => boolean = () => true,
  ignored: readonly string[] = [],
) {
  const seen = await play(scripts.filter(isCompared), from, to);
  const wanted = expected.filter(({ script }) => isCompared(script));
  const compared = (result: unknown) =>
    JSON.stringify(result, (key, value: unknown) => (ignored.includes(key) ? undefined : value));
  const differing = seen.flatMap((one, at) =>
    compared(one) === compared(wanted[at])
      ? []
      : `${JSON.stringify(one)}\n   wanted ${JSON.stringify({ ...wanted[at], script: undefined })}`,
  );
  assert.ok(
    differing.length === 0,
    `${differing.length} of ${seen.length} differ:\n${differing.join('\n')}`,
  );
}

test('the scripts give the same result twice without the mesh, and cover every kind of termination', async () => {
  await assertSameAsWithoutMesh(pods.plaintext, pods.outside);
  for (const side of ['client', 'server'] as const)
    assert.deepEqual([...new Set(expected.map((one) => one[side]?.end))].sort(), [
      'eof',
      'none',
      'reset',
    ]);
  assert.ok(expected.every(({ server }) => server?.peer?.startsWith('client address')));
});

for (const mode of servers) {
  test(`a meshed client and a ${mode} server observe the same over mTLS as without the mesh`, async () => {
    await assertSameAsWithoutMesh(pods.meshed, pods[mode]);
    for (const { port } of scripts)
      await lab.logged({ pod: `shop/${mode}`, outcome: 'mtls', port });
    assert.deepEqual(
      lab.seen.filter(({ outcome }) => outcome !== 'mtls'),
      [],
    );
    const throughGrants = await sidecars[mode]!.metric('cluster_upstream_cx_total', '"grants"');
    assert.ok(throughGrants >= scripts.length, `${throughGrants} calls passed the grants listener`);
  });
}

test('a plaintext client and a permissive server observe the same as without the mesh', () =>
  assertSameAsWithoutMesh(
    pods.plaintext,
    pods.permissive,
    (script) => !resetsAfterData(script.client),
  ));

test('a meshed client and a server outside the mesh observe the same as without the mesh', () =>
  assertSameAsWithoutMesh(pods.meshed, pods.outside, (script) => !resetsAfterData(script.server)));

test('a strict server gets no connection from a plaintext client, and the client receives no data', async () => {
  // A silent client would wait for the sidecar's timeout.
  const speaking = scripts.filter(({ client: [first] }) => first?.[0] === 'send' && first[1] > 4);
  for (const { client, server } of await play(
    speaking,
    pods.plaintext,
    pods.strict,
    'maybe called',
  ))
    assert.deepEqual([client?.bytes, server?.end], [0, 'not called']);
});

test('a closed port refuses a plaintext client and a meshed one', async () => {
  for (const to of [pods.outside, ...servers.map((name) => pods[name])])
    for (const from of [pods.plaintext, pods.meshed])
      for (const { client } of await play(closedPorts, from, to, 'absent'))
        assert.equal(client?.end, 'refused');
});

test('on a kernel without nft_socket, both ends observe the same over mTLS as without the mesh', async () => {
  const [client, server] = [await lab.addPod(), await lab.addPod()];
  lab.table.change(rowsOf(server, 'bare'));
  await (await lab.inject(client, 'bare-client', 'strict', { kernelLacks: 'socket' })).started();
  await (await lab.inject(server, 'bare', 'strict', { kernelLacks: 'socket' })).started();
  await assertSameAsWithoutMesh(client, server);
});

test('under the basic rules, only client addresses and data that a reset follows at once differ', async () => {
  const [client, server] = [await lab.addPod(), await lab.addPod()];
  lab.table.change(rowsOf(server, 'basic'));
  await (await lab.inject(client, 'basic-client', 'strict', { kernelLacks: 'fib' })).started();
  await (await lab.inject(server, 'basic', 'strict', { kernelLacks: 'fib' })).started();
  const isCompared = (script: Script) => ![script.client, script.server].some(resetsAfterData);
  await assertSameAsWithoutMesh(client, server, isCompared, ['peer']);
});
