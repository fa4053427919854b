import { formatDuration } from '../../common/config/duration.ts';
import { keyTypeOf, publicKeyFromSpki, type KeyType } from '../../common/x509/keys.ts';
import type { Authority, X509CaAuthority } from './authority.ts';

interface ActiveAuthorities {
  readonly x509: X509CaAuthority | undefined;
  readonly jwt: Authority | undefined;
}

interface CaSettings {
  readonly ttlMs: number;
  readonly keyType: KeyType;
  readonly jwtKeyType: KeyType;
  readonly hasUpstream: boolean;
}

/**
 * Describes how the active authorities differ from the configuration. A change of it applies only
 * to the next authority, which may be years away.
 */
export function findCaMismatches({ x509, jwt }: ActiveAuthorities, settings: CaSettings): string[] {
  if (x509 === undefined) return [];
  const { hasUpstream, ttlMs } = settings;
  const isSelfSigned = x509.chainDer.length === 0;
  const lifetimeMs = x509.notAfterMs - x509.issuedAtMs;
  const mismatches = [];
  if (isSelfSigned && hasUpstream)
    mismatches.push('the active CA is self-signed, but an upstream authority is configured');
  if (!isSelfSigned && !hasUpstream)
    mismatches.push('an upstream authority signed the active CA, but none is configured');
  // An upstream authority may choose another lifetime.
  if (isSelfSigned && Math.abs(lifetimeMs - ttlMs) > toleranceMs) {
    const lifetime = formatDuration(Math.round(lifetimeMs / toleranceMs) * toleranceMs);
    mismatches.push(`the active CA lasts ${lifetime}, but ca_ttl is ${formatDuration(ttlMs)}`);
  }
  for (const [name, authority, key, wanted] of [
    ['CA', x509, 'ca_key_type', settings.keyType],
    ['JWT key', jwt, 'jwt_key_type', settings.jwtKeyType],
  ] as const) {
    const type = authority && keyTypeOf(publicKeyFromSpki(authority.key.publicKeyDer));
    if (type !== undefined && type !== wanted)
      mismatches.push(`the active ${name} is of type ${type}, but ${key} is ${wanted}`);
  }
  return mismatches;
}

const toleranceMs = 60_000;
