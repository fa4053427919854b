import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { meshService } from '../common/rpc/services/server-mesh.ts';
import { FakeClock } from '../testkit/fake-clock.ts';
import { queryClient } from './query-client.ts';

/** The user has rights in `shop`, where only the last name is free. `stored` is what a get of the query returns. */
async function explainWith(stored: object, kind = 'MeshQuery'): Promise<string> {
  const clock = new FakeClock();
  const cluster: Parameters<typeof queryClient>[0] = {
    find: (path) =>
      Promise.resolve(
        path.endsWith('/shop/meshqueries/slot-7') ? stored : { resources: [{ kind }] },
      ),
    create(_path, query, right, namespace) {
      if (namespace !== 'shop') throw new SpiffeError('PERMISSION_DENIED', right);
      const isFree = JSON.stringify(query).includes('slot-7');
      return Promise.resolve(isFree ? { metadata: { name: 'slot-7', uid: 'own' } } : undefined);
    },
  };
  const outcome = queryClient(cluster, clock, new Error('needs exec'))
    .call(meshService.ExplainCall, { from: 'shop/web', to: 'bank/api' })
    .then(() => 'answered', String);
  await clock.advance(31_000);
  return outcome;
}

test("queryClient takes a free name in the caller's namespace if the called one refuses", async () => {
  assert.match(
    await explainWith({ metadata: { uid: 'own' }, status: { error: 'of the server' } }),
    /of the server/,
  );
});

test('queryClient does not take the answer of a later query with the same name', async () => {
  assert.match(
    await explainWith({ metadata: { uid: 'other' }, status: { answer: '' } }),
    /was deleted/,
  );
});

test('queryClient gives up when no server answers', async () => {
  assert.match(
    await explainWith({ metadata: { uid: 'own' } }),
    /no answer within 30 s: the Sigil server is down/,
  );
});

test('queryClient names the right to exec in a cluster without the CRD', async () => {
  assert.match(await explainWith({}, 'MeshPolicy'), /needs exec/);
});
