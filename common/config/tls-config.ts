import { z } from 'zod';

/** SPIRE's `tls_config`, with OpenSSL's names. An empty list selects the default. */
export interface TlsConfig {
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3';
  readonly ciphers: readonly string[];
  readonly curves: readonly string[];
}

/** Creates the schema of the block `tls_config`. */
export function tlsConfigSchema() {
  const names = z.array(z.string()).default([]);
  return z.strictObject({
    min_tls_version: z.string().default('VersionTLS12'),
    cipher_suites: names,
    curve_preferences: names,
  });
}

/** Translates Go's names, and calls `fail` for each one that is unknown or insecure. */
export function resolveTlsConfig(
  block: z.output<ReturnType<typeof tlsConfigSchema>> | undefined,
  fail: (key: string, message: string) => void,
): { readonly tls?: TlsConfig } {
  if (block === undefined) return {};
  const translate = <T>(key: keyof typeof block, table: Readonly<Record<string, T>>): T[] =>
    [block[key]]
      .flat()
      .filter(Boolean)
      .flatMap((name) => {
        const row = Object.entries(table).find(
          ([known]) => known.toLowerCase() === name.toLowerCase(),
        );
        if (row !== undefined) return [row[1]];
        fail(
          `tls_config.${key}`,
          `${JSON.stringify(name)} must be one of ${Object.keys(table).join(', ')}`,
        );
        return [];
      });
  return {
    tls: {
      minVersion: translate('min_tls_version', versions)[0] ?? 'TLSv1.2',
      ciphers: translate('cipher_suites', ciphers),
      curves: [...new Set(translate('curve_preferences', curves))],
    },
  };
}

const versions = { VersionTLS12: 'TLSv1.2', VersionTLS13: 'TLSv1.3' } as const;

/** The suites that Go considers secure. */
const ciphers = {
  TLS_AES_128_GCM_SHA256: 'TLS_AES_128_GCM_SHA256',
  TLS_AES_256_GCM_SHA384: 'TLS_AES_256_GCM_SHA384',
  TLS_CHACHA20_POLY1305_SHA256: 'TLS_CHACHA20_POLY1305_SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
};

const curves = {
  X25519: 'X25519',
  X25519MLKEM768: 'X25519MLKEM768',
  SecP256r1MLKEM768: 'SecP256r1MLKEM768',
  SecP384r1MLKEM1024: 'SecP384r1MLKEM1024',
  'P-256': 'P-256',
  P256: 'P-256',
  CurveP256: 'P-256',
  secp256r1: 'P-256',
  'P-384': 'P-384',
  P384: 'P-384',
  CurveP384: 'P-384',
  secp384r1: 'P-384',
  'P-521': 'P-521',
  P521: 'P-521',
  CurveP521: 'P-521',
  secp521r1: 'P-521',
};
