// Both ends of calls that stay open.
//
//   serve  answers HTTP on 8080, and echoes on 7000 and 7001.
//   call   reads one `Order` from each line, and answers with a line that has a boolean for each of its calls.
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

export interface HeldCall {
  readonly address: string;
  readonly port: number;
  readonly kind: 'tcp' | 'request' | 'stream' | 'websocket';
  /** `METHOD PATH`. */
  readonly request?: string;
}

export interface Order {
  readonly verb: keyof typeof verbs;
  readonly calls: readonly HeldCall[];
}

const ignore = () => undefined;
const upgrade = 'connection: upgrade\r\nupgrade: websocket\r\n';
const held = new Map<Socket, string>();
const socketsOf = (call: HeldCall) =>
  [...held].filter(([, key]) => key === JSON.stringify(call)).map(([socket]) => socket);

const verbs = {
  /** Resolves with true if the application answers. All but a plain request then stay open. */
  make: (call: HeldCall) =>
    new Promise<boolean>((resolve) => {
      const { address, port, kind, request } = call;
      const socket = connect(port, address).on('error', ignore);
      // Neither a sidecar nor a report may believe this address.
      const headers = `host: ${kind}\r\nx-forwarded-for: 10.99.0.1\r\n${kind === 'websocket' ? upgrade : 'content-length: 0\r\n'}`;
      socket.write(kind === 'tcp' ? 'hello, server\n' : `${request} HTTP/1.1\r\n${headers}\r\n`);
      socket.on('close', () => {
        held.delete(socket);
        resolve(false);
      });
      socket.once('data', (data) => {
        const isAnswered = /^(hello|HTTP\S+ (200|101))/.test(String(data));
        if (isAnswered && kind !== 'request') held.set(socket, JSON.stringify(call));
        else socket.destroy();
        resolve(isAnswered);
      });
    }),
  isOpen: (call: HeldCall) => socketsOf(call).length > 0,
  close: (call: HeldCall) => socketsOf(call).every((socket) => socket.destroy().destroyed),
};

if (process.argv[2] === 'serve') {
  for (const port of [7000, 7001])
    createServer((socket) => socket.on('error', ignore).pipe(socket)).listen(port);
  createHttpServer(({ headers }, response) => {
    response.write('a');
    if (headers.host !== 'stream') response.end();
  })
    .on('upgrade', (_, socket) => {
      socket.on('error', ignore).write(`HTTP/1.1 101 Switching Protocols\r\n${upgrade}\r\n`);
      socket.pipe(socket);
    })
    .listen(8080, () => console.log('listening'));
} else {
  for await (const line of createInterface(process.stdin)) {
    const { verb, calls } = JSON.parse(line) as Order;
    console.log(JSON.stringify(await Promise.all(calls.map(async (call) => verbs[verb](call)))));
  }
}
