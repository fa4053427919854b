import { hash } from 'node:crypto';
import { SpiffeError } from '../errors/spiffe-error.ts';
import { bitsOf, MalformedDer, parseDer, sequenceOf } from './der.ts';

/**
 * Returns a public key's subject key identifier as SPIRE computes it: the SHA-1 of the key bits
 * (RFC 5280 §4.2.1.2, method 1). It is not a security control. Throws KEY_INVALID.
 */
export function subjectKeyIdOf(publicKeyDer: Uint8Array): Buffer {
  return hash('sha1', keyBits(publicKeyDer), 'buffer');
}

function keyBits(publicKeyDer: Uint8Array): Buffer {
  try {
    const [, bits] = sequenceOf(parseDer(publicKeyDer, 16 * 1024), 'public key');
    return bitsOf(bits, 'public key');
  } catch (cause) {
    if (!(cause instanceof MalformedDer)) throw cause;
    throw new SpiffeError('KEY_INVALID', 'public key is not a DER SubjectPublicKeyInfo', { cause });
  }
}
