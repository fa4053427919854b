import { createInterface } from 'node:readline';
import type { LabPod } from './lab-network.ts';

/** Starts a function of `failure-peer.py`. */
export function start(pod: LabPod, ...words: (string | number)[]) {
  const program = new URL('failure-peer.py', import.meta.url).pathname;
  const child = pod.spawn('python3', '-S', program, ...words.map(String));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const next = async () => (await lines.next()).value;
  return { next, proceed: () => child.stdin.write('\n'), stop: () => child.kill() };
}

/** Resolves with the first line that such a function prints. */
export function run(pod: LabPod, ...words: (string | number)[]) {
  return start(pod, ...words).next();
}
