import { createReceiver, watchRequestOf } from '../../agent/mesh/table-mirror.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { Table } from '../../mesh/destinations/table.ts';

interface Expected {
  readonly text: Buffer;
  readonly waiting: Set<number>;
  readonly resolve: () => void;
}

/** Follows how far each simulated agent has come. Only the first one decodes rows, and the others share its table. */
export class TableProgress {
  readonly table = new Table();
  /** The bytes of all messages of all agents. */
  bytes = 0;
  readonly #versions: string[];
  readonly #areOld: boolean;
  readonly #requests = new Map<string, ReturnType<typeof watchRequestOf>>();
  readonly #expected = new Set<Expected>();

  /** With `areOld`, the agents ask as those of 0.4 do. */
  constructor(agents: number, areOld: boolean) {
    this.#versions = Array.from({ length: agents }, () => '');
    this.#areOld = areOld;
    this.table.follow(() => this.#requests.set(this.table.version, watchRequestOf(this.table)));
  }

  /** Sets the table that every agent claims to have; empty for none. */
  assume(version: string): void {
    this.#versions.fill(version);
  }

  /** Resolves with the milliseconds until every agent has a complete change that contains the text. */
  async expect(text: string): Promise<number> {
    const startMs = performance.now();
    const waiting = new Set(this.#versions.keys());
    await new Promise<void>((resolve) =>
      this.#expected.add({ text: Buffer.from(text), waiting, resolve }),
    );
    return performance.now() - startMs;
  }

  /** Returns the request of an agent's next watch, and the handler of its messages. */
  startWatch(agent: number, onChange: () => void) {
    const version = this.#versions[agent] ?? '';
    const held = this.#requests.get(version) ?? watchRequestOf(version ? this.table : new Table());
    const receive = createReceiver(this.table);
    const found = new Set<Expected>();
    const onMessage = (bytes: Buffer) => {
      this.bytes += bytes.length;
      for (const one of this.#expected)
        if (one.waiting.has(agent) && bytes.includes(one.text)) found.add(one);
      if (agent === 0) receive(meshService.WatchTable.response.decode(bytes));
      const latest = versionOf(bytes);
      if (latest === '') return;
      if (agent === 0 && latest !== this.table.version)
        throw new Error("the agent's table differs from that of the server");
      this.#versions[agent] = latest;
      for (const one of found) {
        one.waiting.delete(agent);
        if (one.waiting.size === 0 && this.#expected.delete(one)) one.resolve();
      }
      found.clear();
      onChange();
    };
    return { request: { ...(!this.#areOld && held), version }, onMessage };
  }
}

/** Reads field 3 of a `TableChange`, and skips the rows. */
function versionOf(bytes: Buffer): string {
  let at = 0;
  const readVarint = (): number => {
    const byte = bytes[at++] ?? 0;
    return byte < 128 ? byte : byte - 128 + 128 * readVarint();
  };
  while (at < bytes.length) {
    const tag = readVarint();
    const length = readVarint();
    if (tag >> 3 === 3) return bytes.toString('latin1', at, at + length);
    if ((tag & 7) === 2) at += length;
  }
  return '';
}
