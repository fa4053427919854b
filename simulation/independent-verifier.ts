/**
 * Verifies certificates and tokens with OpenSSL alone, so that a bug in Sigil's X.509 code cannot
 * hide itself.
 */
import { createPrivateKey, verify, X509Certificate } from 'node:crypto';
import type { JwtAuthority } from '../common/spiffe/bundle.ts';

const parsed = new Map<string, X509Certificate>();
const maxParsed = 500;

/** Clears the cache, so that the leak check does not count it against the programs. */
export function forgetParsed(): void {
  parsed.clear();
}

/** Returns a string for comparing certificates. */
export function textOf(der: Uint8Array): string {
  return Buffer.from(der).toString('latin1');
}

/** Parses the first certificate of a chain. */
export function leafOf([der = new Uint8Array()]: readonly Uint8Array[]) {
  const leaf = read(der);
  const names = (form: string) =>
    (leaf.subjectAltName ?? '')
      .split(', ')
      .flatMap((name) => (name.startsWith(form) ? name.slice(form.length) : []));
  return {
    spiffeId: names('URI:').join(),
    dnsNames: names('DNS:'),
    notBeforeMs: leaf.validFromDate.getTime(),
    notAfterMs: leaf.validToDate.getTime(),
    fits: (keyDer: Uint8Array) =>
      leaf.checkPrivateKey(
        createPrivateKey({ key: Buffer.from(keyDer), format: 'der', type: 'pkcs8' }),
      ),
  };
}

/** Whether each certificate is signed by the next, and the last by one of the roots. */
export function chainsTo(
  chainDer: readonly Uint8Array[],
  rootsDer: readonly Uint8Array[],
): boolean {
  return chainDer.map(read).every((child, at) => {
    const issuers = at + 1 < chainDer.length ? chainDer.slice(at + 1, at + 2) : rootsDer;
    return issuers.map(read).some((one) => child.checkIssued(one) && child.verify(one.publicKey));
  });
}

export function readToken(token: string) {
  const [header = '', payload = '', signature = ''] = token.split('.');
  const json = (part: string): unknown => JSON.parse(Buffer.from(part, 'base64url').toString());
  const { aud, exp, iat, sub } = json(payload) as {
    aud: string | string[];
    exp: number;
    iat: number;
    sub: string;
  };
  return {
    spiffeId: sub,
    audience: [aud].flat(),
    notBeforeMs: iat * 1000,
    notAfterMs: exp * 1000,
    isSignedBy: ({ keyId, publicKeyDer }: JwtAuthority) =>
      keyId === (json(header) as { kid: string }).kid &&
      verify(
        'sha256',
        Buffer.from(`${header}.${payload}`),
        { key: Buffer.from(publicKeyDer), format: 'der', type: 'spki', dsaEncoding: 'ieee-p1363' },
        Buffer.from(signature, 'base64url'),
      ),
  };
}

function read(der: Uint8Array): X509Certificate {
  if (parsed.size > maxParsed) parsed.clear();
  const text = textOf(der);
  const certificate = parsed.get(text) ?? new X509Certificate(der);
  parsed.set(text, certificate);
  return certificate;
}
