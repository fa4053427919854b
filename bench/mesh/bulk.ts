import type { MeshBench } from './mesh-bench.ts';

/** Prints the speed and CPU of downloads, with and without TLS. */
export async function bulk(bench: MeshBench): Promise<void> {
  const answerMib = 16;
  const pairs = [
    await bench.pairOf('direct'),
    await bench.pairOf('sidecars without TLS', {}, 'plaintext', 'permissive'),
    await bench.pairOf('mesh', {}),
  ];
  for (const streams of ['1', '8']) {
    await bench.compare(`512 MiB over ${streams} connection(s)`, pairs, async (pair) => {
      const { rate, cpuUs } = await bench.runLoad(pair, '/bulk', ['-c', streams, '-n', '32']);
      return { 'MiB/s': rate * answerMib, 'CPU of both sidecars, µs for a MiB': cpuUs / answerMib };
    });
  }
}

/** Prints what the small HTTP/2 window of a stream costs a download through an HTTP port. */
export async function windows(bench: MeshBench): Promise<void> {
  const annotations = { 'sigil/http-ports': '9000' };
  const edit = (argument: string) => argument.replaceAll(/"initial_\w+_window_size":\d+,/g, '');
  const pairs = [
    await bench.pairOf("Envoy's windows", { annotations, edit }),
    await bench.pairOf("Sigil's windows", { annotations }),
  ];
  await bench.compare('512 MiB over HTTP/2', pairs, async (pair) => {
    const { rate, cpuUs } = await bench.runLoad(pair, '/bulk', ['-n', '32'], true);
    return { 'MiB/s': rate * 16, 'CPU of both sidecars, µs for a MiB': cpuUs / 16 };
  });
}
