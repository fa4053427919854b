import type { SecureContextOptions } from 'node:tls';
import type { TlsConfig } from '../config/tls-config.ts';
import { keyExchangeOptions } from './key-exchange.ts';

/** Sets `tls_config` for the whole process, so that no listener can be wired up without it. */
export function setListenerPolicy(config: TlsConfig | undefined): void {
  policy = config;
}

/** Returns what a TLS listener may negotiate. As in SPIRE, `require_pq_kem` overrides the version and the curves. */
export function listenerOptions(
  requirePqKem = false,
): Pick<SecureContextOptions, 'minVersion' | 'ecdhCurve' | 'ciphers'> {
  if (policy === undefined || requirePqKem) return keyExchangeOptions(requirePqKem);
  const { minVersion, ciphers, curves } = policy;
  return {
    minVersion,
    ...(ciphers.length > 0 && { ciphers: [...new Set([...tls13Suites, ...ciphers])].join(':') }),
    ...(curves.length > 0 && { ecdhCurve: curves.join(':') }),
  };
}

let policy: TlsConfig | undefined;

/** As in Go, these cannot be turned off. */
const tls13Suites = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
];
