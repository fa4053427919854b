import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { ManagedKey } from '../../common/keymanager/key-manager.ts';
import type { Bundle, X509Authority } from '../../common/spiffe/bundle.ts';
import { signCertificate } from '../../common/x509/certificate-builder.ts';
import { parseCertificate, type Certificate } from '../../common/x509/certificate.ts';
import { subjectKeyIdOf } from '../../common/x509/key-identifier.ts';
import type { KeyType } from '../../common/x509/keys.ts';
import { verifyPath } from '../../common/x509/path.ts';
import type { NewAuthority, X509CaAuthority } from './authority.ts';
import type { Created, KindRules, Trust } from './authority-kind.ts';
import type { Authorities } from './bundle-store.ts';
import { composeCa } from './composition.ts';
import { checkCaCertificate } from './credential-checks.ts';
import type { CredentialComposer } from './credential-composer.ts';
import { selfSignedCaTemplate, type CertificateProfile } from './profile.ts';

/** Obtains the CA certificate for a key, either self-signed or from an upstream authority. */
export interface CaSource {
  obtain(key: ManagedKey, nowMs: number): Promise<ObtainedCa>;
}

export interface ObtainedCa extends Pick<Created<X509CaAuthority>, 'knownSinceMs' | 'publish'> {
  /** The CA certificate first, then intermediates up to, not including, the root. */
  readonly chainDer: readonly Uint8Array[];
}

/** Returns a source of self-signed CAs, each of which is its own root. */
export function selfSigned(
  profile: CertificateProfile,
  ttlMs: number,
  composers: readonly CredentialComposer[] = [],
): CaSource {
  return {
    async obtain(key, nowMs) {
      const request = { publicKeyDer: key.publicKeyDer, ttlMs };
      const template = selfSignedCaTemplate(profile, request, nowMs);
      const der = await signCertificate(await composeCa(template, composers), key);
      checkCaCertificate(parseCertificate(der), profile.trustDomain, nowMs);
      const publish = (bundle: Bundle) => withRoots(bundle, [{ der, tainted: false }]);
      return { chainDer: [der], publish };
    },
  };
}

/** Returns the rotation rules for X.509 authorities. */
export function x509Kind(keyType: KeyType, source: CaSource): KindRules<X509CaAuthority> {
  return {
    kind: 'x509',
    label: 'X.509 authority',
    keyType,
    isDated: true,
    keyId: (slot) => `x509-CA-${slot}`,
    async create(key, nowMs) {
      const { chainDer, ...rest } = await source.obtain(key, nowMs);
      return { authority: authorityFrom(chainDer, nowMs), ...rest };
    },
    chainOf: ({ certificate, chainDer }) => (chainDer.length === 0 ? [certificate.der] : chainDer),
    restore(entry, key) {
      const authority = authorityFrom(entry.chainDer, entry.issuedAtMs);
      const same = Buffer.compare(authority.certificate.publicKeyDer, key.publicKeyDer) === 0;
      return same ? authority : undefined;
    },
    place: (authority, place) => ({ ...authority, ...place }),
    trustOf: trustOfCa,
    whyUnknown({ x509Authorities }, { chainDer }) {
      if (chainDer.length === 0) return 'it is not in the bundle';
      const roots = x509Authorities.map(({ der }) => parseCertificate(der));
      const error = findChainError(chainDer.map(parseCertificate), roots);
      return `it does not chain to the bundle: ${error}`;
    },
    items: (bundle) =>
      bundle.x509Authorities.map(({ der, tainted }) => {
        const { notAfterMs } = parseCertificate(der);
        return { authorityId: authorityIdOf(der), notAfterMs, tainted };
      }),
    taint: (bundle, authorityId) =>
      withAuthorities(
        bundle,
        bundle.x509Authorities.map((root) =>
          authorityIdOf(root.der) === authorityId ? { ...root, tainted: true } : root,
        ),
      ),
    remove: (bundle, authorityId) =>
      withAuthorities(
        bundle,
        bundle.x509Authorities.filter((root) => authorityIdOf(root.der) !== authorityId),
      ),
  };
}

/** Returns whether peers with this bundle trust the CA. */
export function trustOfCa(
  bundle: Pick<Bundle, 'x509Authorities'>,
  { certificate, chainDer }: Pick<X509CaAuthority, 'certificate' | 'chainDer'>,
): Trust {
  if (chainDer.length > 0) return trustOfChain(bundle, chainDer);
  const isRoot = ({ der }: X509Authority) => Buffer.compare(der, certificate.der) === 0;
  return trustBy(bundle.x509Authorities.filter(isRoot));
}

/** Like `trustOfCa`, for any chain. The chain is leaf first and excludes the root. */
export function trustOfChain(
  bundle: Pick<Bundle, 'x509Authorities'>,
  chainDer: readonly Uint8Array[],
): Trust {
  const chain = chainDer.map(parseCertificate);
  return trustBy(
    bundle.x509Authorities.filter(
      ({ der }) => findChainError(chain, [parseCertificate(der)]) === undefined,
    ),
  );
}

/** One untainted root is enough. */
function trustBy(roots: readonly X509Authority[]): Trust {
  if (roots.length === 0) return 'unknown';
  return roots.every(({ tainted }) => tainted) ? 'tainted' : 'trusted';
}

/** Returns the key identifiers of all issuers in the CA's chain. */
export function issuerIdsOf({ chainDer }: Pick<X509CaAuthority, 'chainDer'>): readonly string[] {
  return chainDer.map((der) => parseCertificate(der).authorityKeyId).filter((id) => id !== '');
}

/**
 * Returns why the chain leads to none of the roots, or undefined if it leads to one. Expiry is ignored, because it
 * does not change which root that is.
 */
function findChainError(chain: readonly Certificate[], roots: readonly Certificate[]) {
  const [ca, ...intermediates] = chain;
  if (ca === undefined) return 'the chain is empty';
  const issuers = roots.filter((root) => chain.some(({ issuer }) => issuer === root.subject));
  const starts = [...chain, ...issuers].map(({ notBeforeMs }) => notBeforeMs);
  try {
    verifyPath(ca, intermediates, issuers, Math.max(...starts));
    return undefined;
  } catch (error) {
    if (error instanceof SpiffeError) return error.message;
    throw error;
  }
}

function authorityFrom(
  chainDer: readonly Uint8Array[],
  issuedAtMs: number,
): NewAuthority<X509CaAuthority> {
  const chain = chainDer.map(parseCertificate);
  const certificate = chain[0] ?? parseCertificate(new Uint8Array());
  const isRoot = isSelfSigned(certificate);
  return {
    authorityId: authorityIdOf(certificate.der),
    issuedAtMs,
    // The chain stops verifying when its first certificate expires.
    notAfterMs: Math.min(...chain.map(({ notAfterMs }) => notAfterMs)),
    certificate,
    chainDer: isRoot ? [] : chainDer,
    depth: chainDer.length,
    upstreamAuthorityId: isRoot ? '' : certificate.authorityKeyId,
  };
}

function isSelfSigned({ subjectDer, issuerDer, authorityKeyId, subjectKeyId }: Certificate) {
  const sameName = Buffer.compare(subjectDer, issuerDer) === 0;
  return sameName && (authorityKeyId === '' || authorityKeyId === subjectKeyId);
}

/** Returns the certificate's subject key identifier, or computes one from its key. */
export function authorityIdOf(der: Uint8Array): string {
  const { subjectKeyId, publicKeyDer } = parseCertificate(der);
  return subjectKeyId === '' ? subjectKeyIdOf(publicKeyDer).toString('hex') : subjectKeyId;
}

/** The bundle with these roots added; undefined when it has them all. */
export function withRoots(
  bundle: Bundle,
  roots: readonly X509Authority[],
): Authorities | undefined {
  const added = roots.filter(({ der }) => !hasRoot(bundle, der));
  return added.length === 0
    ? undefined
    : withAuthorities(bundle, [...bundle.x509Authorities, ...added]);
}

function hasRoot(bundle: Bundle, der: Uint8Array): boolean {
  return bundle.x509Authorities.some((root) => Buffer.compare(root.der, der) === 0);
}

function withAuthorities(bundle: Bundle, x509Authorities: readonly X509Authority[]): Authorities {
  return { x509Authorities, jwtAuthorities: bundle.jwtAuthorities };
}
