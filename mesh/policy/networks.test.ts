import assert from 'node:assert/strict';
import { BlockList } from 'node:net';
import { test } from 'node:test';
import { networkContains } from './networks.ts';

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
