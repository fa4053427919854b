import type { SecureContextOptions } from 'node:tls';

/** Returns the TLS versions and key exchange groups to allow, with or without SPIRE's `require_pq_kem`. */
export function keyExchangeOptions(
  requirePqKem = false,
): Pick<SecureContextOptions, 'minVersion' | 'ecdhCurve'> {
  if (!requirePqKem) return { minVersion: 'TLSv1.2' };
  return {
    minVersion: 'TLSv1.3',
    ecdhCurve: 'X25519MLKEM768:SecP256r1MLKEM768:SecP384r1MLKEM1024',
  };
}
