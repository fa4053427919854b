import { hasCode, messageOf } from '../../common/errors/spiffe-error.ts';
import { KubeApiError, type KubeClient } from '../../common/kube/kube-client.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { parseBundleDocument } from '../../common/x509/bundle-document.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { certificatesFromPem } from '../../common/x509/pem.ts';
import { configMapPath } from './config-map.ts';

/** A key of a ConfigMap to which the server publishes its bundle. */
export interface PublishedCopy {
  readonly api: Pick<KubeClient, 'get'>;
  readonly namespace: string;
  readonly name: string;
  readonly key: string;
}

/** Returns when the last of these certificates expires, or 0. */
export function lastExpiryMs(roots: readonly { readonly der: Uint8Array }[]): number {
  return Math.max(0, ...roots.map(({ der }) => parseCertificate(der).notAfterMs));
}

/**
 * Returns why a server without a root must not create one: a valid root is published, or the first cluster does not answer.
 * `onUnreadable` gets the errors of the copies that it goes on without.
 */
export async function findReasonToWait(
  copies: readonly PublishedCopy[],
  at: { readonly trustDomain: TrustDomain; readonly nowMs: number; readonly signal: AbortSignal },
  onUnreadable: (error: unknown) => void,
): Promise<string | undefined> {
  const errors: unknown[] = [];
  for (const copy of copies) {
    try {
      const untilMs = lastExpiryMs(await readRoots(copy, at.trustDomain, at.signal));
      if (untilMs > at.nowMs)
        return `the server has no valid root, but the ConfigMap ${copy.namespace}/${copy.name} holds one that agents trust until ${new Date(untilMs).toISOString()}`;
    } catch (error) {
      at.signal.throwIfAborted();
      const status = error instanceof KubeApiError ? error.status : undefined;
      if (copy === copies[0] && (status === 401 || hasCode(error, 'UNAVAILABLE')))
        return `the server has no valid root, and cannot see whether one is published: ${messageOf(error)}`;
      if (status !== 404) errors.push(error);
    }
  }
  errors.forEach(onUnreadable);
  return undefined;
}

async function readRoots(copy: PublishedCopy, trustDomain: TrustDomain, signal: AbortSignal) {
  const map = await copy.api.get(configMapPath(copy.namespace, copy.name), signal);
  const text = (map as { data?: Record<string, string> }).data?.[copy.key]?.trim() ?? '';
  if (text === '') return [];
  if (text.startsWith('{')) return parseBundleDocument(trustDomain, text).x509Authorities;
  return certificatesFromPem(text).map((der) => ({ der }));
}
