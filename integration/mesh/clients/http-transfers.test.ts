// The part of the differential suite for bodies: makes the same transfers without sidecars and
// through each way, and compares the bytes that both ends receive. SIGIL_SEED chooses other ones.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { Lab } from '../lab.ts';
import {
  noBody,
  pausedDownloads,
  randomTransfers,
  type Body,
  type Transfer,
} from './transfer-cases.ts';
import { startWays, ways, type AllEnds, type Ends } from './ways.ts';

const lab = new Lab();
const port = 8080;
const peer = [process.execPath, join(import.meta.dirname, 'transfer-peer.ts')];
const firstSeed = Number(process.env['SIGIL_SEED'] ?? 1);
let ends: AllEnds;

before(async () => {
  ends = await startWays(lab, [port], (pod) =>
    once(pod.spawn(...peer, 'serve', String(port)).stdout, 'data'),
  );
  // Otherwise the kernel holds megabytes, and only larger responses would wait in a sidecar.
  for (const { client, server } of Object.values(ends))
    for (const pod of [client, server])
      pod.shell('cd /proc/sys/net/ipv4; echo 4096 65536 262144 | tee tcp_rmem tcp_wmem');
});
after(() => lab.stop());

async function play({ client, host }: Ends, transfers: readonly Transfer[]): Promise<string[]> {
  const child = client.spawn(...peer, 'call', host, String(port));
  child.stderr.on('data', (part: Buffer) => process.stderr.write(part));
  child.stdin.end(JSON.stringify(transfers));
  return (await json(child.stdout)) as string[];
}

/** Without sidecars, the result of each transfer must match `expected`. */
async function assertSameAsDirect(transfers: readonly Transfer[], expected?: RegExp) {
  const [direct = [], ...others] = await Promise.all(
    (['direct', ...ways] as const).map((way) => play(ends[way], transfers)),
  );
  transfers.forEach(({ request, response }, index) => {
    const whole = new RegExp(`^200, sent ${request.bytes} \\w+, got ${response.bytes} `);
    assert.match(direct[index] ?? '', expected ?? whole, JSON.stringify(transfers[index]));
  });
  const differences = ways.flatMap((way, wayIndex) =>
    transfers.flatMap((transfer, index) => {
      const result = others[wayIndex]?.[index];
      return result === direct[index] ? [] : `${way}: ${JSON.stringify(transfer)}: ${result}`;
    }),
  );
  assert.deepEqual(differences, []);
}

for (const seed of [firstSeed, firstSeed + 1, firstSeed + 2])
  test(`every way delivers the same bytes for the transfers of seed ${seed}`, () =>
    assertSameAsDirect(randomTransfers(seed, 50)));

test('every way delivers an early answer to a client that is still sending', () => {
  const answers: Body[] = [
    noBody,
    { bytes: 2, framing: 'length' },
    { bytes: 2, framing: 'chunks' },
  ];
  const uploads = [1_000, 60_000, 300_000, 3_000_000].flatMap((bytes) =>
    answers.map((response): Transfer => ({
      version: '1.1',
      request: { bytes, framing: 'length', writer: { pauseAfterBytes: 0, pauseMs: 20 } },
      response,
      isEarly: true,
    })),
  );
  return assertSameAsDirect(uploads, /^401$/);
});

suite('over time', { concurrency: true }, () => {
  test('every way delivers the end of a response to a reader that pauses for 65 s', () =>
    assertSameAsDirect(pausedDownloads(65_000)));

  test('every way fails a response that the server breaks off, without a long wait', () => {
    const downloads = (['length', 'chunks'] as const).flatMap((framing) =>
      [200, 600_000].map((bytes): Transfer => ({
        version: '1.1',
        request: noBody,
        response: { bytes, framing },
        isBrokenOff: true,
      })),
    );
    return assertSameAsDirect(downloads, /^failed$/);
  });
});
