import { X509Certificate, type KeyObject } from 'node:crypto';
import { SpiffeError } from '../errors/spiffe-error.ts';
import { hasKeyUsage, unknownCriticalExtensions, type Certificate } from './certificate.ts';
import { keyUsages } from './extensions.ts';
import { checkNameConstraints } from './name-constraints.ts';
import { hasAcceptedAlgorithm } from './signature.ts';

/**
 * Finds a path from a leaf to one of the roots (RFC 5280 §6.1) and returns that root. Intermediates
 * may be in any order and include unneeded ones; roots may share a subject. OpenSSL checks the
 * signatures. Throws CERTIFICATE_INVALID, CERTIFICATE_EXPIRED or UNKNOWN_AUTHORITY.
 */
export function verifyPath(
  leaf: Certificate,
  intermediates: readonly Certificate[],
  roots: readonly Certificate[],
  nowMs: number,
): Certificate {
  checkOne(leaf, nowMs, false);
  const search = searchFor({ intermediates, roots, nowMs });
  const [found] = paths([leaf], search);
  return rootOf(found) ?? reject(search);
}

/**
 * Returns every valid path from a leaf to a root, both included, for a non-SPIFFE PKI. The result
 * is never empty. A leaf that is itself a root forms a path. Throws as `verifyPath` does.
 */
export function verifiedPaths(
  leaf: Certificate,
  intermediates: readonly Certificate[],
  roots: readonly Certificate[],
  nowMs: number,
): readonly (readonly Certificate[])[] {
  const isRoot = roots.some((root) => Buffer.compare(root.der, leaf.der) === 0);
  checkOne(leaf, nowMs, isRoot);
  if (isRoot) return [[leaf]];
  const search = searchFor({ intermediates, roots, nowMs });
  const found = [...paths([leaf], search)];
  return found.length > 0 ? found : reject(search);
}

interface Search {
  readonly intermediates: readonly Certificate[];
  readonly roots: readonly Certificate[];
  readonly nowMs: number;
  /** The remaining signature checks, which bounds the work that a chain can cause. */
  budget: number;
  /** Why the last candidate issuer with a valid signature was rejected. */
  rejection?: SpiffeError;
}

function searchFor(what: Omit<Search, 'budget' | 'rejection'>): Search {
  return { ...what, budget: maxSignatureChecks };
}

function reject({ rejection }: Search): never {
  throw rejection ?? new SpiffeError('UNKNOWN_AUTHORITY', unknownAuthority);
}

function rootOf(path: readonly Certificate[] | undefined): Certificate | undefined {
  return path?.at(-1);
}

/** Searches depth first. `path` runs from the leaf to the certificate whose issuer is needed. */
function* paths(
  path: readonly Certificate[],
  search: Search,
): Generator<readonly Certificate[], void> {
  const child = path.at(-1);
  if (child === undefined) return;
  for (const root of issuersOf(child, search.roots)) {
    if (accepts(root, path, search)) yield [...path, root];
  }
  for (const candidate of issuersOf(child, search.intermediates)) {
    if (path.some((member) => sameKeyAndName(member, candidate))) continue;
    if (!accepts(candidate, path, search)) continue;
    yield* paths([...path, candidate], search);
  }
}

/**
 * Returns the candidates whose subject is the child's issuer, with matching key identifiers first.
 */
function issuersOf(child: Certificate, candidates: readonly Certificate[]): Certificate[] {
  const named = candidates.filter(
    (candidate) => Buffer.compare(candidate.subjectDer, child.issuerDer) === 0,
  );
  const fits = (candidate: Certificate) =>
    Number(child.authorityKeyId !== '' && candidate.subjectKeyId === child.authorityKeyId);
  return named.length < 2 ? named : named.toSorted((a, b) => fits(b) - fits(a));
}

/**
 * Returns true if `issuer` signed the last certificate of `path` and may issue the whole path.
 * Records the reason if it may not.
 */
function accepts(issuer: Certificate, path: readonly Certificate[], search: Search): boolean {
  const child = path.at(-1);
  if (child === undefined || !signed(issuer, child, search)) return false;
  try {
    const isRoot = search.roots.includes(issuer);
    checkKeySize(issuer);
    checkOne(issuer, search.nowMs, isRoot);
    checkIssuer(issuer, path, isRoot);
    // Check names only on a complete path, so that an untrusted CA's constraints cause no work.
    if (isRoot) checkNames([...path, issuer]);
    return true;
  } catch (error) {
    if (!(error instanceof SpiffeError)) throw error;
    search.rejection = error;
    return false;
  }
}

function signed(issuer: Certificate, child: Certificate, search: Search): boolean {
  if (search.budget-- <= 0) {
    throw new SpiffeError(
      'CERTIFICATE_INVALID',
      `certificate chain needs more than ${maxSignatureChecks} signature checks`,
    );
  }
  try {
    return new X509Certificate(child.der).verify(publicKeyOf(issuer));
  } catch (cause) {
    throw new SpiffeError('CERTIFICATE_INVALID', 'certificate cannot be read by OpenSSL', {
      cause,
    });
  }
}

function checkKeySize(issuer: Certificate): void {
  const bits = publicKeyOf(issuer).asymmetricKeyDetails?.modulusLength ?? minRsaBits;
  if (bits >= minRsaBits) return;
  const rule = `${JSON.stringify(issuer.subject)} has an RSA key of ${bits} bits, and ${minRsaBits} are required`;
  throw new SpiffeError('UNKNOWN_AUTHORITY', `${unknownAuthority}: ${rule}`);
}

function checkOne(certificate: Certificate, nowMs: number, isRoot: boolean): void {
  const [unknown] = unknownCriticalExtensions(certificate);
  if (unknown !== undefined) throw invalid(`x509: unhandled critical extension ${unknown}`);
  // A root's own signature is never verified, and old roots signed themselves with SHA-1.
  if (!isRoot && !hasAcceptedAlgorithm(certificate.der, certificate.signatureAlgorithm)) {
    throw invalid(`signature algorithm ${certificate.signatureAlgorithm} is not accepted`);
  }
  checkValidity(certificate, nowMs);
}

/** Throws CERTIFICATE_EXPIRED outside a certificate's validity period, which includes both ends. */
function checkValidity(certificate: Certificate, nowMs: number): void {
  const { notBeforeMs, notAfterMs } = certificate;
  if (nowMs >= notBeforeMs && nowMs < notAfterMs + 1000) return;
  const [side, limit] = nowMs < notBeforeMs ? ['before', notBeforeMs] : ['after', notAfterMs];
  throw new SpiffeError(
    'CERTIFICATE_EXPIRED',
    `x509: certificate has expired or is not yet valid: current time ${iso(nowMs)} is ${side} ${iso(limit)}`,
  );
}

/**
 * Checks the CA flag, keyCertSign and the path length (RFC 5280 §6.1.4). As in Go and OpenSSL, a CA needs no key usage
 * extension, and a root may be of version 1, which has no extensions at all.
 */
function checkIssuer(issuer: Certificate, path: readonly Certificate[], isRoot: boolean): void {
  const name = JSON.stringify(issuer.subject);
  if (!issuer.isCa && !(isRoot && issuer.version < 3)) {
    throw invalid(`signing certificate ${name} must have CA flag set to true`);
  }
  if (issuer.keyUsage !== undefined && !hasKeyUsage(issuer, keyUsages.keyCertSign)) {
    throw invalid(`signing certificate ${name} must have 'keyCertSign' set as key usage`);
  }
  const between = path.slice(1).filter((member) => !isSelfIssued(member)).length;
  if (issuer.pathLength !== undefined && between > issuer.pathLength) {
    throw invalid(`signing certificate ${name} allows ${issuer.pathLength} intermediates below it`);
  }
}

/** Each CA constrains the certificates below it, except self-issued intermediates (RFC 5280 §6.1.3). */
function checkNames(path: readonly Certificate[]): void {
  for (const [at, issuer] of path.entries()) {
    const below = path.slice(0, at).filter((member, depth) => depth === 0 || !isSelfIssued(member));
    checkNameConstraints(issuer, below);
  }
}

function isSelfIssued(certificate: Certificate): boolean {
  return Buffer.compare(certificate.subjectDer, certificate.issuerDer) === 0;
}

function sameKeyAndName(a: Certificate, b: Certificate): boolean {
  return (
    Buffer.compare(a.subjectDer, b.subjectDer) === 0 &&
    Buffer.compare(a.publicKeyDer, b.publicKeyDer) === 0
  );
}

function publicKeyOf(certificate: Certificate): KeyObject {
  const known = publicKeys.get(certificate);
  if (known !== undefined) return known;
  const key = new X509Certificate(certificate.der).publicKey;
  publicKeys.set(certificate, key);
  return key;
}

function iso(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');
}

function invalid(message: string): SpiffeError {
  return new SpiffeError('CERTIFICATE_INVALID', message);
}

const unknownAuthority = 'x509: certificate signed by unknown authority';
const publicKeys = new WeakMap<Certificate, KeyObject>();
const maxSignatureChecks = 64;
const minRsaBits = 2048;
