import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrantChains } from './grant-chains.ts';
import { parseCall } from './grants.ts';

const [web, other] = ['spiffe://example.test/web 80;', 'spiffe://example.test/other 80;'];
const allowAll = () => true;

test('parseCall returns the caller and the port', () => {
  assert.deepEqual(parseCall(web), { caller: 'spiffe://example.test/web', port: 80 });
});

test('GrantChains closes a shared chain for a denied call that it recorded before the last plan', () => {
  const [chains, held] = [new GrantChains(), ['spiffe://']];
  chains.addCall('spiffe://', other, 0);
  assert.deepEqual(chains.plan(held, held, allowAll, 0), { active: held, retired: [] });
  assert.deepEqual(chains.plan(held, [web], allowAll, 0), { active: [web], retired: [] });
});

test('GrantChains forgets the calls of a chain that it has closed', () => {
  const [chains, held] = [new GrantChains(), ['spiffe://']];
  chains.addCall('spiffe://', other, 0);
  chains.plan(held, [web], allowAll, 0);
  assert.deepEqual(chains.plan(held, [web], allowAll, 0).retired, held);
});

test('GrantChains replaces a chain for a denied request only while that request is logged as open', () => {
  const activeAt = (nowMs: number) => {
    const chains = new GrantChains();
    chains.addRequest(web, 'GET /live', 100_000);
    return chains.plan([web], [web], () => false, nowMs).active;
  };
  assert.deepEqual([activeAt(174_999), activeAt(175_000)], [[`${web}#1`], [web]]);
});

test('GrantChains limits the calls that it tracks, and evicts the one that was logged longest ago', () => {
  const chains = new GrantChains();
  const caller = `spiffe://example.test/${'a'.repeat(500)}`;
  const isNew = (port: number) => chains.addCall('spiffe://', `${caller} ${port};`, 0);
  isNew(0);
  for (let port = 1; port <= 12_000; port++)
    assert.deepEqual([isNew(port), isNew(0)], [true, false]);
  assert.equal(isNew(1), true);
});
