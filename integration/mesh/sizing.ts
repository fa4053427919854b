/** What the benchmark and the test of a sidecar's size share. */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { markedKey, type Row } from '../../mesh/destinations/table.ts';
import { podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import type { LabPod } from './lab-network.ts';

/** Returns the table of 60 nodes and 180 Services. That is nearly the most that a sidecar prefetches. */
export function usualTable(): Row[] {
  const services = Array.from({ length: 180 }, (_, at) =>
    rowOf(`10.96.0.${at}`, 80, [`service-${at}`], `team-${at % 50}`),
  );
  const pods = Array.from({ length: 60 * 30 }, (_, at) =>
    podRowOf(`10.128.${at % 60}.${Math.floor(at / 60)}`, `service-${at % 180}`),
  );
  return [{ key: markedKey, all_sidecars_marked: true }, ...services, ...pods];
}

/** Connects to port 8080 of each address, and sends one request. `close` proves by another that each connection still works. */
export async function holdConnections(from: LabPod, addresses: readonly string[]) {
  const { stdin, stdout } = from.spawn('python3', '-uc', program, ...addresses);
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
  assert.equal((await lines.next()).value, 'open');
  return {
    async close() {
      stdin.end();
      assert.equal((await lines.next()).value, 'still open');
    },
  };
}

const program = `import socket, sys
sys.excepthook = lambda kind, error, trace: print(repr(error))
def request(connection):
    connection.sendall(b"GET / HTTP/1.1\\r\\nHost: app\\r\\n\\r\\n")
    assert b"200 OK" in connection.recv(999)
    return connection
held = [request(socket.create_connection((address, 8080))) for address in sys.argv[1:]]
print("open")
sys.stdin.read()
for connection in held: request(connection)
print("still open")`;
