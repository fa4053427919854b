import { isIP, type Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { CallCredentials, ChannelCredentials, type experimental } from '@grpc/grpc-js';
import type { Clock } from '../../clock/clock.ts';
import { SpiffeError } from '../../errors/spiffe-error.ts';
import { keyExchangeOptions } from '../../x509/key-exchange.ts';
import { presentedChain } from '../presented-chain.ts';
import { limitConnectTime } from './connect-timeout.ts';
import type { ConnectErrorSource } from './rpc-error.ts';
import type { TlsCredentials } from '../server/tls-listener.ts';

/** Verifies a server's chain, leaf first. Throws if it is not the expected server. */
export type VerifyServer = (chainDer: readonly Uint8Array[]) => void;

interface ServerVerification {
  readonly host: string;
  readonly port: number;
  /** Called for each handshake. Returns undefined to send no client certificate. */
  readonly credentials: () => TlsCredentials | undefined;
  readonly verifyServer: VerifyServer;
  readonly onVerified: () => void;
  readonly clock: Clock;
  readonly handshakeMs: number;
  readonly requirePqKem?: boolean | undefined;
}

/**
 * Secures a channel's connections with Sigil's verification instead of Node's. Every connection
 * goes through it, so no request reaches an unverified server.
 */
export class TlsChannelCredentials extends ChannelCredentials implements ConnectErrorSource {
  readonly #options: ServerVerification;
  #error: SpiffeError | undefined;
  #isErrorOfLastAttempt = false;

  constructor(options: ServerVerification) {
    super();
    this.#options = options;
  }

  /** Returns the original error. grpc-js reports only the text of a connection failure. */
  find(details: string): SpiffeError | undefined {
    // A balancer that was created during a reconnect backoff has no text.
    if (this.#isErrorOfLastAttempt && details.includes('Last error: null')) return this.#error;
    return this.#error !== undefined && details.includes(this.#error.message)
      ? this.#error
      : undefined;
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    const { port, clock } = this.#options;
    return {
      connect: (socket) => this.#secure(socket),
      // grpc-js calls this just before each TCP connect.
      waitForReady: () => {
        this.#isErrorOfLastAttempt = false;
        limitConnectTime(port, clock);
        return Promise.resolve();
      },
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => undefined,
    };
  }

  async #secure(socket: Socket): Promise<experimental.SecureConnectResult> {
    const secured = await handshake(socket, this.#options);
    try {
      if (secured.alpnProtocol !== 'h2') {
        throw new SpiffeError('UNAVAILABLE', 'the server does not speak HTTP/2');
      }
      this.#options.verifyServer(presentedChain(secured));
    } catch (error) {
      secured.destroy();
      this.#error = error instanceof SpiffeError ? error : unexpected(error);
      this.#isErrorOfLastAttempt = true;
      throw this.#error;
    }
    this.#options.onVerified();
    return { socket: secured, secure: true };
  }
}

function handshake(socket: Socket, options: ServerVerification): Promise<TLSSocket> {
  const { host, clock, handshakeMs } = options;
  const own = options.credentials();
  const secured = connect({
    socket,
    ALPNProtocols: ['h2'],
    ...keyExchangeOptions(options.requirePqKem),
    // `verifyServer` checks the server before any request is sent. SPIFFE does not use host names.
    rejectUnauthorized: false,
    // Without a list, Node parses and keeps all public roots, which takes 1 MiB.
    ca: [],
    ...(isIP(host) === 0 && { servername: host }),
    ...(own !== undefined && { cert: own.chainPem, key: own.keyPem }),
  });
  return new Promise((resolve, reject) => {
    const cancel = clock.after(handshakeMs, () => {
      secured.destroy(new Error('no TLS handshake in time'));
    });
    const fail = (error: Error) => {
      cancel();
      reject(error);
    };
    secured.once('close', () => fail(new Error('connection closed during the TLS handshake')));
    // Keep the listener attached, so that a later error is not unhandled.
    secured.on('error', fail);
    secured.once('secureConnect', () => {
      cancel();
      resolve(secured);
    });
  });
}

function unexpected(cause: unknown): SpiffeError {
  return new SpiffeError('INTERNAL', "the server's certificate could not be verified", { cause });
}
