import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ErrorCode } from '../../common/errors/codes.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import {
  isBanned,
  isDenial,
  isRefusal,
  isUnknownAuthority,
  isWithdrawn,
  mustReattest,
  withRemedy,
} from './denial.ts';

const predicates = { isDenial, mustReattest, isWithdrawn, isBanned, isRefusal, isUnknownAuthority };
type Predicate = keyof typeof predicates;
const rows: Readonly<Partial<Record<ErrorCode, readonly Predicate[]>>> = {
  AGENT_EXPIRED: ['isDenial', 'mustReattest'],
  AGENT_NOT_ACTIVE: ['isDenial', 'mustReattest'],
  AGENT_MUST_REATTEST: ['isDenial', 'mustReattest'],
  AGENT_NOT_ATTESTED: ['isDenial', 'mustReattest', 'isWithdrawn'],
  AGENT_BANNED: ['isDenial', 'isWithdrawn', 'isBanned', 'isRefusal'],
  PERMISSION_DENIED: ['isRefusal'],
  INVALID_ARGUMENT: ['isRefusal'],
  JOIN_TOKEN_INVALID: ['isRefusal'],
  UNAUTHENTICATED: ['isRefusal'],
  FAILED_PRECONDITION: ['isRefusal'],
  UNKNOWN_AUTHORITY: ['isUnknownAuthority'],
  UNAVAILABLE: [],
  INTERNAL: [],
};
for (const [code, expected] of Object.entries(rows)) {
  test(`the denial predicates that match a nested ${code} are: ${expected.join(', ') || 'none'}`, () => {
    const inner = new SpiffeError(code as ErrorCode, 'no');
    const wrapped = new Error('outer', {
      cause: new SpiffeError('INTERNAL', 'middle', { cause: inner }),
    });
    for (const error of [inner, wrapped]) {
      const found = Object.entries(predicates).filter(([, matches]) => matches(error));
      assert.deepEqual(
        found.map(([name]) => name),
        expected,
      );
    }
  });
}

test('withRemedy asks for a bundle when the CA is unknown, and for a token if one is needed', () => {
  const error = new SpiffeError('UNKNOWN_AUTHORITY', 'unknown authority');
  assert.match(messageOf(withRemedy(error, true)), /trust_bundle_path.*join_token_file/);
  assert.doesNotMatch(messageOf(withRemedy(error, false)), /token/);
  const outage = new SpiffeError('UNAVAILABLE', 'connection refused');
  assert.equal(withRemedy(outage, true), outage);
});
