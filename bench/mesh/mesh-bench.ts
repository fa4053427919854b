import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { LabPod } from '../../integration/mesh/lab-network.ts';
import { Lab, type LabSidecar } from '../../integration/mesh/lab.ts';
import { usualTable } from '../../integration/mesh/sizing.ts';
import { rowOf } from '../../testkit/mesh/mesh.ts';
import { exactCpuMs } from '../process-use.ts';
import { quantile, sum } from './statistics.ts';

/** A client and an application, with the Envoys between them. */
export interface Pair {
  readonly name: string;
  readonly client: LabPod;
  readonly server: LabPod;
  /** The address that the client dials. */
  readonly address: string;
  /** The caller's, and then the application's. */
  readonly sidecars: readonly Pick<LabSidecar, 'pid' | 'stop'>[];
}

type Sizes = Readonly<Record<'rounds' | 'services' | 'pods' | 'sidecars', number>>;

/** The node on which all parts run. Its agent has the table of a cluster of usual size. */
export class MeshBench {
  readonly lab = new Lab();
  readonly sizes: Sizes;
  readonly #folder = mkdtempSync(join(tmpdir(), 'sigil-bench-'));
  readonly #h2load = findH2load();
  readonly #cleanUps: (() => void)[] = [];

  constructor(sizes: Sizes) {
    this.sizes = sizes;
    this.lab.table.change(usualTable());
  }

  /** Without `options`, the pods get no sidecars. `account` is `plaintext` for sidecars that use no TLS. */
  async pairOf(
    name: string,
    options?: Parameters<Lab['inject']>[3],
    account = 'bench',
    mode = 'strict',
    isPooled = false,
  ): Promise<Pair> {
    const { lab } = this;
    const [client, server] = [await lab.addPod(), await lab.addPod('application')];
    const pods = { name, client, server, address: server.service };
    if (options === undefined) return { ...pods, sidecars: [] };
    const ports = account === 'plaintext' ? [] : [8080, 9000];
    const rows = ports.map((port) =>
      rowOf(server.service, port, [account], 'shop', { is_pooled: isPooled }),
    );
    lab.table.change(rows);
    const sidecars = [
      await lab.inject(client, account, mode, options),
      await lab.inject(server, account, mode, options),
    ];
    this.#cleanUps.push(() => {
      for (const sidecar of sidecars) sidecar.stop();
      lab.table.change(rows.map(({ key }) => ({ key })));
    });
    for (const sidecar of sidecars) await sidecar.started();
    return { ...pods, sidecars };
  }

  removePairs(): void {
    for (const cleanUp of this.#cleanUps.splice(0)) cleanUp();
  }

  /** Runs h2load once. Returns the requests a second, each request's µs, and the CPU µs for a request. */
  async runLoad(
    { name, client, address, sidecars }: Pair,
    path: string,
    args: readonly string[],
    isHttp2 = false,
  ) {
    const log = join(this.#folder, client.address);
    const before = sidecars.map(({ pid }) => exactCpuMs(pid));
    const url = `http://${address}:${isHttp2 ? 9000 : 8080}${path}`;
    const protocol = isHttp2 ? [] : ['--h1'];
    const output = await text(
      client.spawn(...this.#h2load, ...protocol, ...args, '--log-file', log, url).stdout,
    );
    assert.match(output, / 0 failed, 0 errored/, `${name}: ${output.slice(-700)}`);
    const times = readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .map((line) => Number(line.split('\t')[2]));
    rmSync(log);
    this.lab.seen.length = 0;
    const rate = Number(/([\d.]+) req\/s/.exec(output)?.[1]);
    const cpuUsOfEach = sidecars.map(
      ({ pid }, at) => ((exactCpuMs(pid) - Number(before[at])) * 1000) / times.length,
    );
    return { rate, times, cpuUs: sum(cpuUsOfEach), cpuUsOfEach };
  }

  /** Measures the pairs in turn, round after round, and prints the medians. */
  async compare(
    title: string,
    pairs: readonly Pair[],
    measure: (pair: Pair) => Promise<Record<string, number>>,
  ): Promise<void> {
    const runs = new Map(pairs.map((pair) => [pair, [] as Record<string, number>[]]));
    for (let round = 0; round < this.sizes.rounds; round++)
      for (const [pair, own] of runs) own.push(await measure(pair));
    console.log(`${title}, medians of ${this.sizes.rounds} rounds`);
    const medians = (own: readonly Record<string, number>[]) =>
      Object.keys(own[0] ?? {}).map(
        (column) =>
          [
            column,
            quantile(
              own.map((run) => run[column] ?? NaN),
              0.5,
            ),
          ] as const,
      );
    console.table(
      [...runs].map(([{ name }, own]) => ({ name, ...Object.fromEntries(medians(own)) })),
    );
  }

  async stop(): Promise<void> {
    await this.lab.stop();
    rmSync(this.#folder, { recursive: true });
  }
}

function findH2load(): string[] {
  const script = join(import.meta.dirname, '../../scripts/setup-h2load.sh');
  return execFileSync('bash', [script], { encoding: 'utf8' }).trim().split('\n');
}
