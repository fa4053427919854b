import { verifyServer, type dialServer } from '../agent/client/dial.ts';
import { hasCode } from '../common/errors/spiffe-error.ts';
import type { CallOptions, Method } from '../common/rpc/contract.ts';
import { RpcError } from '../common/rpc/client/rpc-error.ts';
import type { RpcChannel } from '../common/rpc/client/rpc-channel.ts';
import type { TlsCredentials, VerifyClient } from '../common/rpc/server/tls-listener.ts';
import { certificatesFromPem } from '../common/x509/pem.ts';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { callOnce, failure, openCall, type Endpoint, type Link } from './calls.ts';
import type { Scheduler } from './scheduler.ts';

/** The port of a running server. */
export interface Port extends Endpoint {
  readonly name: string;
  readonly credentials: () => TlsCredentials;
  readonly verifyClient: VerifyClient;
  /** The answer of `/serving`, which the load balancer follows. */
  readonly isServing: () => boolean;
  readonly connections: Set<Connection>;
}

/** One machine's attachment to the network. */
export class NetworkInterface {
  /** Whether new connections succeed. */
  isUp = true;
  delayMs = 5;
  readonly connections = new Set<Connection>();
  /**
   * Hooks by unary method path. A hook modifies the response, or returns a promise that delays it.
   */
  readonly responseHooks = new Map<string, (answer: object) => unknown>();

  hang(): void {
    for (const connection of this.connections) connection.isHanging = true;
  }

  reset(): void {
    for (const connection of this.connections) connection.close();
  }
}

type DialOptions = Parameters<typeof dialServer>[0];

/** A TLS connection. When it hangs, it looks open to both ends but delivers nothing. */
class Connection implements Link {
  readonly port: Port;
  readonly peer: Link['peer'];
  readonly broken: AbortSignal;
  isHanging = false;
  readonly #scheduler: Scheduler;
  readonly #nic: NetworkInterface;
  readonly #closed = new AbortController();

  constructor(
    port: Port,
    identity: Extract<Link['peer'], { kind: 'remote' }>['identity'],
    scheduler: Scheduler,
    nic: NetworkInterface,
    id: string,
  ) {
    this.port = port;
    this.broken = this.#closed.signal;
    this.#scheduler = scheduler;
    this.#nic = nic;
    const known = identity === undefined ? {} : { identity };
    this.peer = {
      kind: 'remote',
      connectionId: id,
      address: '10.0.0.1',
      closed: this.#closed.signal,
      ...known,
    };
    port.connections.add(this);
    nic.connections.add(this);
  }

  async transit(): Promise<void> {
    await this.#scheduler.wait(this.#nic.delayMs);
    if (this.isHanging) await new Promise(() => undefined);
  }

  close(reason = 'read ECONNRESET'): void {
    this.port.connections.delete(this);
    this.#nic.connections.delete(this);
    this.#closed.abort(failure('UNAVAILABLE', reason));
  }
}

/** Connects agents with servers. */
export class Network {
  readonly ports = new Set<Port>();
  readonly #scheduler: Scheduler;
  readonly #random: (below: number) => number;
  #connections = 0;

  constructor(scheduler: Scheduler, random: (below: number) => number) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  /** Returns a machine's dial function, which replaces TLS over TCP. */
  dialerOf(nic: NetworkInterface, isAlive: () => boolean): typeof dialServer {
    return (options) =>
      new SimulatedChannel(() => this.#connect(options, nic, isAlive), options, nic);
  }

  async #connect(
    options: DialOptions,
    nic: NetworkInterface,
    isAlive: () => boolean,
  ): Promise<Connection> {
    await this.#scheduler.wait(nic.delayMs);
    const ports = [...this.ports].filter((one) => one.isServing());
    const port = ports[this.#random(Math.max(ports.length, 1))];
    if (!isAlive() || !nic.isUp || port === undefined)
      throw failure('UNAVAILABLE', 'connect ECONNREFUSED');
    const { bundle, clock, identity, onConnected, trustDomain } = options;
    try {
      verifyServer(chainOf(port.credentials()), bundle(), trustDomain, clock.now());
    } catch (cause) {
      // As in the real transport, a local verification error keeps its code.
      const error =
        cause instanceof SpiffeError ? cause : new SpiffeError('INTERNAL', String(cause));
      throw new RpcError(error.code, error.message, { grpcCode: 'UNAVAILABLE', cause: error });
    }
    let known;
    try {
      known = identity && port.verifyClient(identity.chainDer);
    } catch {
      throw failure('UNAVAILABLE', 'write EPIPE: the server refused the certificate');
    }
    const connection = new Connection(port, known, this.#scheduler, nic, `c${this.#connections++}`);
    onConnected?.();
    return connection;
  }
}

const chains = new WeakMap<TlsCredentials, readonly Uint8Array[]>();

function chainOf(credentials: TlsCredentials): readonly Uint8Array[] {
  const known = chains.get(credentials) ?? certificatesFromPem(credentials.chainPem);
  chains.set(credentials, known);
  return known;
}

/**
 * Simulates `common/rpc/client/rpc-channel.ts` over TCP: connects on the first call and reconnects
 * by itself.
 */
class SimulatedChannel implements RpcChannel {
  readonly #dial: () => Promise<Connection>;
  readonly #options: DialOptions;
  readonly #nic: NetworkInterface;
  #connection: Promise<Connection> | undefined;

  constructor(dial: () => Promise<Connection>, options: DialOptions, nic: NetworkInterface) {
    this.#nic = nic;
    this.#dial = dial;
    this.#options = options;
  }

  unary: RpcChannel['unary'] = async (method, request, options = {}) => {
    const connection = this.#connected();
    try {
      const answer = await callOnce(
        (one, own) => this.#open(connection, one, own),
        method,
        request,
        options,
      );
      await this.#nic.responseHooks.get(method.path)?.(answer as object);
      return answer;
    } catch (error) {
      if (hasCode(error, 'DEADLINE_EXCEEDED') && connection === this.#connection) this.reconnect();
      throw error;
    }
  };

  open: RpcChannel['open'] = (method, options = {}) => {
    const connection = this.#connected();
    const stream = this.#open(connection, method, options);
    const messages = watched(stream.messages, (error) => {
      if (hasCode(error, 'DEADLINE_EXCEEDED') && connection === this.#connection) this.reconnect();
    });
    return { ...stream, messages };
  };

  reconnect(): void {
    this.#connection = undefined;
  }

  close(): void {
    void this.#connection?.then(
      (connection) => connection.close('closed'),
      () => undefined,
    );
    this.#connection = undefined;
  }

  #open<Request, Response>(
    connection: Promise<Connection>,
    method: Method<Request, Response>,
    options: CallOptions,
  ) {
    return openCall(
      (link) => {
        if (link instanceof Connection) return link.port;
        throw new TypeError('not a connection of this network');
      },
      connection,
      method,
      options,
      this.#options.clock,
    );
  }

  #connected(): Promise<Connection> {
    if (this.#connection !== undefined) return this.#connection;
    const dialled = this.#dial();
    this.#connection = dialled;
    const forget = () => {
      if (this.#connection === dialled) this.#connection = undefined;
    };
    dialled.then(
      ({ broken }) => (broken.aborted ? forget() : broken.addEventListener('abort', forget)),
      forget,
    );
    return dialled;
  }
}

async function* watched<T>(
  messages: AsyncIterable<T>,
  onError: (error: unknown) => void,
): AsyncGenerator<T> {
  try {
    yield* messages;
  } catch (error) {
    onError(error);
    throw error;
  }
}
