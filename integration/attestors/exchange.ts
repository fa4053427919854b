import assert from 'node:assert/strict';
import type { ErrorCode } from '../../common/errors/codes.ts';
import { messageWithCauses, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';

export const trustDomain = parseTrustDomain('demo.test');
export const { signal } = new AbortController();

/** The server refuses with this code; its log has the reason, and what the node is told has not. */
export function assertRefused(
  attempt: Promise<unknown>,
  code: ErrorCode,
  reason: RegExp,
): Promise<void> {
  return assert.rejects(attempt, (error) => {
    assert.ok(error instanceof SpiffeError, String(error));
    assert.match(messageWithCauses(error), reason);
    assert.doesNotMatch(error.message, reason);
    assert.equal(error.code, code);
    return true;
  });
}

/** A copy with one bit changed, in the last byte unless told otherwise. */
export function flipped(bytes: Buffer, at = bytes.length - 1, bit = 1): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ bit, at);
  return copy;
}
