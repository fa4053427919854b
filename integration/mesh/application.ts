// An application that is unaware of the mesh. It serves HTTP on 8080 and 9090, an echo on 7000, a
// greeting on 3306, the client's address on 7100, and gRPC health on 9000. For /call it requests
// the Service `orders` on a persistent and on a new connection; for /call/new only on a new one.
// /bulk answers with 16 MiB, /down with status 500, and /moved/PATH with a redirect to /PATH.
import { once } from 'node:events';
import { Agent, createServer as createHttpServer, get } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer } from 'node:net';

const ignore = () => undefined;
const [kept, fresh] = [new Agent({ keepAlive: true, scheduling: 'fifo' }), new Agent()];
/** Use the address, not the name: on a starved machine DNS would fail first. */
const orders = `http://${process.env['ORDERS_SERVICE_HOST'] ?? 'orders'}:8080`;
const bulk = Buffer.alloc(16 * 2 ** 20);
let isTerminating = false;

async function callOrders(agent: Agent): Promise<void> {
  const request = get(orders, { agent }, (answer) => answer.resume());
  let port: number | undefined;
  request.on('socket', (socket) => {
    if (socket.connecting) socket.once('connect', () => (port = socket.localPort));
  });
  await once(request, 'response').catch((error: unknown) => {
    const connection = request.reusedSocket
      ? 'a kept connection'
      : `a new connection from port ${String(port)}`;
    throw new Error(`${String(error)}, on ${connection}`);
  });
}

createServer((socket) => socket.on('error', ignore).pipe(socket)).listen(7000);
createServer((socket) => socket.on('error', ignore).write('greeting\n')).listen(3306);
createServer((socket) =>
  socket.on('error', ignore).end(`${socket.remoteAddress?.replace('::ffff:', '') ?? ''}\n`),
).listen(7100);
createHttp2Server({ maxSessionMemory: 1_000 }, ({ url }, response) => {
  response.setHeader('content-type', 'application/grpc');
  response.addTrailers({ 'grpc-status': '0' });
  response.end(url === '/bulk' ? bulk : Buffer.of(0, 0, 0, 0, 2, 8, 1));
}).listen(9000);
for (const port of [9090, 8080]) {
  createHttpServer({ keepAliveTimeout: 0 }, ({ url = '' }, response) => {
    if (isTerminating) response.setHeader('connection', 'close');
    if (url.startsWith('/moved'))
      response.writeHead(302, { location: url.slice('/moved'.length) || '/login' });
    if (url === '/down') response.writeHead(500);
    const agents = { '/call': [kept, fresh], '/call/new': [fresh] }[url] ?? [];
    Promise.all(agents.map(callOrders)).then(
      () => response.end(url === '/bulk' ? bulk : `answer to ${url}\n`),
      (error: unknown) => response.writeHead(502).end(String(error)),
    );
  }).listen(port);
}
console.log('listening');

// Keep serving until kube-proxy has removed this pod, as any server must to lose no request in a
// rolling update.
process.on('SIGTERM', () => {
  isTerminating = true;
  setTimeout(() => process.exit(), 10_000);
});
