import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Authority } from './authority.ts';
import type { AuthorityKind } from './journal.ts';

/**
 * Signs a test message with the key of each kind, unless that succeeded within `maxAgeMs`. Throws UNAVAILABLE if the
 * server cannot sign.
 */
export type KeyCheck = (maxAgeMs?: number) => Promise<void>;

export function createKeyCheck(
  { x509, jwt }: Readonly<Record<AuthorityKind, { earlySigner(): Authority | undefined }>>,
  clock: Clock,
): KeyCheck {
  let signedAtMs = -Infinity;
  return async (maxAgeMs = 0) => {
    const ca = x509.earlySigner();
    if (ca === undefined || ca.notAfterMs <= clock.now()) {
      throw new SpiffeError('UNAVAILABLE', 'the server has no valid X.509 authority');
    }
    if (clock.monotonic() - signedAtMs < maxAgeMs) return;
    signedAtMs = -Infinity;
    const message = Buffer.from('sigil-server health check');
    await ca.key.sign(message);
    await jwt.earlySigner()?.key.sign(message);
    signedAtMs = clock.monotonic();
  };
}
