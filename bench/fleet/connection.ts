import { once } from 'node:events';
import { connect, type ClientHttp2Session } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls, type SecureContext } from 'node:tls';
import type { Init, Method } from '../../common/rpc/contract.ts';

/** A gRPC connection to a server on loopback. It leaves messages undecoded, so that one process can hold a thousand. */
export class Connection {
  /** Resolves when the server closes the connection, or asks for a new one. */
  readonly ended: Promise<unknown>;
  readonly #session: ClientHttp2Session;

  /** The server limits handshakes and calls by address, so each node has its own. */
  constructor(port: number, node: number, secureContext: SecureContext) {
    const localAddress = `127.1.${Math.floor(node / 250)}.${1 + (node % 250)}`;
    const socket = connectTcp({ host: '127.0.0.1', port, localAddress, noDelay: true });
    const options = { socket, secureContext, rejectUnauthorized: false, ALPNProtocols: ['h2'] };
    const createConnection = () => connectTls(options);
    this.#session = connect(`https://127.0.0.1:${port}`, { createConnection });
    this.ended = new Promise((resolve) =>
      this.#session.on('error', resolve).on('close', resolve).on('goaway', resolve),
    );
  }

  /** Returns false if the connection fails. */
  opens(): Promise<boolean> {
    const opened = once(this.#session, 'remoteSettings').then(Boolean, () => false);
    return Promise.race([opened, this.ended.then(() => false)]);
  }

  close(): void {
    this.#session.close();
  }

  /** Resolves with the status message when the stream closes for any reason. */
  async stream<Request>(
    method: Pick<Method<Request, unknown>, 'path' | 'request'>,
    request: Init<Request>,
    onMessage: (bytes: Buffer) => void,
    signal?: AbortSignal,
  ): Promise<string> {
    if (this.#session.closed || this.#session.destroyed) return 'the connection is closed';
    const headers = { ':method': 'POST', ':path': method.path, 'content-type': 'application/grpc' };
    const stream = this.#session.request({ ...headers, te: 'trailers' }, signal && { signal });
    const frame = Buffer.concat([Buffer.alloc(5), method.request.encode(request).finish()]);
    frame.writeUInt32BE(frame.length - 5, 1);
    stream.end(frame);
    let status = '';
    let length: number | undefined;
    stream.on('response', (head) => (status = String(head['grpc-message'] ?? '')));
    stream.on('error', (error) => (status = String(error)));
    stream.on('readable', () => {
      for (;;) {
        const bytes = length === 0 ? Buffer.alloc(0) : (stream.read(length ?? 5) as Buffer | null);
        if (bytes?.length !== (length ?? 5)) return;
        if (length !== undefined) onMessage(bytes);
        length = length === undefined ? bytes.readUInt32BE(1) : undefined;
      }
    });
    await new Promise((resolve) => stream.on('close', resolve));
    return status;
  }

  /** Returns the first response. */
  async call<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
  ): Promise<Response> {
    const messages: Buffer[] = [];
    const status = await this.stream(method, request, (bytes) => messages.push(bytes));
    if (messages[0] === undefined) throw new Error(`${method.path}: ${status}`);
    return method.response.decode(messages[0]);
  }
}
