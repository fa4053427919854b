import { hash } from 'node:crypto';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { spiffeIdFrom, type SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';

/**
 * Returns the SHA-256 of a join token. Only the hash is stored, so a stolen database contains no
 * usable token.
 */
export function hashJoinToken(token: string): Uint8Array {
  return new Uint8Array(hash('sha256', token, 'buffer'));
}

/**
 * Returns the agent ID for a join token. Throws INVALID_ARGUMENT when the token is not a valid path
 * segment.
 */
export function joinTokenAgentId(trustDomain: TrustDomain, token: string): SpiffeId {
  if (token.includes('/')) throw invalidToken('it contains a slash');
  try {
    return spiffeIdFrom(trustDomain, `/spire/agent/join_token/${token}`);
  } catch (cause) {
    // Keep only the rule, because the cause's message quotes the token.
    const rule = messageOf(cause).split(': ').at(-1) ?? '';
    throw invalidToken(rule);
  }
}

function invalidToken(rule: string): SpiffeError {
  return new SpiffeError(
    'INVALID_ARGUMENT',
    `join token cannot become part of a SPIFFE ID: ${rule}`,
  );
}
