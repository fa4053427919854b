import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../testkit/random.ts';
import { grantsListener } from '../sidecar/grants-listener.ts';
import { rangePattern } from '../sidecar/grants-matcher.ts';
import { listenerResource, versionOf } from '../xds/resources.ts';
import { type ResolvedPolicy } from './decision.ts';
import { GrantChains } from './grant-chains.ts';
import {
  commonGrants,
  grantsOf,
  GrantSet,
  prefixOf,
  refusedCaller,
  unrestrictedGrants,
} from './grants.ts';
import { ruleAllows } from './rule-match.ts';

const [web, other] = [idOf('web'), idOf('other')];

test("grantsOf allows exactly what random rules allow, both by Envoy's prefix match and by GrantSet", () => {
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
          [grants.some((grant) => call.startsWith(grant)), new GrantSet(grants).covers(call)],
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
    callers.map((caller) => new GrantSet(grants).covers(`${caller} 80;`)),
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

test('a range is one grant, and so is a network', () => {
  const rule = {
    callers: [web, 'plaintext@10.0.0.0/8'],
    ports: [80, 1000],
    port_ranges: [{ first: 1000, last: 60_000 }],
  };
  assert.deepEqual(grantsOf([{ name: '', selector: [], rules: [rule] }]), [
    'plaintext@10.0.0.0/8 1000-60000;',
    'plaintext@10.0.0.0/8 80;',
    `${web} 1000-60000;`,
    `${web} 80;`,
  ]);
});

test('grantsOf and commonGrants never allow more than random rules with ranges and networks do', () => {
  const below = seededRandom(3);
  const some = <T>(all: readonly T[]) => all.filter(() => below(3) === 0);
  const ranges = [
    { first: 8, last: 80 },
    { first: 79, last: 81 },
    { first: 8, last: 9 },
  ];
  const randomRules = () =>
    [1, 2].map(() => {
      const chosen = some(ranges);
      return {
        callers: some([
          web,
          'plaintext',
          'plaintext@10.0.0.0/8',
          'plaintext@10.1.0.0/16',
          'plaintext@fd00::/8',
        ]),
        ports: [...some([7, 80]), ...chosen.map(({ first }) => first)],
        port_ranges: chosen,
      };
    });
  const clients = [web, other, '10.0.0.1', '10.1.0.1', '11.0.0.1', 'fd00::1'];
  for (let round = 0; round < 100; round++) {
    const [rules, earlier] = [randomRules(), randomRules()];
    const [wanted = [], held = []] = [rules, earlier].map((one) =>
      grantsOf([{ name: '', selector: [], rules: one }]),
    );
    const [granted, common] = [new GrantSet(wanted), new GrantSet(commonGrants(wanted, held))];
    for (const client of clients)
      for (const port of [7, 8, 10, 80, 81, 82]) {
        const isMtls = client.startsWith('spiffe');
        const access = { caller: isMtls ? client : 'plaintext', address: client, port };
        const call = `${isMtls ? client : `plaintext@${client}`} ${port};`;
        const [now, before] = [rules, earlier].map((all) =>
          all.some((rule) => ruleAllows(rule, access)),
        );
        assert.equal(granted.covers(call), now, call);
        assert.ok(!common.covers(call) || (now && before), call);
      }
  }
});

test('GrantChains keeps the chain of a narrowed range until it carries a call outside the new one', () => {
  const [chains, held] = [new GrantChains(), [`${web} 80-90;`]];
  chains.addCall(`${web} 80-90;`, `${web} 85;`, 0);
  assert.deepEqual(retiredBy(chains, held, [`${web} 80-85;`], 0), held);
  assert.deepEqual(retiredBy(chains, held, [`${web} 80-84;`], 0), []);
});

test('GrantChains keeps the chain of a network only while the whole network is allowed', () => {
  const [chains, held] = [new GrantChains(), ['plaintext@10.1.0.0/16 80;']];
  chains.addCall('plaintext@10.1.0.0/16 80;', 'plaintext 80;', 0);
  assert.deepEqual(chains.plan(held, held, () => true, 0).active, held);
  assert.deepEqual(retiredBy(chains, held, ['plaintext@10.0.0.0/8 '], 0), held);
  assert.deepEqual(retiredBy(chains, held, ['plaintext@10.1.0.0/24 80;'], 0), []);
});

test('rangePattern matches exactly the ports of a random range', () => {
  const below = seededRandom(4);
  for (let round = 0; round < 300; round++) {
    const ends = [1, 2].map(() => 1 + below(Math.min(65_535, 10 ** (1 + below(5)))));
    const [first, last] = [Math.min(...ends), Math.max(...ends)];
    const pattern = new RegExp(`^(${rangePattern({ first, last })})$`);
    const near = [first, last, 10, 100, 1000, 10_000].flatMap((one) => [one - 1, one, one + 1]);
    for (const port of [...near, ...near.map(() => below(last + 10))])
      assert.equal(
        pattern.test(String(port)),
        port >= first && port <= last,
        `${port} in ${first}-${last}`,
      );
  }
});

test('GrantSet covers a trust domain only by its own grant, or by that for any identity', () => {
  const domain = 'spiffe://example.test/';
  const grants = [domain, 'spiffe://', 'spiffe://example.tes/', `${domain} `, `${web} `];
  const covering = (grant: string) => grants.filter((one) => new GrantSet([one]).covers(grant));
  assert.deepEqual(covering(domain), [domain, 'spiffe://']);
  assert.deepEqual(covering('spiffe://'), ['spiffe://']);
});
