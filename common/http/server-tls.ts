import { constants } from 'node:crypto';
import {
  createSecureContext,
  type SecureContext,
  type Server as TlsServer,
  type TLSSocket,
} from 'node:tls';
import type { Logger } from '../log/logger.ts';
import { listenerOptions } from '../x509/listener-policy.ts';

export interface HttpTls {
  readonly certPem: string;
  readonly keyPem: string;
  /** If set, clients must present a certificate that chains to one of these CAs. */
  readonly clientCaPem?: string;
}

/** The settings of an HTTP server that concern TLS. */
export interface HttpTlsOptions {
  /** How long a TLS handshake may take. Default 10 s. */
  readonly handshakeTimeoutMs?: number;
  /** Returns the certificate for a name's TLS-ALPN-01 challenge (RFC 8737 §3). */
  readonly acmeChallenge?: (serverName: string) => HttpTls | undefined;
  /** Allows only TLS 1.3 with a post-quantum key exchange. */
  readonly requirePqKem?: boolean | undefined;
  /** Requires a client certificate, and replaces Node's verification of it. Throws to refuse the client. */
  readonly verifyClient?: ((socket: TLSSocket) => void) | undefined;
  readonly log: Logger;
}

/** Returns the options for Node's HTTPS server. */
export function secureOptions(tls: HttpTls | (() => HttpTls), options: HttpTlsOptions) {
  const { acmeChallenge, handshakeTimeoutMs = 10_000 } = options;
  const now = typeof tls === 'function' ? tls() : tls;
  return {
    ...tlsOptions(now, options),
    // Node's default is two minutes, during which a silent client holds a connection slot.
    handshakeTimeout: handshakeTimeoutMs,
    ...(acmeChallenge !== undefined && challengeOptions(acmeChallenge)),
  };
}

/** Renews the server's certificate and verifies its clients, if the options ask for that. */
export function watchTls(
  server: TlsServer,
  tls: HttpTls | (() => HttpTls),
  options: HttpTlsOptions,
): void {
  if (typeof tls === 'function') reloadTlsPerConnection(server, tls, options);
  const { verifyClient, log } = options;
  if (verifyClient === undefined) return;
  // Before the HTTP server's own listener, so that no request of a refused client is read.
  server.prependListener('secureConnection', (socket: TLSSocket) => {
    try {
      verifyClient(socket);
    } catch (error) {
      log.debug('Refused the client of an HTTP server', { error });
      socket.destroy();
    }
  });
}

/**
 * Returns the TLS options for TLS-ALPN-01. SNI and ALPN only select the certificate and are not
 * checked afterwards.
 */
function challengeOptions(certificateFor: NonNullable<HttpTlsOptions['acmeChallenge']>) {
  const challenged = new WeakSet<object>();
  return {
    ALPNCallback(this: object, { protocols }: { protocols: string[] }) {
      if (!protocols.includes(acmeProtocol)) {
        return protocols.includes('http/1.1') ? 'http/1.1' : undefined;
      }
      challenged.add(this);
      return acmeProtocol;
    },
    // OpenSSL calls this after ALPNCallback, at least in TLS 1.3.
    SNICallback(
      this: object,
      serverName: string,
      done: (error: Error | null, context?: SecureContext) => void,
    ) {
      const found = challenged.has(this) ? certificateFor(serverName) : undefined;
      done(null, found && createSecureContext({ cert: found.certPem, key: found.keyPem }));
    },
  };
}

/** Gives each new connection the current certificate, or the last valid one if `source` throws. */
function reloadTlsPerConnection(
  server: TlsServer,
  source: () => HttpTls,
  options: HttpTlsOptions,
): void {
  let served = source();
  server.prependListener('connection', () => {
    try {
      const now = source();
      if (now === served) return;
      server.setSecureContext(tlsOptions(now, options));
      served = now;
    } catch (error) {
      options.log.error('Failed to renew the certificate of an HTTP server', { error });
    }
  });
}

function tlsOptions({ certPem, keyPem, clientCaPem }: HttpTls, options: HttpTlsOptions) {
  const client = { ca: clientCaPem, requestCert: true, rejectUnauthorized: true };
  return {
    cert: certPem,
    key: keyPem,
    ...listenerOptions(options.requirePqKem),
    ...(clientCaPem === undefined ? {} : client),
    // A resumed session has no chain to verify.
    ...(options.verifyClient && {
      requestCert: true,
      rejectUnauthorized: false,
      secureOptions: constants.SSL_OP_NO_TICKET,
    }),
  };
}

const acmeProtocol = 'acme-tls/1';
