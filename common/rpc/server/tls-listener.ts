import { constants } from 'node:crypto';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { createSecureContext, DEFAULT_CIPHERS, TLSSocket, type SecureContext } from 'node:tls';
import type { Clock } from '../../clock/clock.ts';
import { SpiffeError } from '../../errors/spiffe-error.ts';
import { ConnectionRefused, type Connection, type Connections, type Serve } from './connections.ts';
import type { PeerIdentity, RemotePeer } from '../contract.ts';
import { presentedChain } from '../presented-chain.ts';
import { hostAndPort } from '../../text/host-port.ts';
import { listenerOptions } from '../../x509/listener-policy.ts';
import { bindSocketFile, type SocketFile } from './unix-listener.ts';

/**
 * A certificate chain, leaf first, and its PKCS#8 key. Providers must return the same object until
 * it rotates.
 */
export interface TlsCredentials {
  readonly chainPem: string;
  readonly keyPem: string;
}

/** Verifies a client's chain, leaf first, by the SPIFFE rules. Throws if it is invalid. */
export type VerifyClient = (chainDer: readonly Uint8Array[]) => PeerIdentity;

export interface TlsIdentities {
  /** Called for each handshake. */
  readonly credentials: () => TlsCredentials;
  readonly verifyClient: VerifyClient;
  /** Allows only TLS 1.3 with a post-quantum key exchange. */
  readonly requirePqKem?: boolean | undefined;
}

export interface TlsListenOptions extends TlsIdentities {
  readonly host: string;
  /** 0 selects any free port. */
  readonly port: number;
  /**
   * Clients are asked to reconnect after about this time, so that they spread over new servers.
   * Default 3 minutes, as in SPIRE.
   */
  readonly maxConnectionAgeMs?: number;
}

/** Time limits for peers that have not authenticated. */
interface TlsTimeouts {
  readonly clock: Clock;
  readonly handshakeMs: number;
  readonly unauthenticatedMs: number;
}

/** Decides whether an address may start a handshake. */
interface HandshakeGate {
  take(address: string): boolean;
}

const backlog = 4096;

/**
 * Listens for TLS 1.2 and newer. A client certificate is optional, but must verify if sent.
 * Sessions are never resumed, so every connection is verified against the current bundles.
 */
export async function listenOnTls(
  options: TlsListenOptions,
  connections: Connections,
  time: TlsTimeouts,
  gate: HandshakeGate,
  serve: Serve,
): Promise<Server> {
  const accept = acceptTls(options, connections, time, serve);
  const server = createServer({ noDelay: true }, (raw) => {
    // A socket that has already closed has no address and starts no handshake.
    if (raw.remoteAddress === undefined || gate.take(raw.remoteAddress)) accept(raw);
    else connections.refuseHandshake(raw);
  });
  await listening(server, options);
  return server;
}

/** Like `listenOnTls`, on a Unix socket. */
export function listenOnUnixTls(
  options: TlsIdentities & SocketFile,
  connections: Connections,
  time: TlsTimeouts,
  serve: Serve,
): Promise<Server> {
  return bindSocketFile(createServer(acceptTls(options, connections, time, serve)), options);
}

/** A connection whose handshake is in progress. */
interface Pending extends Connection {
  readonly address: string;
  readonly connectedAtMs: number;
}

/**
 * Returns the function that runs the TLS handshake on a socket of a plain server, so that each
 * socket is tracked from the start.
 */
function acceptTls(
  { credentials, verifyClient, requirePqKem }: TlsIdentities,
  connections: Connections,
  { clock, handshakeMs, unauthenticatedMs }: TlsTimeouts,
  serve: Serve,
): (raw: Socket) => void {
  const currentContext = secureContexts(credentials, requirePqKem);
  const serveClient = (socket: TLSSocket, pending: Pending) => {
    const peer = admit(socket, pending, verifyClient, connections);
    // After a bad record, Node keeps the socket open and buffers all further input. Only this
    // undocumented event reports it to a socket that has no `tls.Server`.
    socket.on('_tlsError', () => connections.cut(peer, 'TLS failed after the handshake'));
    if (peer.identity === undefined) {
      const cut = () =>
        connections.cut(peer, 'connected for too long without a client certificate');
      socket.once('close', clock.after(unauthenticatedMs, cut));
    }
    serve(socket, peer);
  };
  const start = (raw: Socket) => {
    // Read the address now, because a closed socket no longer has it.
    const address = raw.remoteAddress ?? '';
    const pending = { ...connections.add(raw), address, connectedAtMs: clock.now() };
    const cancelTimer = clock.after(handshakeMs, () =>
      connections.refuse(raw, 'tls', new ConnectionRefused('no TLS handshake in time')),
    );
    raw.once('close', cancelTimer);
    handshake(raw, currentContext(), {
      done(socket) {
        cancelTimer();
        orRefuse(socket, () => serveClient(socket, pending));
      },
      failed: (cause) =>
        connections.refuse(raw, 'tls', new ConnectionRefused('TLS handshake failed', { cause })),
    });
  };
  const orRefuse = (socket: Socket, work: () => void) => {
    try {
      work();
    } catch (error) {
      connections.refuse(socket, 'tls', error);
    }
  };
  return (raw) => orRefuse(raw, () => start(raw));
}

/** Runs the server's side of a handshake. If the client just leaves, neither callback is called. */
function handshake(
  raw: Socket,
  secureContext: SecureContext,
  outcome: { done(socket: TLSSocket): void; failed(cause: Error): void },
): void {
  // Node sizes a TLS socket's read buffer by the bytes that have already arrived. Without any, it
  // takes 64 KiB for the life of the connection.
  raw.once('readable', () => {
    if (raw.readableLength === 0) {
      raw.destroy();
      return;
    }
    const socket = new TLSSocket(raw, {
      isServer: true,
      secureContext,
      requestCert: true,
      // Node would verify against one merged list of authorities; Sigil verifies per trust domain.
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
    });
    let isSecure = false;
    socket.on('error', (cause: Error) => {
      if (!isSecure && !raw.destroyed) outcome.failed(cause);
    });
    socket.once('secure', () => {
      isSecure = true;
      outcome.done(socket);
    });
  });
}

/** Verifies and counts a client. Throws if it is not acceptable. */
function admit(
  socket: TLSSocket,
  { address, closed, connectedAtMs, id: connectionId }: Pending,
  verify: VerifyClient,
  connections: Connections,
): RemotePeer {
  if (socket.alpnProtocol !== 'h2') throw new ConnectionRefused('client does not speak HTTP/2');
  if (socket.isSessionReused()) throw new ConnectionRefused('client resumed a TLS session');
  const peer = { kind: 'remote', connectionId, address, connectedAtMs, closed } as const;
  const chain = presentedChain(socket);
  if (chain.length === 0) return peer;
  const identity = verify(chain);
  connections.countSpiffeId(connectionId, identity.spiffeId);
  return { ...peer, identity };
}

/** Returns a getter for the TLS context, which is created again when the credentials change. */
function secureContexts(
  credentials: () => TlsCredentials,
  requirePqKem?: boolean,
): () => SecureContext {
  let cached: { readonly of: TlsCredentials; readonly context: SecureContext } | undefined;
  return () => {
    const of = credentials();
    if (cached?.of === of) return cached.context;
    const context = createSecureContext({
      cert: of.chainPem,
      key: of.keyPem,
      ciphers: cipherList(),
      ...listenerOptions(requirePqKem),
      honorCipherOrder: true,
      secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
    });
    cached = { of, context };
    return context;
  };
}

/**
 * Returns Node's cipher list with AES-128 before AES-256, as Go's servers prefer. SHA-256 instead
 * of SHA-384 makes a handshake about 3 % cheaper. Suites disabled in Node stay disabled.
 */
function cipherList(): string {
  const names = DEFAULT_CIPHERS.split(':');
  const fast = 'TLS_AES_128_GCM_SHA256';
  return [...names.filter((name) => name === fast), ...names.filter((name) => name !== fast)].join(
    ':',
  );
}

function listening(server: Server, { host, port }: TlsListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (cause) => {
      reject(
        new SpiffeError('UNAVAILABLE', `unable to listen on ${hostAndPort(host, port)}`, { cause }),
      );
    });
    server.listen({ host, port, backlog }, resolve);
  });
}

/** Returns the address that a TCP server is bound to. */
export function boundAddress(server: Server): { readonly host: string; readonly port: number } {
  const { address, port } = server.address() as AddressInfo;
  return { host: address, port };
}
