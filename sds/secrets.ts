import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import type { Bundle } from '../common/spiffe/bundle.ts';
import type { X509Svid } from '../common/spiffe/x509-svid.ts';
import { encodePemBytes } from '../common/x509/pem.ts';
import type { Flavour } from './config.ts';
import { encodeMessage, type Field } from './protobuf.ts';
import type { TokenTarget } from './token-names.ts';

export type ResourceKind = 'certificate' | 'bundle' | 'token';

/**
 * One secret in wire format, encoded once per node and shared by every stream that watches it.
 * Inspecting or serializing it never reveals its bytes.
 */
export class ServedResource {
  readonly name: string;
  readonly kind: ResourceKind;
  /**
   * Identifies the content with 32 hex digits that are the same on every node and after a restart.
   * It is never derived from a key or a token, so that of a token is random.
   */
  readonly version: string;
  /** When the leaf expires; Infinity for bundles and tokens. */
  readonly notAfterMs: number;
  /** The leaf's serial, decimal; empty for bundles and tokens. */
  readonly serialNumber: string;
  readonly #any: Uint8Array;

  constructor(info: ResourceInfo, any: Uint8Array) {
    this.name = info.name;
    this.kind = info.kind;
    this.version = info.version;
    this.notAfterMs = info.notAfterMs;
    this.serialNumber = info.serialNumber;
    this.#any = any;
  }

  /**
   * The encoded google.protobuf.Any. It is wiped once this resource is collected, so keep a
   * reference.
   */
  get any(): Uint8Array {
    return this.#any;
  }

  toJSON(): ResourceInfo {
    const { name, kind, version, notAfterMs, serialNumber } = this;
    return { name, kind, version, notAfterMs, serialNumber };
  }

  [inspect.custom](): string {
    return `ServedResource(${this.kind} ${this.name} ${this.version})`;
  }
}

interface ResourceInfo {
  readonly name: string;
  readonly kind: ResourceKind;
  readonly version: string;
  readonly notAfterMs: number;
  readonly serialNumber: string;
}

/**
 * Encodes each distinct secret once. When no stream or view holds a secret, it is collected and its
 * bytes are zeroed.
 */
export class SecretStore {
  readonly #interned = new Map<string, WeakRef<ServedResource>>();
  readonly #collected: FinalizationRegistry<CollectedSecret>;
  readonly #onEncode: (kind: ResourceKind) => void;
  readonly #bundlePems = new WeakMap<Bundle, Uint8Array>();

  constructor(onEncode: (kind: ResourceKind) => void) {
    this.#onEncode = onEncode;
    this.#collected = new FinalizationRegistry(({ key, any }) => {
      any.fill(0);
      if (this.#interned.get(key)?.deref() === undefined) this.#interned.delete(key);
    });
  }

  /** The number of distinct secrets held. */
  get size(): number {
    return this.#interned.size;
  }

  /** Returns a tls_certificate secret, or undefined if the SVID has no chain or no key. */
  certificate(name: string, svid: X509Svid): ServedResource | undefined {
    if (!svid.chainDer.some((der) => der.length > 0)) return undefined;
    if (svid.privateKeyDer.reveal().length === 0) return undefined;
    const version = hash(['certificate', '', name], svid.chainDer);
    const info: ResourceInfo = {
      name,
      kind: 'certificate',
      version,
      notAfterMs: svid.notAfterMs,
      serialNumber: svid.serialNumber,
    };
    return this.#intern(info, () => encodeCertificate(name, svid));
  }

  /**
   * Returns a validation_context secret, or undefined if a bundle is empty or a flat list of roots
   * would mix trust domains.
   */
  validationContext(
    name: string,
    bundles: readonly Bundle[],
    flavour: Flavour,
  ): ServedResource | undefined {
    if (flavour === 'rootca' && bundles.length > 1) return undefined;
    if (bundles.some((bundle) => authoritiesOf(bundle).length === 0)) return undefined;
    const version = hash(
      ['bundle', flavour, name],
      bundles.flatMap((bundle) => {
        const authorities = authoritiesOf(bundle);
        return [bundle.trustDomain, String(authorities.length), ...authorities];
      }),
    );
    const info: ResourceInfo = {
      name,
      kind: 'bundle',
      version,
      notAfterMs: Infinity,
      serialNumber: '',
    };
    const [first] = bundles;
    if (first === undefined) return undefined;
    return this.#intern(info, () =>
      encodeSecret(name, [
        validationContextField,
        flavour === 'spiffe'
          ? [[customValidatorField, this.#spiffeValidator(bundles)]]
          : [[trustedCaField, inlineBytes(this.#pemOf(first))]],
      ]),
    );
  }

  /** Returns a generic_secret: a token, the name of a file that Envoy reads and watches, or nothing. */
  token(name: string, { content }: TokenTarget): ServedResource {
    const [id, source]: [string, readonly Field[]] =
      content !== undefined && 'file' in content
        ? [content.file, [[filenameField, content.file]]]
        : [content?.id ?? '', inlineBytes(Buffer.from(content?.value.reveal() ?? ''))];
    const version = hash(['token', '', name], [id]);
    const info = { name, kind: 'token', version, notAfterMs: Infinity, serialNumber: '' } as const;
    return this.#intern(info, () => encodeSecret(name, [genericSecretField, [[1, source]]]));
  }

  #spiffeValidator(bundles: readonly Bundle[]): readonly Field[] {
    const trustDomains = bundles.map((bundle): Field => [
      1,
      [
        [1, bundle.trustDomain],
        [2, inlineBytes(this.#pemOf(bundle))],
      ],
    ]);
    return [
      [1, 'envoy.tls.cert_validator.spiffe'],
      [
        2,
        [
          [1, spiffeValidatorTypeUrl],
          [2, trustDomains],
        ],
      ],
    ];
  }

  #pemOf(bundle: Bundle): Uint8Array {
    const known = this.#bundlePems.get(bundle);
    if (known !== undefined) return known;
    const pem = certificatesPem(authoritiesOf(bundle));
    this.#bundlePems.set(bundle, pem);
    return pem;
  }

  #intern(info: ResourceInfo, encode: () => Uint8Array): ServedResource {
    const key = info.version;
    const known = this.#interned.get(key)?.deref();
    if (known !== undefined) return known;
    const any = encode();
    const resource = new ServedResource(info, any);
    this.#onEncode(info.kind);
    this.#interned.set(key, new WeakRef(resource));
    this.#collected.register(resource, { key, any });
    return resource;
  }
}

/** `type_url` of every SDS message. */
export const secretTypeUrl = 'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret';

interface CollectedSecret {
  readonly key: string;
  readonly any: Uint8Array;
}

const spiffeValidatorTypeUrl =
  'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.SPIFFECertValidatorConfig';
const versionTag = 'sigil-secret-1';
const versionBytes = 16;
// Field numbers in envoy.extensions.transport_sockets.tls.v3.Secret and
// CertificateValidationContext.
const tlsCertificateField = 2;
const validationContextField = 4;
const genericSecretField = 5;
const filenameField = 1;
const trustedCaField = 1;
const customValidatorField = 12;

function encodeCertificate(name: string, svid: X509Svid): Uint8Array {
  const keyPem = encodePemBytes('PRIVATE KEY', svid.privateKeyDer.reveal());
  const chainPem = certificatesPem(svid.chainDer);
  try {
    return encodeSecret(name, [
      tlsCertificateField,
      [
        [1, inlineBytes(chainPem)],
        [2, inlineBytes(keyPem)],
      ],
    ]);
  } finally {
    keyPem.fill(0);
  }
}

/**
 * Encodes a Secret inside an Any. `type` is its oneof, without which Envoy stops verifying peers.
 */
function encodeSecret(name: string, type: Field): Uint8Array {
  return encodeMessage([
    [1, secretTypeUrl],
    [2, [[1, name], type]],
  ]);
}

/** Returns the fields of an `envoy.config.core.v3.DataSource`. */
function inlineBytes(bytes: Uint8Array): readonly Field[] {
  return [[2, bytes]];
}

function authoritiesOf(bundle: Bundle): readonly Uint8Array[] {
  return bundle.x509Authorities.map(({ der }) => der).filter((der) => der.length > 0);
}

function certificatesPem(ders: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(
    ders.filter((der) => der.length > 0).map((der) => encodePemBytes('CERTIFICATE', der)),
  );
}

/** Returns the SHA-256 of the length-prefixed parts, truncated to 16 bytes. */
function hash(tags: readonly string[], parts: readonly (string | Uint8Array)[]): string {
  const sha = createHash('sha256');
  for (const part of [versionTag, ...tags, ...parts]) {
    const size = Buffer.alloc(4);
    size.writeUInt32BE(typeof part === 'string' ? Buffer.byteLength(part) : part.length);
    sha.update(size).update(part);
  }
  return sha.digest().subarray(0, versionBytes).toString('hex');
}
