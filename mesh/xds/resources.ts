/** Encodes the xDS resources for sidecars. */
import { hash } from 'node:crypto';
import { encodeMessage } from '../../envoy/encode-message.ts';
import type { Extension } from '../../envoy/messages.ts';
import type { Listener } from '../../proto/gen/envoy-config.js';

export const typeUrls = {
  cluster: 'type.googleapis.com/envoy.config.cluster.v3.Cluster',
  filter: 'type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig',
  listener: 'type.googleapis.com/envoy.config.listener.v3.Listener',
};

export interface Resource {
  /** Equal versions mean equal resources. Envoy reports them when it reconnects. */
  readonly version: string;
  /** Runs only if Envoy lacks this version. */
  encode(): Uint8Array;
  /** Envoy drops the resource unless it is sent again within this time. */
  readonly ttlSeconds?: number;
}

export function versionOf(content: unknown): string {
  return hash('sha256', JSON.stringify(content), 'base64url').slice(0, 16);
}

export function filterResource(
  name: string,
  filter: Extension,
  version = versionOf(filter),
): Resource {
  return {
    version,
    encode: () => encodeMessage('envoy.config.core.v3.TypedExtensionConfig', { ...filter, name }),
  };
}

export function listenerResource(version: string, build: () => Listener): Resource {
  return { version, encode: () => encodeMessage('envoy.config.listener.v3.Listener', build()) };
}
