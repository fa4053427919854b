/* eslint-disable @typescript-eslint/no-unsafe-member-access, @typescript-eslint/no-unsafe-call, @typescript-eslint/no-unsafe-return -- the tests mutate untyped JSON */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  agentSpec,
  boundProfile,
  goodReading,
  type GoodReading,
} from '../../testkit/server/enrollment.ts';
import { checks, firstFinding } from './checks.ts';
import type { EnrollmentCode } from '../attestation/enrollment-codes.ts';
import { nodeFacts, podFacts, reviewFacts } from './kube-facts.ts';

const profile = boundProfile({
  spec: { ...agentSpec, requiredLabels: { app: 'agent' }, podSpec: { hostPID: true } },
});

function evidenceOf({ status, pod, node, tokenAudiences }: GoodReading) {
  return {
    review: reviewFacts(status, tokenAudiences),
    pod: podFacts(pod),
    node: nodeFacts(node),
  };
}

function codeOf(reading: GoodReading, by = profile): EnrollmentCode | undefined {
  return firstFinding(evidenceOf(reading), by)?.code;
}

const mutations: readonly (readonly [EnrollmentCode, string, (reading: GoodReading) => void])[] = [
  ['ENR_AUDIENCE_MISMATCH', 'another audience', (r) => (r.status.audiences = ['other'])],
  [
    'ENR_SUBJECT_MISMATCH',
    'another account',
    (r) => (r.status.user.username = 'system:serviceaccount:spire:other'),
  ],
  ['ENR_SA_UID_MISMATCH', 'an account made again', (r) => (r.status.user.uid = 'other')],
  ['ENR_GROUPS_MISMATCH', 'one more group', (r) => r.status.user.groups.push('system:masters')],
  ['ENR_POD_UID_MISMATCH', 'another pod', (r) => (r.pod.metadata.uid = 'pod-2')],
  [
    'ENR_POD_TERMINATING',
    'a pod that is being deleted',
    (r) => (r.pod.metadata.deletionTimestamp = '2026-01-01T00:00:00Z'),
  ],
  [
    'ENR_CONTAINER_NOT_RUNNING',
    'a container that waits',
    (r) => (r.pod.status.containerStatuses[0].state = { waiting: {} }),
  ],
  ['ENR_NAMESPACE_MISMATCH', 'another namespace', (r) => (r.pod.metadata.namespace = 'other')],
  ['ENR_POD_SA_MISMATCH', 'a pod of another account', (r) => (r.pod.spec.serviceAccountName = 'x')],
  ['ENR_NODE_MISMATCH', 'a node made again', (r) => (r.node.metadata.uid = 'node-2')],
  ['ENR_LABEL_MISMATCH', 'a label that is gone', (r) => (r.pod.metadata.labels = {})],
  ['ENR_OWNER_MISMATCH', 'no owner', (r) => (r.pod.metadata.ownerReferences = [])],
  [
    'ENR_DIGEST_MISMATCH',
    'another image',
    (r) => (r.pod.status.containerStatuses[0].imageID = `sha256:${'b2'.repeat(32)}`),
  ],
  ['ENR_POD_SPEC_MISMATCH', 'a pinned setting', (r) => (r.pod.spec.hostPID = false)],
];

test('firstFinding reports nothing for a pod that matches the profile', () => {
  assert.equal(codeOf(goodReading()), undefined);
});

test('every enrollment check has a failing test case', () => {
  assert.equal(mutations.length, checks.length);
});

for (const [at, [code, what]] of mutations.entries()) {
  test(`ENR-33 firstFinding reports ${code} for ${what} when all later checks fail too`, () => {
    const reading = goodReading();
    for (const [, , mutate] of mutations.slice(at)) mutate(reading);
    assert.equal(codeOf(reading), code);
  });
  test(`firstFinding reports ${code} for ${what}`, () => {
    const reading = goodReading();
    mutations[at]?.[2](reading);
    assert.equal(codeOf(reading), code);
  });
}

test('ENR-8 the audience check accepts a token with two audiences only when exactAudience is off', () => {
  const reading = { ...goodReading(), tokenAudiences: ['spire-server', 'vault'] };
  assert.equal(codeOf(reading), 'ENR_AUDIENCE_MISMATCH');
  const loose = boundProfile({ spec: { ...agentSpec, exactAudience: false } });
  assert.equal(codeOf(reading, loose), undefined);
});

test('ENR-8 the exact audience check rejects an unparsable token', () => {
  const reading = { ...goodReading(), tokenAudiences: undefined };
  assert.equal(codeOf(reading), 'ENR_AUDIENCE_MISMATCH');
});

test('SA-1 the checks reject a service account, pod, node or DaemonSet recreated under the same name', () => {
  const again: readonly (readonly [EnrollmentCode, (reading: GoodReading) => void])[] = [
    ['ENR_SA_UID_MISMATCH', (r) => (r.status.user.uid = 'new')],
    ['ENR_POD_UID_MISMATCH', (r) => (r.pod.metadata.uid = 'new')],
    ['ENR_NODE_MISMATCH', (r) => (r.node.metadata.uid = 'new')],
    ['ENR_OWNER_MISMATCH', (r) => (r.pod.metadata.ownerReferences[0].uid = 'new')],
  ];
  for (const [code, mutate] of again) {
    const reading = goodReading();
    mutate(reading);
    assert.equal(codeOf(reading), code);
  }
});

test("SA-2 the subject check accepts only the service account's exact user name", () => {
  const names = ['spire-agent', 'system:serviceaccount:spire', 'system:node:spire:spire-agent', ''];
  for (const username of names) {
    const reading = goodReading();
    reading.status.user.username = username;
    assert.equal(codeOf(reading), 'ENR_SUBJECT_MISMATCH', username);
  }
});

test('SA-8 the pod check rejects a token that is not bound to a pod', () => {
  const reading = goodReading();
  reading.status.user.extra = {};
  assert.equal(codeOf(reading), 'ENR_POD_UID_MISMATCH');
});

test('ENR-11 the groups check ignores order and rejects a missing group', () => {
  const reading = goodReading();
  reading.status.user.groups.reverse();
  assert.equal(codeOf(reading), undefined);
  reading.status.user.groups.pop();
  assert.equal(codeOf(reading), 'ENR_GROUPS_MISMATCH');
});

test('ENR-13 the container check uses the state of the agent container, not the pod phase', () => {
  const reading = goodReading();
  reading.pod.status.phase = 'Pending';
  assert.equal(codeOf(reading), undefined);
  reading.pod.status.containerStatuses = [];
  assert.equal(codeOf(reading), 'ENR_CONTAINER_NOT_RUNNING');
  reading.pod.spec.containers = [{ name: 'other' }];
  assert.equal(codeOf(reading), 'ENR_CONTAINER_MISSING');
  reading.pod.status.phase = 'Succeeded';
  assert.equal(codeOf(reading), 'ENR_POD_TERMINATING');
});

test('ENR-14 the node check accepts missing node claims, as before Kubernetes 1.30, and rejects wrong ones', () => {
  const reading = goodReading();
  const { extra } = reading.status.user as { extra: Record<string, string[]> };
  delete extra['authentication.kubernetes.io/node-name'];
  delete extra['authentication.kubernetes.io/node-uid'];
  assert.equal(codeOf(reading), undefined);
  extra['authentication.kubernetes.io/node-uid'] = ['other'];
  assert.equal(codeOf(reading), 'ENR_NODE_MISMATCH');
  extra['authentication.kubernetes.io/node-uid'] = ['node-1'];
  extra['authentication.kubernetes.io/node-name'] = ['n2'];
  assert.equal(codeOf(reading), 'ENR_NODE_MISMATCH');
});

test('ENR-16 the owner check requires a single controller, the apps DaemonSet with the bound name and UID', () => {
  const owner = goodReading().pod.metadata.ownerReferences[0] as object;
  const bad = [
    [],
    [{ ...owner, controller: false }],
    [owner, { ...owner, uid: 'second' }],
    [{ ...owner, kind: 'ReplicaSet' }],
    [{ ...owner, apiVersion: 'extensions/v1' }],
    [{ ...owner, apiVersion: 'apps' }],
    [{ ...owner, name: 'other' }],
    'no list',
  ];
  for (const owners of bad) {
    const reading = goodReading();
    reading.pod.metadata.ownerReferences = owners;
    assert.equal(codeOf(reading), 'ENR_OWNER_MISMATCH', JSON.stringify(owners));
  }
  const reading = goodReading();
  reading.pod.metadata.ownerReferences = [{ ...owner, controller: false, uid: 'x' }, owner];
  assert.equal(codeOf(reading), undefined);
});

const hex = 'a1'.repeat(32);
const imageIds: readonly (readonly [string, EnrollmentCode | undefined])[] = [
  [`sha256:${hex}`, undefined],
  [`docker.io/library/agent@sha256:${hex}`, undefined],
  [`docker-pullable://registry:5000/a/agent@sha256:${hex}`, undefined],
  [`sha256:${'0'.repeat(64)}`, 'ENR_DIGEST_MISMATCH'],
  [`evil@sha256:${hex}@sha256:${'0'.repeat(64)}`, 'ENR_DIGEST_MISMATCH'],
  ['', 'ENR_DIGEST_UNKNOWN'],
  [`sha256:${hex.slice(1)}`, 'ENR_DIGEST_UNKNOWN'],
  [`sha256:${hex}0`, 'ENR_DIGEST_UNKNOWN'],
  [`sha512:${hex}`, 'ENR_DIGEST_UNKNOWN'],
];
for (const [imageId, code] of imageIds) {
  test(`ENR-17 image ID ${JSON.stringify(imageId)} is ${code ?? 'approved'}`, () => {
    const reading = goodReading();
    reading.pod.status.containerStatuses[0].imageID = imageId;
    assert.equal(codeOf(reading), code);
  });
}

test("ENR-17 the digest check explains when no digest of the node's kind is approved", () => {
  const detailOf = (imageId: string, kind: 'manifest' | 'config') => {
    const reading = goodReading();
    reading.pod.status.containerStatuses[0].imageID = imageId;
    const digests = [{ kind, hex }];
    return firstFinding(evidenceOf(reading), boundProfile({ digests }))?.detail ?? '';
  };
  const zeros = `sha256:${'0'.repeat(64)}`;
  assert.match(
    detailOf(zeros, 'manifest'),
    /^found "config:sha256:0+", .*no config digest is approved$/,
  );
  assert.match(
    detailOf(`a@${zeros}`, 'config'),
    /^found "manifest:.*no manifest digest is approved$/,
  );
  assert.doesNotMatch(detailOf(zeros, 'config'), /is approved/);
});

test('ENR-17 the digest check accepts any of several approved digests', () => {
  const digests = [{ kind: 'manifest', hex: 'c3'.repeat(32) } as const, ...profile.digests];
  assert.equal(codeOf(goodReading(), boundProfile({ digests })), undefined);
});

test('ENR-18 the pod spec check compares only pinned settings', () => {
  for (const key of ['hostNetwork', 'hostPID', 'hostIPC'] as const) {
    const reading = goodReading();
    reading.pod.spec[key] = true;
    assert.equal(codeOf(reading, boundProfile()), undefined);
    const pinned = boundProfile({ spec: { ...agentSpec, podSpec: { [key]: false } } });
    assert.equal(codeOf(reading, pinned), 'ENR_POD_SPEC_MISMATCH');
  }
  const pinned = boundProfile({
    spec: { ...agentSpec, podSpec: { automountServiceAccountToken: false } },
  });
  assert.equal(codeOf(goodReading(), pinned), 'ENR_POD_SPEC_MISMATCH');
});

test('firstFinding returns a code and does not throw for malformed objects', () => {
  for (const malformed of [undefined, null, 1, 'x', [], { metadata: 1, spec: [], status: 'x' }]) {
    for (const part of ['status', 'pod', 'node'] as const) {
      const reading: GoodReading = { ...goodReading(), [part]: malformed };
      assert.match(String(codeOf(reading)), /^ENR_/);
    }
  }
});

test('firstFinding truncates pod-supplied values in the detail', () => {
  const reading = goodReading();
  reading.pod.metadata.namespace = 'x'.repeat(100_000);
  const finding = firstFinding(evidenceOf(reading), profile);
  assert.ok((finding?.detail.length ?? 0) < 1200);
});

const nearMisses: typeof mutations = [
  [
    'ENR_AUDIENCE_MISMATCH',
    'a token whose only audience is one character longer',
    (r) => (r.tokenAudiences = ['spire-server2']),
  ],
  ['ENR_NODE_MISMATCH', 'a pod on another node', (r) => (r.pod.spec.nodeName = 'n11')],
  [
    'ENR_NODE_MISMATCH',
    'a node without a UID when the token claims none',
    (r) => {
      r.node.metadata.uid = '';
      delete r.status.user.extra['authentication.kubernetes.io/node-uid'];
    },
  ],
  [
    'ENR_LABEL_MISMATCH',
    'a label whose value is one character longer',
    (r) => (r.pod.metadata.labels.app = 'agent2'),
  ],
];
for (const [code, what, mutate] of nearMisses) {
  test(`firstFinding reports ${code} for ${what}`, () => {
    const reading = goodReading();
    mutate(reading);
    assert.equal(codeOf(reading), code);
  });
}

test('ENR-18 the pod spec check treats an unset automountServiceAccountToken as true', () => {
  const pinned = boundProfile({
    spec: { ...agentSpec, podSpec: { automountServiceAccountToken: true } },
  });
  const reading = goodReading();
  assert.equal(codeOf(reading, pinned), undefined);
  reading.pod.spec.automountServiceAccountToken = false;
  assert.equal(codeOf(reading, pinned), 'ENR_POD_SPEC_MISMATCH');
});
