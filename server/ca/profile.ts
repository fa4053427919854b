import { randomBytes } from 'node:crypto';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { trustDomainId, type TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { CertificateTemplate } from '../../common/x509/certificate-builder.ts';
import type { Certificate } from '../../common/x509/certificate.ts';
import type { CsrContent } from '../../common/x509/csr.ts';
import {
  authorityKeyId,
  basicConstraints,
  extKeyUsage,
  extKeyUsages,
  keyUsage,
  keyUsages,
  subjectAltNames,
  subjectKeyId,
} from '../../common/x509/extensions.ts';
import { subjectKeyIdOf } from '../../common/x509/key-identifier.ts';
import { encodeName, parseName, type DistinguishedName } from '../../common/x509/name.ts';

/** The settings that all certificates of a server share. */
export interface CertificateProfile {
  readonly trustDomain: TrustDomain;
  /** `ca_subject`; C=US, O=SPIFFE by default. */
  readonly caSubject: DistinguishedName;
  /** How far not-before is backdated at most, to tolerate clocks that are behind. */
  readonly backdateMs: number;
}

/** SPIRE 1.15's subject and backdate, which users rely on. */
export const spireProfile = {
  caSubject: [
    { type: 'C', value: 'US' },
    { type: 'O', value: 'SPIFFE' },
  ],
  backdateMs: 10_000,
} as const satisfies Omit<CertificateProfile, 'trustDomain'>;

export interface CaRequest {
  readonly publicKeyDer: Uint8Array;
  readonly ttlMs: number;
}

export interface SvidRequest {
  /** Random by default. */
  readonly serialNumber?: Uint8Array;
  readonly spiffeId: SpiffeId;
  readonly publicKeyDer: Uint8Array;
  readonly ttlMs: number;
  /** The first one is also the subject's common name. */
  readonly dnsNames?: readonly string[];
  /** Replaces the default subject. */
  readonly subjectDer?: Uint8Array;
}

/** The template of a self-signed CA; its subject gets the certificate's serial number. */
export function selfSignedCaTemplate(
  profile: CertificateProfile,
  request: CaRequest,
  nowMs: number,
): CertificateTemplate {
  const serialNumber = randomSerialNumber();
  const subjectDer = encodeName(withSerialNumber(profile.caSubject, serialNumber));
  return {
    serialNumber,
    issuerDer: subjectDer,
    subjectDer,
    notBeforeMs: nowMs - backdateMsOf(profile, request.ttlMs),
    notAfterMs: nowMs + request.ttlMs,
    publicKeyDer: request.publicKeyDer,
    extensions: caExtensions(profile, request.publicKeyDer),
  };
}

/**
 * Returns the CSR content for an upstream authority: the names of a self-signed CA, as in SPIRE
 * 1.15.
 */
export function upstreamCsrContent(
  profile: CertificateProfile,
  publicKeyDer: Uint8Array,
): CsrContent {
  return {
    publicKeyDer,
    subject: withSerialNumber(profile.caSubject, randomSerialNumber()),
    uri: trustDomainId(profile.trustDomain),
  };
}

/** The template of a CA for a nested server; `depth` is the length of the issuer's own chain. */
export function downstreamCaTemplate(
  profile: CertificateProfile,
  issuer: Certificate,
  request: CaRequest & { readonly depth: number },
  nowMs: number,
): CertificateTemplate {
  return {
    serialNumber: randomSerialNumber(),
    issuerDer: issuer.subjectDer,
    subjectDer: encodeName(downstreamSubject(parseName(issuer.subjectDer), request.depth)),
    ...validity(profile, issuer, request.ttlMs, nowMs),
    publicKeyDer: request.publicKeyDer,
    extensions: [
      ...caExtensions(profile, request.publicKeyDer),
      authorityKeyId(Buffer.from(issuer.subjectKeyId, 'hex')),
    ],
  };
}

/** The template of a CA for a downstream server, with the subject from its CSR. */
export function requestedCaTemplate(
  profile: Pick<CertificateProfile, 'trustDomain' | 'backdateMs'>,
  issuer: Certificate,
  request: CaRequest & { readonly subjectDer: Uint8Array },
  nowMs: number,
): CertificateTemplate {
  return {
    serialNumber: randomSerialNumber(),
    issuerDer: issuer.subjectDer,
    subjectDer: request.subjectDer,
    ...validity(profile, issuer, request.ttlMs, nowMs),
    publicKeyDer: request.publicKeyDer,
    extensions: [
      ...caExtensions(profile, request.publicKeyDer),
      ...(issuer.subjectKeyId === ''
        ? []
        : [authorityKeyId(Buffer.from(issuer.subjectKeyId, 'hex'))]),
    ],
  };
}

/** The template of a server, agent or workload X509-SVID; it never outlives its CA. */
export function svidTemplate(
  profile: CertificateProfile,
  issuer: Certificate,
  request: SvidRequest,
  nowMs: number,
): CertificateTemplate {
  const dnsNames = request.dnsNames ?? [];
  return {
    serialNumber: request.serialNumber ?? randomSerialNumber(),
    issuerDer: issuer.subjectDer,
    subjectDer: request.subjectDer ?? svidSubject(dnsNames[0]),
    ...validity(profile, issuer, request.ttlMs, nowMs),
    publicKeyDer: request.publicKeyDer,
    extensions: [
      svidKeyUsage,
      svidExtKeyUsage,
      svidBasicConstraints,
      subjectKeyId(subjectKeyIdOf(request.publicKeyDer)),
      authorityKeyId(Buffer.from(issuer.subjectKeyId, 'hex')),
      subjectAltNames(dnsNames, [request.spiffeId]),
    ],
  };
}

function caExtensions(profile: Pick<CertificateProfile, 'trustDomain'>, publicKeyDer: Uint8Array) {
  return [
    keyUsage(keyUsages.keyCertSign | keyUsages.cRLSign),
    basicConstraints(true),
    subjectKeyId(subjectKeyIdOf(publicKeyDer)),
    subjectAltNames([], [trustDomainId(profile.trustDomain)]),
  ];
}

function validity(
  profile: Pick<CertificateProfile, 'backdateMs'>,
  issuer: Certificate,
  ttlMs: number,
  nowMs: number,
): { notBeforeMs: number; notAfterMs: number } {
  const notAfterMs = Math.min(nowMs + ttlMs, issuer.notAfterMs);
  return { notBeforeMs: nowMs - backdateMsOf(profile, notAfterMs - nowMs), notAfterMs };
}

/**
 * Limits the backdate to a tenth of the lifetime, or to SPIRE's if that is more. Holders renew
 * halfway between a certificate's two dates, so a short-lived one would otherwise be due at once.
 */
function backdateMsOf(profile: Pick<CertificateProfile, 'backdateMs'>, ttlMs: number): number {
  return Math.min(profile.backdateMs, Math.max(spireProfile.backdateMs, ttlMs / 10));
}

/** Returns a number from 1 to 2^128 - 1. */
function randomSerialNumber(): Uint8Array {
  const bytes = randomBytes(16);
  return bytes.some((byte) => byte !== 0) ? bytes : randomSerialNumber();
}

function withSerialNumber(name: DistinguishedName, serialNumber: Uint8Array): DistinguishedName {
  const decimal = BigInt(`0x${Buffer.from(serialNumber).toString('hex')}`).toString();
  return [...name, { type: 'SERIALNUMBER', value: decimal }];
}

/** OU comes after O, where Go writes it. */
function downstreamSubject(parent: DistinguishedName, depth: number): DistinguishedName {
  const kept = parent.filter((attribute) => attribute.type !== 'OU');
  const at = kept.findLastIndex((attribute) => attribute.type === 'C' || attribute.type === 'O');
  const unit = { type: 'OU', value: `DOWNSTREAM-${depth}` };
  return kept.toSpliced(at + 1, 0, unit);
}

function svidSubject(commonName: string | undefined): Uint8Array {
  if (commonName === undefined) return plainSvidSubject;
  return encodeName([...svidName, { type: 'CN', value: commonName }]);
}

const svidName: DistinguishedName = [
  { type: 'C', value: 'US' },
  { type: 'O', value: 'SPIRE' },
];
const plainSvidSubject = encodeName(svidName);
// The last two mean nothing for EC keys, but SPIRE sets all three for every key.
const svidKeyUsage = keyUsage(
  keyUsages.digitalSignature | keyUsages.keyEncipherment | keyUsages.keyAgreement,
);
const svidExtKeyUsage = extKeyUsage([extKeyUsages.serverAuth, extKeyUsages.clientAuth]);
const svidBasicConstraints = basicConstraints(false);
