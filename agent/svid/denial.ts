import { hasCodeWithin, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';

/** Returns true if the server no longer accepts the agent's SVID and re-attestation may help. */
export function mustReattest(error: unknown): boolean {
  return hasCodeWithin(
    error,
    'AGENT_EXPIRED',
    'AGENT_NOT_ATTESTED',
    'AGENT_NOT_ACTIVE',
    'AGENT_MUST_REATTEST',
  );
}

/** Returns true if the server rejected this agent's identity. */
export function isDenial(error: unknown): boolean {
  return mustReattest(error) || isBanned(error);
}

/** Returns true if the agent was evicted or banned, and must serve nothing. */
export function isWithdrawn(error: unknown): boolean {
  return hasCodeWithin(error, 'AGENT_NOT_ATTESTED', 'AGENT_BANNED');
}

export function isBanned(error: unknown): boolean {
  return hasCodeWithin(error, 'AGENT_BANNED');
}

/** Returns true if the server rejected an attestation, so that an early retry will not help. */
export function isRefusal(error: unknown): boolean {
  return hasCodeWithin(
    error,
    'AGENT_BANNED',
    'PERMISSION_DENIED',
    'INVALID_ARGUMENT',
    'JOIN_TOKEN_INVALID',
    'UNAUTHENTICATED',
    'FAILED_PRECONDITION',
  );
}

/** Returns true if the server's certificate does not chain to our bundle. */
export function isUnknownAuthority(error: unknown): boolean {
  return hasCodeWithin(error, 'UNKNOWN_AUTHORITY');
}

/** Combines the original denial with the error that prevents re-attestation. */
export function whyWithdrawn(denial: unknown, error: unknown): unknown {
  if (denial === undefined || denial === error || !(denial instanceof SpiffeError)) return error;
  const text = `${messageOf(denial)}; cannot attest again: ${messageOf(error)}`;
  return new SpiffeError(denial.code, text, { cause: error });
}

/**
 * Adds the operator's remedy to an error that retries will not end. `needsToken` is true if the SVID
 * has expired and its credential was single-use.
 */
export function withRemedy(error: unknown, needsToken: boolean): unknown {
  if (!(error instanceof SpiffeError)) return error;
  const isUnknown = isUnknownAuthority(error);
  const remedies = [
    ...(isUnknown ? [bundleRemedy] : []),
    ...(needsToken && (isUnknown || isRefusal(error)) ? [tokenRemedy] : []),
  ];
  if (remedies.length === 0) return error;
  return new SpiffeError(error.code, [messageOf(error), ...remedies].join('; '), { cause: error });
}

const bundleRemedy =
  'if the server has a new CA, write its `bundle show` to trust_bundle_path, and if this error stays, restart the agent without agent-data.json';
const tokenRemedy =
  'the X509-SVID of this agent has expired and its attestation credential is single-use: start it with a new join token (`token generate` at the server), or write one to its join_token_file';
