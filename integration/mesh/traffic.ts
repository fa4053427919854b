/** Runs `http-traffic.ts` in pods of the lab. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { eventually, PermanentFailure, when } from '../harness/poll.ts';
import { shell, type LabPod } from './lab-network.ts';

export const trafficProgram = join(import.meta.dirname, 'http-traffic.ts');

/** By the kind of client, then by the answer: how many calls got it. */
export type Counts = Record<'new' | 'kept' | 'grpc', Record<string, number>>;

export function failuresIn(counts: Counts): string[] {
  return Object.entries(counts).flatMap(([kind, answers]) =>
    Object.keys(answers).flatMap((one) => (one.startsWith('failed') ? `${kind} ${one}` : [])),
  );
}

/** Starts the application, and returns the function that kills it. */
export async function serve(pod: LabPod, name: string): Promise<() => Promise<unknown>> {
  const child = pod.spawn(process.execPath, trafficProgram, 'serve', name);
  await once(child.stdout, 'data');
  return () => (child.kill(), once(child, 'exit'));
}

/** Calls an address until the test ends. Each wait fails at the first call that has failed. */
export function startTraffic(t: TestContext, from: LabPod, address: string) {
  const child = from.spawn(process.execPath, trafficProgram, 'call', address);
  t.after(() => child.kill());
  let counts: Counts = { new: {}, kept: {}, grpc: {} };
  createInterface(child.stdout).on('line', (line) => (counts = JSON.parse(line) as Counts));
  const until = (what: string, holds: () => boolean) =>
    eventually(what, () => {
      if (failuresIn(counts).length > 0) throw new PermanentFailure(JSON.stringify(counts));
      return when(holds());
    });
  const totals = () =>
    Object.values(counts).map((answers) => Object.values(answers).reduce((a, b) => a + b, 0));
  return {
    /** Resolves when each kind of client has made this many more calls. */
    async continues(calls = 30) {
      const before = totals();
      await until('the calls go on', () =>
        totals().every((sum, at) => sum > (before[at] ?? 0) + calls),
      );
    },
    reaches: (kind: keyof Counts, ...names: string[]) =>
      until(`${kind} reaches ${names.join()}`, () => names.every((name) => name in counts[kind])),
  };
}

/** Sends the new connections to an address to a random one of these pods, as kube-proxy does. */
export function route(address: string, pods: readonly LabPod[]): void {
  assert.ok(pods.length > 0);
  const table = `table ip to_${address.replaceAll('.', '_')}`;
  const targets = pods.map((pod, at) => `${at} : ${pod.address}`).join();
  shell(`nft '${table}; delete ${table}; ${table} { chain c { type nat hook prerouting priority -100
    ip daddr ${address} dnat to numgen random mod ${pods.length} map { ${targets} }; }; }'`);
}

export function curl(from: LabPod, ...words: string[]): Promise<string> {
  return text(from.spawn('curl', '-sg', '-m', '60', '--noproxy', '*', ...words).stdout);
}
