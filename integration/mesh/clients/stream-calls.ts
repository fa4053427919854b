// Makes the calls of http-differential.test.ts that are more than a request and a response.
// usage: stream-calls.ts grpc|websocket|trailers HOST
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { Client, credentials, type ServiceError } from '@grpc/grpc-js';
import { noise } from '../../../testkit/random.ts';

const [kind = '', host = ''] = process.argv.slice(2);

const calls: Record<string, () => Promise<void>> = {
  /** Each message waits for the echo of the last, so a sidecar must not hold the stream back. */
  async grpc() {
    const asIs = (bytes: Buffer) => bytes;
    const client = new Client(`${host}:9001`, credentials.createInsecure());
    const stream = client.makeBidiStreamRequest('/echo/Stream', asIs, asIs);
    for (const bytes of [1, 70_000, 2_000_000]) {
      stream.write(noise(bytes));
      const [echo] = (await once(stream, 'data')) as [Buffer];
      console.log(echo.length, hash('md5', echo));
    }
    stream.end();
    const [{ code, details, metadata }] = (await once(stream, 'error')) as [ServiceError];
    console.log(code, details, metadata.get('reason-bin'));
    client.close();
  },
  async websocket() {
    const socket = new WebSocket(`ws://${host}:8080/`);
    await once(socket, 'open');
    for (const message of ['first', 'second']) {
      socket.send(message);
      const [{ data }] = (await once(socket, 'message')) as [{ data: string }];
      console.log(data);
    }
    socket.close(4_000, 'enough');
    // The client waits for the server's TCP close, which a sidecar must not hold back.
    const signal = AbortSignal.timeout(20_000);
    const [{ code, wasClean }] = (await once(socket, 'close', { signal })) as [
      Record<string, unknown>,
    ];
    console.log(code, wasClean);
  },
  async trailers() {
    const upload = request(`http://${host}:8080/?trailers&chunks=1`, { method: 'POST' });
    upload.write('body');
    upload.addTrailers({ 'X-Sum': '42' });
    const [response] = (await once(upload.end(), 'response')) as [IncomingMessage];
    await text(response);
    // A sidecar writes the names of trailers in lower case.
    console.log(response.rawTrailers.join().toLowerCase());
  },
};

await calls[kind]?.();
console.log('done');
