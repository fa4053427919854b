/**
 * Generates seeded scripts for both ends of a TCP connection, and runs them in two pods with
 * `socket-peer.py`.
 */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { seededRandom } from '../../testkit/random.ts';
import type { LabPod } from './lab-network.ts';

type Side = 'client' | 'server';
type Step = readonly ['send' | 'receive', number] | readonly ['drain' | 'shutdown' | 'reset'];

export interface Script extends Readonly<Record<Side, readonly Step[]>> {
  readonly port: number;
  /** Which of the called pod's addresses the client dials. */
  readonly via: 'service' | 'service6' | 'address' | 'address6';
  readonly slowReader?: Side | undefined;
}

interface Observation {
  readonly end: 'none' | 'eof' | 'reset' | 'timeout' | 'refused' | 'not called';
  readonly bytes?: number;
  readonly sha256?: string;
  readonly peer?: string;
  readonly local?: string;
}

const endings = ['close', 'half-close', 'reset', 'reset after data'] as const;
const addressKinds = ['service', 'service6', 'address', 'address6'] as const;

/** Returns scripts that cover every ending from both sides over every kind of address, twice. The rest is random. */
export function randomScripts(seed: number, firstPort: number): Script[] {
  const below = seededRandom(seed);
  const pick = <T>(...choices: T[]) => choices[below(choices.length)] as T;
  const anySize = () => pick(1, 1, 4, 100, 1_500, 70_000, 70_000, 3_000_000);
  const other = (side: Side) => (side === 'client' ? 'server' : 'client');
  const cases = [0, 1].flatMap((round) =>
    endings.flatMap((ending) =>
      (['client', 'server'] as const).flatMap((ender) =>
        addressKinds.map((via) => ({ round, ending, ender, via })),
      ),
    ),
  );
  return cases.map(({ round, ending, ender, via }, index) => {
    const steps: Record<Side, Step[]> = { client: [], server: [] };
    const transfer = (from: Side, size: number) => {
      steps[from].push(['send', size]);
      steps[other(from)].push(['receive', size]);
    };
    // In the first round the connection ends as early as it can.
    for (let left = round * (1 + below(3)); left > 0; left--)
      transfer(pick('client', 'server'), anySize());
    // A reset discards what its sender has not yet transmitted, with or without the mesh.
    if (ending === 'reset' || (ending === 'reset after data' && (round > 0 || ender === 'server')))
      transfer(other(ender), 1);
    if (ending !== 'reset')
      steps[ender].push(['send', ending === 'reset after data' ? pick(1, 100, 1_000) : anySize()]);
    steps[other(ender)].push(['drain']);
    if (ending === 'half-close') {
      steps[ender].push(['shutdown'], ['drain']);
      steps[other(ender)].push(['send', anySize()]);
    } else if (ending !== 'close') steps[ender].push(['reset']);
    return {
      ...steps,
      via,
      port: firstPort + index,
      slowReader: pick(undefined, undefined, 'client' as const, 'server' as const),
    };
  });
}

/** Returns true if a side sends data and resets the connection at once. */
export function resetsAfterData(steps: readonly Step[]): boolean {
  return steps.at(-1)?.[0] === 'reset' && steps.at(-2)?.[0] === 'send';
}

/**
 * Plays the scripts concurrently. Addresses are replaced by names, so that results from different
 * pods are comparable.
 */
export async function play(
  scripts: readonly Script[],
  from: LabPod,
  to: LabPod,
  serverIs: 'called' | 'maybe called' | 'absent' = 'called',
) {
  const start = (pod: LabPod, side: Side) => {
    const child = pod.spawn('python3', new URL('socket-peer.py', import.meta.url).pathname, side);
    child.stderr.pipe(process.stderr);
    child.stdin.write(
      `${JSON.stringify({ scripts: scripts.map((script) => ({ ...script, host: to[script.via] })) })}\n`,
    );
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    return {
      stdin: child.stdin,
      next: async () => (await lines.next()).value ?? assert.fail(`the ${side} ended`),
    };
  };
  const names = new Map(
    addressKinds.flatMap((kind) => [
      [from[kind], `client ${kind}`],
      [to[kind], `server ${kind}`],
    ]),
  );
  const parse = (line: string) =>
    JSON.parse(line, (_, value: unknown) => names.get(value as string) ?? value) as Observation[];
  const server = serverIs === 'absent' ? undefined : start(to, 'server');
  await server?.next();
  const clients = parse(await start(from, 'client').next());
  server?.stdin.end(serverIs === 'called' ? '' : '\n');
  const servers = server === undefined ? [] : parse(await server.next());
  return scripts.map((script, at) => ({ script, client: clients[at], server: servers[at] }));
}
