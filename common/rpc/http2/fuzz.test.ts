import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fuzzHttp2 } from '../../../testkit/http2/http2-fuzz.ts';

/** `npm run test:fuzz` runs a million. */
const sequences = Number(process.env['SIGIL_FUZZ_SEQUENCES'] ?? 15_000);
/** The scheduled workflow passes a new one each night. */
const seed = Number(process.env['SIGIL_SEED'] ?? 0);

test(`${sequences} fuzzed frame sequences affect only their connection and get valid responses`, async () => {
  const report = await fuzzHttp2(sequences, seed + 9113);
  assert.equal(report.sequences, sequences);
  // If all or none failed, the sequences would not be reaching the intended code.
  assert.ok(report.faulted > sequences / 20 && report.faulted < (sequences * 9) / 10);
  assert.ok(report.answeredOk > sequences / 20, JSON.stringify(report));
});
