import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Call, PeerIdentity } from '../../common/rpc/contract.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';

/**
 * Returns the SPIFFE ID of a caller that was authorized as an agent. Throws INTERNAL when there is
 * none.
 */
export function callerIdOf(call: Call): SpiffeId {
  return callerOf(call).spiffeId;
}

/** Like `callerIdOf`, with the serial number and expiry of the caller's X509-SVID. */
export function callerOf({ peer }: Call): PeerIdentity {
  if (peer.kind === 'remote' && peer.identity !== undefined) return peer.identity;
  throw new SpiffeError('INTERNAL', 'caller ID missing from request context');
}
