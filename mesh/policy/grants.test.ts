import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../testkit/random.ts';
import { grantsListener } from '../sidecar/grants-listener.ts';
import { listenerResource, versionOf } from '../xds/resources.ts';
import type { ResolvedPolicy } from './decision.ts';
import { GrantChains } from './grant-chains.ts';
import {
  commonGrants,
  grantsOf,
  isGranted,
  prefixOf,
  refusedCaller,
  unrestrictedGrants,
} from './grants.ts';

const [web, other] = [idOf('web'), idOf('other')];

test("grantsOf allows exactly what random rules allow, both by Envoy's prefix match and by isGranted", () => {
  const below = seededRandom(1);
  const some = <T>(all: readonly T[]) => all.filter(() => below(3) === 0);
  const [callers, ports] = [
    [web, `${web}hook`, `${web}/a`, other, 'plaintext'],
    [8, 80, 8080],
  ];
  for (let round = 0; round < 500; round++) {
    const policies = some([1, 2, 3]).map((): ResolvedPolicy => ({
      name: '',
      selector: [],
      rules: some([1, 2, 3, 4]).map(() => ({ callers: some(callers), ports: some(ports) })),
    }));
    const grants = grantsOf(policies);
    for (const caller of [...callers, refusedCaller]) {
      for (const port of ports) {
        const isAllowed =
          caller !== refusedCaller &&
          (policies.length === 0 ||
            policies.some(({ rules }) =>
              rules.some(
                (rule) =>
                  rule.callers.includes(caller) &&
                  (rule.ports.length === 0 || rule.ports.includes(port)),
              ),
            ));
        const call = `${caller} ${port};`;
        assert.deepEqual(
          [grants.some((grant) => call.startsWith(grant)), isGranted(new Set(grants), call)],
          [isAllowed, isAllowed],
          call,
        );
      }
    }
  }
});

test('grantsOf grants nothing for a caller that is not an exact SPIFFE ID or plaintext', () => {
  assert.deepEqual(
    grantsOf([
      {
        name: '',
        selector: [],
        rules: [
          { callers: ['', 'refused', 'spiffe://', `${web} 80`, `plaintext ${web}`], ports: [] },
        ],
      },
    ]),
    [],
  );
});

test('grantsOf limits a federated sidecar without a policy to its own trust domain, whose chain stays while its callers are allowed', () => {
  const grants = grantsOf([], [], 'example.test');
  const callers = [web, 'plaintext', 'spiffe://example.test.evil/web', 'spiffe://partner.test/web'];
  assert.deepEqual(
    callers.map((caller) => isGranted(new Set(grants), `${caller} 80;`)),
    [true, true, false, false],
  );
  const chains = new GrantChains();
  chains.addCall('spiffe://example.test/', `${web} 80;`, 0);
  assert.deepEqual(retiredBy(chains, grants, [`${web} 80;`], 0), ['spiffe://example.test/']);
  assert.deepEqual(retiredBy(chains, ['spiffe://partner.test/web '], grants, 0), []);
});

const retiredBy = (
  chains: GrantChains,
  held: readonly string[],
  grants: readonly string[],
  nowMs: number,
) => chains.plan(held, grants, () => true, nowMs).retired;

test('grantsOf grants only HTTP ports for an HTTP rule', () => {
  const grants = (...ports: number[]) =>
    grantsOf(
      [
        {
          name: '',
          selector: [],
          rules: [{ callers: [web], ports, http: [{ methods: [], path_prefix: '/a' }] }],
        },
      ],
      [80, 81],
    );
  assert.deepEqual(
    [grants(), grants(81, 5432), grants(5432)],
    [[`${web} 80;`, `${web} 81;`], [`${web} 81;`], []],
  );
});

test('GrantChains retires a shared chain while its open calls are allowed, and removes it when one is denied', () => {
  const [chains, grants] = [new GrantChains(), [`${web} 80;`]];
  chains.addCall('spiffe://', `${other} 80;`, 0);
  chains.addCall('spiffe://', `${web} 80;`, 60_000);
  assert.deepEqual(retiredBy(chains, unrestrictedGrants(), grants, 80_000), ['spiffe://']);
  assert.equal(chains.addCall('spiffe://', `${web} 81;`, 81_000), true);
  assert.deepEqual(retiredBy(chains, ['spiffe://'], grants, 81_000), []);
});

test('GrantChains removes the chain of a denied caller without waiting for an access log', () => {
  assert.deepEqual(retiredBy(new GrantChains(), [`${web} `, `${other} 80;`], [`${web} 80;`], 0), [
    `${web} `,
  ]);
  assert.deepEqual(retiredBy(new GrantChains(), [`${other} 80;`], unrestrictedGrants(), 0), [
    `${other} 80;`,
  ]);
});

test('GrantChains removes a retired chain once it carries no connection', () => {
  const [chains, grants] = [new GrantChains(), [`${web} `]];
  assert.deepEqual(retiredBy(chains, ['spiffe://'], grants, 0), ['spiffe://']);
  chains.addCall('spiffe://', `${web} 80;`, 100_000);
  assert.deepEqual(retiredBy(chains, ['spiffe://'], grants, 200_000), ['spiffe://']);
  assert.deepEqual(retiredBy(chains, ['spiffe://'], grants, 250_000), []);
});

test('GrantChains replaces an active chain once when it carries a request that is now denied', () => {
  const [chains, grants] = [new GrantChains(), [`${other} 80;`, `${web} 80;`]];
  let held: readonly string[] = grants;
  for (const number of [1, 2]) {
    for (const chain of held) chains.addCall(chain, prefixOf(chain), 0);
    for (const call of grants) chains.addRequest(call, 'GET /live', 0);
    for (let pass = 0; pass < 2; pass++) {
      held = chains.plan(held, grants, (call) => call.startsWith(other), 0).active;
      assert.deepEqual(held, [`${other} 80;`, `${web} 80;#${number}`]);
    }
  }
});

test('grantsListener keeps its encoding across versions, so that an upgrade closes no connection', () => {
  const digests = [true, false].map((isInline) => {
    const chains = { active: [`${web} 80;`], retired: ['spiffe://'], isInline };
    return versionOf([...listenerResource('', () => grantsListener('grants', chains)).encode()]);
  });
  assert.deepEqual(digests, ['0ZXb6UgtOLQwrTzc', 'cZKnuqp2MBQAbhvQ']);
});

test('commonGrants allows exactly the calls that both of two random lists of grants allow', () => {
  const below = seededRandom(2);
  const callers = [web, `${web}hook`, 'spiffe://far.test/web', 'plaintext'];
  const calls = callers.flatMap((caller) => [`${caller} 80;`, `${caller} 8080;`]);
  const all = [...calls, ...callers.map((one) => `${one} `), 'spiffe://', 'spiffe://example.test/'];
  const allowed = (grants: readonly string[]) =>
    calls.filter((call) => grants.some((grant) => call.startsWith(grant)));
  for (let round = 0; round < 500; round++) {
    const [wanted, held] = [all.filter(() => below(4) === 0), all.filter(() => below(4) === 0)];
    const common = commonGrants(wanted, held);
    const expected = allowed(wanted).filter((call) => allowed(held).includes(call));
    assert.deepEqual([allowed(common), new Set(common).size], [expected, common.length]);
    assert.deepEqual(commonGrants(wanted, [...wanted, ...held]), wanted);
  }
});
