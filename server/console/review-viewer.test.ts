import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterRegistrar } from '../registrar/cluster-registrar.ts';
import { reviewViewer } from './review-viewer.ts';

interface Review {
  readonly spec: { readonly resourceAttributes?: { readonly namespace: string } };
}

const valid = { authenticated: true, audiences: ['sigil-console'], user: { username: 'ada' } };

/** `access` has the answer for each namespace. The empty name stands for the whole cluster. */
function review(tokenStatus: object | undefined, access: Record<string, boolean>) {
  const post = async (path: string, { spec }: Review) => {
    if (path === '/apis/authentication.k8s.io/v1/tokenreviews') return { status: tokenStatus };
    assert.equal(path, '/apis/authorization.k8s.io/v1/subjectaccessreviews');
    assert.ok(spec.resourceAttributes);
    return { status: { allowed: access[spec.resourceAttributes.namespace] } };
  };
  const namespaces = new Map(['shop', 'shop-prod'].map((name) => [name, {}]));
  const currentState = async () => ({ model: { objects: { namespaces } } });
  const registrar = { name: 'main', client: { post }, currentState };
  return reviewViewer(
    registrar as unknown as ClusterRegistrar,
    'token',
    new AbortController().signal,
  );
}

test('reviewViewer shows everything to a user who has the right in the whole cluster', async () => {
  assert.deepEqual(await review(valid, { '': true }), {
    name: 'ada',
    sees_all: true,
    namespaces: [],
  });
});

test('reviewViewer shows only the namespace in which the user has the right', async () => {
  const viewer = await review(valid, { '': false, shop: true, 'shop-prod': false });
  assert.deepEqual(viewer, { name: 'ada', sees_all: false, namespaces: ['main/shop'] });
});

test('reviewViewer refuses a user whom no review allows', async () => {
  await assert.rejects(review(valid, { shop: false }), { code: 'PERMISSION_DENIED' });
});

for (const [condition, status] of Object.entries({
  'has no status': undefined,
  'does not authenticate it': { ...valid, authenticated: false },
  'names no user': { ...valid, user: undefined },
  'names no audience': { ...valid, audiences: undefined },
  "names an audience that only starts with the console's": {
    ...valid,
    audiences: ['sigil-console2'],
  },
}))
  test(`reviewViewer refuses a token whose review ${condition}`, async () => {
    await assert.rejects(review(status, { '': true }), { code: 'UNAUTHENTICATED' });
  });
