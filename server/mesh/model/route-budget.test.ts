import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meshPod, meshService } from '../../../testkit/mesh/mesh-world.ts';
import { MeshObjects } from './mesh-objects.ts';
import { TableBuilder } from './table-builder.ts';

/** Returns a cluster in which the pods evil/app-1 and shop/app-1 each have `idCount` SPIFFE IDs of 2,000 bytes. */
function setUp(idCount: number) {
  const objects = new MeshObjects();
  const builder = new TableBuilder(objects, { services: new Map() });
  for (const namespace of ['evil', 'shop']) {
    const key = `${namespace}/app-1`;
    objects.set('Pod', key, meshPod(key, { record: { identity: 'default' } }));
    const ids = Array.from({ length: idCount }, (_, at) => `spiffe://a/${at}`.padEnd(2_000, 'a'));
    objects.setIds(`Pod/${key}`, ids);
  }
  const ports = Array.from({ length: 60 }, (_, at) => ({ port: at + 1 }));
  /** Creates or deletes a Service with 60 ports, and returns the last bytes of all addresses in the table. */
  return (key: string, host: number | undefined) => {
    const service = meshService(key, `10.96.0.${host}`, { selector: { app: 'app' }, ports });
    objects.set('Service', key, host === undefined ? undefined : service);
    builder.refresh(0, []);
    return [...builder.table.keys()].flatMap((row) => /\.(\d+)_60$/.exec(row)?.[1] ?? []).join();
  };
}

test('the table leaves out a Service whose SPIFFE IDs exceed the limit of a row', () => {
  assert.equal(setUp(132)('evil/a', 1), '');
});

test("the table leaves out the Services beyond their namespace's limit until there is room, and limits what it holds", () => {
  // Each Service takes 15 MiB.
  const set = setUp(130);
  set('evil/a', 1);
  set('evil/b', 2);
  assert.equal(set('evil/c', 3), '1,2');
  assert.equal(set('shop/a', 4), '1,2,4');
  assert.equal(set('evil/a', undefined), '1,2,4,3');
  set('evil/b', undefined);
  assert.equal(set('evil/c', undefined), '1,2,4');
});
