import assert from 'node:assert/strict';
import { BlockList } from 'node:net';
import { test } from 'node:test';
import { isCidr, networkContains } from './networks.ts';

test("networkContains agrees with Node's BlockList for each prefix length", () => {
  for (const [family, maxBits, addresses] of [
    ['ipv4', 32, ['0.0.0.0', '10.1.2.3', '10.1.2.2', '10.1.130.3', '10.9.2.3', '255.255.255.255']],
    [
      'ipv6',
      128,
      [
        '::',
        '::1',
        'FD00::',
        'fd00::8:1',
        'fd00:0:0:0:0:0:8:0',
        'fd00:1::1',
        '64::10.1.2.3',
        '64::a01:203',
      ],
    ],
  ] as const)
    for (const network of addresses)
      for (let bits = 0; bits <= maxBits; bits++) {
        const list = new BlockList();
        list.addSubnet(network, bits, family);
        for (const one of addresses)
          assert.equal(
            networkContains(`${network}/${bits}`, one),
            list.check(one, family),
            `${network}/${bits} ${one}`,
          );
      }
});

test('isCidr accepts only a valid address with a prefix length that its family has', () => {
  const valid = ['10.0.0.255/32', 'fd00::/128'];
  const invalid = ['10.0.0.255/33', 'fd00::/129', '10.0.0.256/32', '10.0.0.255'];
  assert.deepEqual([...valid, ...invalid].filter(isCidr), valid);
});

test('networkContains refuses a network that is one bit wider', () => {
  assert.deepEqual(
    [23, 24, 25].map((bits) => networkContains('10.0.0.0/24', `10.0.0.0/${bits}`)),
    [false, true, true],
  );
});

test('networkContains refuses an address of the other family, and text that is not an address', () => {
  const contained = (cidr: string) =>
    ['0.0.0.0', '::', ''].filter((one) => networkContains(cidr, one));
  assert.deepEqual([contained('0.0.0.0/0'), contained('::/0')], [['0.0.0.0'], ['::']]);
});

test('networkContains finds nothing in an invalid network', () => {
  assert.equal(networkContains('10.0.0.1/32', '10.0.0.1'), true);
  assert.equal(networkContains('10.0.0.1/33', '10.0.0.1'), false);
});
