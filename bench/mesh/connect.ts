import { text } from 'node:stream/consumers';
import type { MeshBench } from './mesh-bench.ts';
import { quantile } from './statistics.ts';

/** Prints how long `connect()` takes: for a destination that was not called for over a second, and for the next 50 calls. */
export async function connects(bench: MeshBench): Promise<void> {
  const pairs = [
    await bench.pairOf('direct'),
    await bench.pairOf('mesh', {}),
    await bench.pairOf('mesh, without the check', {
      annotations: { 'sigil/connect-check': 'false' },
    }),
  ];
  const program = `import socket, sys, time
time.sleep(1.2)
for _ in range(51):
    start = time.perf_counter()
    with socket.socket() as call:
        call.connect((sys.argv[1], 8080))
        print(round((time.perf_counter() - start) * 1e6))
        call.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
        call.recv(99)`;
  await bench.compare('connect()', pairs, async ({ client, server }) => {
    const output = await text(client.spawn('python3', '-c', program, server.service).stdout);
    const [cold = NaN, ...steady] = output.trim().split('\n').map(Number);
    return { 'cold, µs': cold, 'in steady use, µs': quantile(steady, 0.5) };
  });
}
