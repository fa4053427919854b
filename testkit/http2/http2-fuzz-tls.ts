import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type TLSSocket } from 'node:tls';
import { systemClock } from '../../common/clock/clock.ts';
import type { Interceptor } from '../../common/rpc/contract.ts';
import { createRpcServer } from '../../common/rpc/server/rpc-server.ts';
import type { TlsCredentials } from '../../common/rpc/server/tls-listener.ts';
import { verifyX509Svid } from '../../common/x509/svid.ts';
import {
  checkAnswer,
  fuzzMethods,
  fuzzSequence,
  throwingLogger,
  type FuzzReport,
} from './http2-fuzz.ts';
import { ping } from './http2-frames.ts';
import { until } from '../fake-clock.ts';
import { seededRandom } from '../random.ts';
import { credentialsOf } from '../suites/transport-tls-parts.ts';
import { createTestCa } from '../pki/test-ca.ts';

type Random = (bound: number) => number;

/**
 * Connections run concurrently, so that the kernel and OpenSSL work while other responses are
 * checked.
 */
const concurrency = 16;

/**
 * Sends the sequences of `fuzzHttp2` to a real TCP port, each over a new TLS connection, half of
 * them with a client certificate. A seed always produces the same input. Throws on a response that
 * violates the protocol, an internal error, a hanging connection, or a handler that outlives its
 * connection.
 */
export async function fuzzTlsPort(sequences: number, seed: number): Promise<FuzzReport> {
  const port = await openPort();
  const random = seededRandom(seed);
  const report = { sequences: 0, faulted: 0, calls: 0, answeredOk: 0 };
  try {
    const worker = async () => {
      while (report.sequences < sequences) {
        report.sequences++;
        const { faulted, ok } = await runSequence(port, random);
        report.faulted += faulted ? 1 : 0;
        report.answeredOk += ok;
      }
    };
    await Promise.all(Array.from({ length: concurrency }, worker));
    // No handler may outlive its connection.
    await until(() => port.running() === 0);
    return { ...report, calls: port.calls() };
  } finally {
    await port.close();
  }
}

interface Port {
  readonly port: number;
  readonly client: TlsCredentials;
  calls(): number;
  running(): number;
  close(): Promise<void>;
}

async function openPort(): Promise<Port> {
  const ca = await createTestCa({ trustDomain: 'example.org' });
  const own = credentialsOf(await ca.issue('spiffe://example.org/spire/server'));
  let [calls, running] = [0, 0];
  const count: Interceptor = (call, next) => {
    calls++;
    running++;
    call.whenOver(() => running--);
    return next();
  };
  const server = createRpcServer({
    methods: fuzzMethods,
    interceptors: [count],
    log: throwingLogger,
    clock: systemClock,
    limits: { handshakesBurst: Number.MAX_SAFE_INTEGER },
  });
  const { port } = await server.listenTls({
    host: '127.0.0.1',
    port: 0,
    credentials: () => own,
    verifyClient(chainDer) {
      const { spiffeId, leaf } = verifyX509Svid(chainDer, () => [ca.rootDer], systemClock.now());
      return { spiffeId, serialNumber: leaf.serialNumber, notAfterMs: leaf.notAfterMs };
    },
  });
  return {
    port,
    client: credentialsOf(await ca.issue('spiffe://example.org/agent')),
    calls: () => calls,
    running: () => running,
    close: () => server.close({ graceMs: 0 }),
  };
}

async function runSequence({ port, client }: Port, random: Random) {
  // Draw all random values before the first await, or their order would depend on timing.
  const hasCertificate = random(2) === 0;
  const chunks = fuzzSequence(random);
  const socket = connect({
    ...{ port, host: '127.0.0.1', rejectUnauthorized: false, ALPNProtocols: ['h2'] },
    ...(hasCertificate && { cert: client.chainPem, key: client.keyPem }),
  });
  const received: Buffer[] = [];
  let broken = false;
  socket.on('data', (bytes: Buffer) => received.push(bytes));
  socket.on('error', () => (broken = true));
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  await once(socket, 'secureConnect');
  for (const chunk of chunks) socket.write(chunk);
  await waitUntilProcessed(socket, closed, received, Buffer.concat(chunks));
  const isWhole = socket.closed && !broken;
  socket.destroy();
  await closed;
  const bytes = Buffer.concat(received);
  // Ignore a last frame that was cut off by a reset or by our own close.
  return checkAnswer(isWhole ? bytes : wholeFrames(bytes));
}

/** Waits until the server has processed everything that was sent. */
async function waitUntilProcessed(
  socket: TLSSocket,
  closed: Promise<void>,
  received: readonly Buffer[],
  bytes: Buffer,
): Promise<void> {
  const marker = ping(markerText);
  if (wholeFrames(bytes.subarray(prefaceBytes)).length === bytes.length - prefaceBytes) {
    const acknowledged = new Promise<void>((resolve) => {
      socket.on('data', () => {
        if (Buffer.concat(received).includes(ping(markerText, true))) resolve();
      });
    });
    socket.write(marker);
    await withTimeout(Promise.race([acknowledged, closed]));
    return;
  }
  // The input ends inside a frame. Send more than any frame can hold, so that the rest is a
  // protocol error.
  socket.write(Buffer.alloc(oversizedFrameBytes));
  await withTimeout(closed);
}

async function withTimeout(event: Promise<void>): Promise<void> {
  const timeout = new AbortController();
  const late = systemClock.sleep(timeoutMs, timeout.signal).then(() => 'late');
  const outcome = await Promise.race([event, late]);
  timeout.abort();
  late.catch(() => undefined);
  assert.notEqual(outcome, 'late', 'the server neither answers nor ends the connection');
}

function wholeFrames(bytes: Buffer): Buffer {
  let at = 0;
  while (at + 9 <= bytes.length && at + 9 + bytes.readUIntBE(at, 3) <= bytes.length) {
    at += 9 + bytes.readUIntBE(at, 3);
  }
  return bytes.subarray(0, at);
}

const prefaceBytes = 24;
const markerText = 'the end!';
const oversizedFrameBytes = 16_384 + 1024;
/** Shorter than the server's own timeout for unfinished input. */
const timeoutMs = 8_000;
