/**
 * Reads what a sidecar says about itself in its first xDS request. A pod's owner can send anything, so each field is
 * checked and bounded here. None grants anything: each only shapes the configuration of that same pod.
 */
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { decodeNode, versionText } from '../../sds/node-metadata.ts';
import type { Duration } from '../../proto/gen/envoy-config.js';
import { sidecar } from '../sidecar/sidecar.ts';
import type { TlsIdentity } from '../sidecar/tls.ts';

/** What a sidecar's bootstrap decides about its inbound side. */
export interface InboundTraits {
  readonly httpPorts: readonly number[];
  /** True if the sidecar also verifies callers of other trust domains. */
  readonly isFederated: boolean;
  /** True if an enforcing policy selected the pod at its admission. */
  readonly wasSelected: boolean;
  /** False for a standalone Envoy, which has no enforcement filter. */
  readonly isInjected: boolean;
}

/** Returns Envoy's version, such as `1.40.2`. Throws FAILED_PRECONDITION for one before 1.40. */
export function readEnvoyVersion(node: Uint8Array): string {
  const { version } = decodeNode(node);
  const text = versionText(version);
  if (version !== undefined && version.major * 1000 + version.minor >= 1040) return text;
  throw new SpiffeError(
    'FAILED_PRECONDITION',
    `Envoy ${text || 'of an unknown version'} gets no listeners: before 1.40 it would accept every peer of the trust domain`,
  );
}

/** Returns true for a sidecar that version 0.2 injected. */
export function isLegacySidecar(node: Uint8Array): boolean {
  const { cluster } = decodeNode(node);
  return cluster !== sidecar.kinds.current && cluster !== sidecar.kinds.selectedByPolicy;
}

/** Throws INVALID_ARGUMENT for a missing or malformed field. */
export function readInboundTraits(node: Uint8Array): InboundTraits {
  const httpPorts = readMetadata(node, 'httpPorts', /^[\d,]{0,64}$/);
  return {
    httpPorts: httpPorts.match(/\d+/g)?.map(Number) ?? [],
    isFederated: findMetadata(node, 'callers') !== undefined,
    wasSelected: decodeNode(node).cluster === sidecar.kinds.selectedByPolicy,
    isInjected: findMetadata(node, 'identity') !== undefined,
  };
}

/** Reads the names by which the sidecar asks SDS for its secrets. SDS checks them itself. Throws INVALID_ARGUMENT. */
export function readTlsIdentity(node: Uint8Array): TlsIdentity {
  return {
    identity: readMetadata(node, 'identity', /^\S{1,2048}$/),
    trustDomain: readMetadata(node, 'trustDomain', /^[-a-z\d._]{1,255}$/),
    fetchTimeout: readMetadata(node, 'fetchTimeout', /^\d{1,3}s$/) as Duration,
  };
}

/** Returns the names of the signals that the sidecar sends to its rules. One before 0.5 has none. */
export function readSignals(node: Uint8Array): readonly string[] {
  return findMetadata(node, 'signals')?.split(' ', 8) ?? [];
}

function findMetadata(node: Uint8Array, name: string) {
  return envoy.extract.Node.decode(node).metadata?.fields.find(({ key }) => key === name)?.value
    ?.string_value;
}

function readMetadata(node: Uint8Array, name: string, pattern: RegExp): string {
  const text = findMetadata(node, name);
  if (typeof text === 'string' && pattern.test(text)) return text;
  throw new SpiffeError('INVALID_ARGUMENT', `node.metadata.${name} must match ${String(pattern)}`);
}
