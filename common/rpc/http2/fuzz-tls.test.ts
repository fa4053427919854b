import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeTlsSocket } from '../../../testkit/http2/http2-fake-socket.ts';
import { fuzzHttp2 } from '../../../testkit/http2/http2-fuzz.ts';
import { fuzzTlsPort } from '../../../testkit/http2/http2-fuzz-tls.ts';

/** `npm run test:fuzz` runs a million. */
const sequences = Number(process.env['SIGIL_FUZZ_SEQUENCES'] ?? 5_000);
/**
 * Each sequence needs its own handshake. `npm run test:fuzz:tls` runs a million, which takes hours.
 */
const handshakes = Number(process.env['SIGIL_FUZZ_HANDSHAKES'] ?? 250);
/** The scheduled workflow passes a new one each night. */
const seed = Number(process.env['SIGIL_SEED'] ?? 0);

test(`${sequences} fuzzed frame sequences on a fake TLS socket affect only their connection and get valid responses`, async () => {
  const report = await fuzzHttp2(sequences, seed + 8446, () => new FakeTlsSocket());
  assert.equal(report.sequences, sequences);
  assert.ok(report.faulted > sequences / 20 && report.faulted < (sequences * 9) / 10);
  assert.ok(report.answeredOk > sequences / 20, JSON.stringify(report));
});

test(`${handshakes} fuzzed frame sequences on a real TLS port affect only their connection`, async () => {
  const report = await fuzzTlsPort(handshakes, seed + 9113);
  assert.ok(report.sequences >= handshakes);
  assert.ok(report.faulted > handshakes / 20 && report.faulted < (handshakes * 9) / 10);
  assert.ok(report.answeredOk > handshakes / 20, JSON.stringify(report));
});
