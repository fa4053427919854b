import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { silentLogger, type LogFields } from '../../common/log/logger.ts';
import { decodePod, parsePod } from './pod.ts';

const vectors = new URL('../../testkit/vectors/kubernetes/v1.37.2/', import.meta.url);
const recorded = (name: string) =>
  JSON.parse(readFileSync(new URL(name, vectors), 'utf8')) as Record<string, unknown>;
const sameMoment = recorded('podsapi/kubelet-pods-same-moment.json')['items'] as {
  metadata: { name: string; namespace: string };
}[];

for (const item of sameMoment) {
  const { name, namespace } = item.metadata;
  test(`decodePod and parsePod agree on the recorded pod ${name}`, () => {
    const bytes = readFileSync(new URL(`podsapi/${namespace}_${name}.pb`, vectors));
    const byName = (pod: ReturnType<typeof parsePod>) => ({
      ...pod,
      labels: [...pod.labels].sort(),
    });
    assert.deepEqual(byName(decodePod(bytes)), byName(parsePod(item)));
  });
}

test('parsePod converts a mirror pod to the static pod that the kubelet lists', () => {
  const mirror = parsePod(recorded('pod-mirror-api.json'));
  const items = recorded('kubelet-pods.json')['items'] as { metadata: { name: string } }[];
  const own = parsePod(items.find((item) => item.metadata.name === 'static-n1'));
  assert.match(mirror.uid, /^[0-9a-f]{32}$/);
  assert.deepEqual({ ...mirror, labels: [] }, { ...own, labels: [] });
});

test('parsePod gives an empty ID to a waiting container, and logs one with a malformed ID', () => {
  const statuses = [
    { name: 'waiting', image: 'app', imageID: '' },
    { name: 'malformed', containerID: 'no scheme' },
    { name: 'crio', containerID: 'cri-o://abc' },
  ];
  const warned: unknown[] = [];
  const log = {
    ...silentLogger,
    warn: (_: string, fields?: LogFields) => void warned.push(fields?.container_name),
  };
  const pod = parsePod({ metadata: { uid: 'u' }, status: { containerStatuses: statuses } }, log);
  assert.deepEqual(warned, ['malformed']);
  assert.deepEqual(
    pod.containers.map((container) => container.containerId),
    ['', '', 'abc'],
  );
});

const refused: readonly (readonly [string, unknown, RegExp])[] = [
  ['null', null, /no metadata.uid/],
  ['a string', 'pod', /no metadata.uid/],
  ['a pod without UID', { metadata: { name: 'a', namespace: 'b' } }, /pod "b\/a" has no/],
  ['a label key with a colon', { metadata: { uid: 'u', labels: { 'a:b': 'c' } } }, /"a:b"/],
];
for (const [name, item, message] of refused) {
  test(`parsePod rejects ${name}`, () => {
    assert.throws(() => parsePod(item), { code: 'INVALID_ARGUMENT', message });
  });
}

test('parsePod treats fields of the wrong type as absent', () => {
  const pod = parsePod({
    metadata: { uid: 'u', name: 7, labels: { a: 1 }, ownerReferences: 'x' },
    spec: [],
    status: { containerStatuses: [null, 'x', { containerID: {} }] },
  });
  assert.equal(pod.name, '');
  assert.deepEqual(pod.labels, [['a', '']]);
  assert.deepEqual(pod.owners, []);
  assert.equal(pod.containers.length, 3);
});
