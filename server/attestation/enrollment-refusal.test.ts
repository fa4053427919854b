import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EnrollmentRefusal } from './enrollment-refusal.ts';

for (const [reason, code, text] of [
  ['ENR_NODE_OCCUPIED', 'FAILED_PRECONDITION', 'enrollment is not possible now'],
  ['ENR_TOKEN_REPLAYED', 'PERMISSION_DENIED', 'enrollment refused'],
] as const) {
  test(`EnrollmentRefusal gives the node only ${code} and a reference for ${reason}`, () => {
    const refusal = new EnrollmentRefusal(reason, 'for operators', {});
    assert.equal(refusal.code, code);
    assert.match(refusal.message, new RegExp(`^${text} \\(reference [0-9a-f]{8}\\)$`));
  });
}
