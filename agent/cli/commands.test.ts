import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

/** Which of Node's modules for networks are loaded once these modules of the agent are. */
function networkModulesOf(...paths: readonly string[]): string[] {
  const imports = paths.map((path) => `import ${JSON.stringify(import.meta.resolve(path))};`);
  const script = `${imports.join('')} console.log(process.moduleLoadList.join('\\n'));`;
  const loaded = execFileSync(process.execPath, ['--input-type=module', '-e', script]).toString();
  return (loaded.match(/(?<=^NativeModule )(tls|https?|http2)$/gm) ?? []).sort();
}

test('TLS and the client of gRPC are loaded for the server, not before the socket is served', () => {
  const plugins = ['KeyManager/disk/disk.ts', 'WorkloadAttestor/unix/unix.ts'];
  const start = ['./commands.ts', ...plugins.map((path) => `../plugins/${path}`)];
  assert.deepEqual(networkModulesOf(...start), []);
  assert.deepEqual(networkModulesOf('../client/dial.ts'), ['http', 'http2', 'tls']);
});
