// Both ends of steady HTTP traffic, with Node's HTTP and grpc-js.
//
//   serve NAME             answers NAME on 8080 (HTTP/1.1) and 9000 (gRPC). SIGTERM ends it at once.
//   call HOST GRPC_METHOD  calls both ports without a pause, and prints the answers so far, five times a second.
import { Agent, createServer, request } from 'node:http';
import { createRequire } from 'node:module';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Grpc from '@grpc/grpc-js';

const grpc = createRequire(`${process.cwd()}/`)('@grpc/grpc-js') as typeof Grpc;
const [role, name = '', grpcMethod = '/shop.Orders/Get'] = process.argv.slice(
  process.argv.findIndex((word) => word === 'serve' || word === 'call'),
);
const bytes = (same: Buffer) => same;

if (role === 'serve') {
  let crashes = 0;
  createServer({ keepAliveTimeout: 0 }, ({ url, headers, socket }, response) => {
    if (url === '/crash') return void (crashes++, socket.destroy());
    if (url === '/close') response.setHeader('connection', 'close');
    const answers: Record<string, string | number | undefined> = {
      '/crashes': crashes,
      '/peer': `${socket.remoteAddress} ${String(headers['sigilcaller'])}`,
      '/port': socket.remotePort,
    };
    response.end(String(answers[url ?? ''] ?? name));
  }).listen(8080);
  const server = new grpc.Server();
  const answer: Grpc.handleUnaryCall<Buffer, Buffer> = (_, done) => done(null, Buffer.from(name));
  server.register(grpcMethod, answer, bytes, bytes, 'unary');
  server.bindAsync('[::]:9000', grpc.ServerCredentials.createInsecure(), () => console.log('up'));
} else {
  const post = (agent: Agent | false) => () =>
    new Promise<string>((resolve, reject) => {
      request({ host: name, port: 8080, method: 'POST', agent }, (response) => {
        if (response.statusCode === 200) resolve(text(response));
        else reject(new Error(`status ${response.resume().statusCode}`));
      })
        .on('error', reject)
        .end('order');
    });
  const channel = new grpc.Client(`${name}:9000`, grpc.credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  });
  const calls = {
    new: post(false),
    kept: post(new Agent({ keepAlive: true })),
    grpc: () =>
      new Promise<string>((resolve, reject) => {
        channel.makeUnaryRequest(grpcMethod, bytes, bytes, Buffer.of(), (error, answer) =>
          // The first bytes tell the servers apart.
          error ? reject(error) : resolve(String(answer?.subarray(0, 12))),
        );
      }),
  };
  const counts: Record<string, Record<string, number>> = {};
  setInterval(() => console.log(JSON.stringify(counts)), 200);
  await Promise.all(
    Object.entries(calls).map(async ([kind, call]) => {
      const own: Record<string, number> = (counts[kind] = {});
      for (;;) {
        const answer = await call().catch((error: unknown) => `failed: ${String(error)}`);
        own[answer] = (own[answer] ?? 0) + 1;
        await sleep(10);
      }
    }),
  );
}
