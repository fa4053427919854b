import { flushCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Clock } from '../clock/clock.ts';

/** What a process knows of its memory, and can do about it. */
interface SpareMemory {
  /** Bytes of memory in use, as the kernel counts them. */
  resident(): number;
  /** Microseconds of CPU since the start. */
  cpu(): number;
  /** Gives back what the C library keeps. */
  trim(): void;
  /** Collects all garbage and gives back what V8 keeps; stops the program while it does. */
  collect(): void;
  /** Collects, and drops compiled code too: most of it ran once, and the rest is compiled again on use. */
  forgetStart(): void;
}

/**
 * Gives back memory that a burst took, until it is stopped. What the C library keeps goes every ten seconds.
 * V8 keeps the pages of a burst for minutes, because it looks at them only when there is new garbage: with
 * `collects`, they go as soon as the process is quiet and has grown by a quarter. That stops it for a tenth
 * of a second with 5,000 streams, once for each burst. The first quiet moment ends the start.
 */
export function giveBackMemory(
  clock: Pick<Clock, 'after' | 'monotonic'>,
  memory: SpareMemory,
  collects: boolean,
): () => void {
  let cancel = () => {};
  let cpu = memory.cpu();
  let sinceMs = clock.monotonic();
  let least = Infinity;
  let isStarting = true;
  let collectedMs = sinceMs;
  const isQuiet = () => {
    const [usedUs, passedMs] = [memory.cpu() - cpu, clock.monotonic() - sinceMs];
    cpu += usedUs;
    sinceMs += passedMs;
    return usedUs < passedMs * 1000 * quietShare;
  };
  const look = () => {
    memory.trim();
    const quiet = isQuiet();
    const resident = memory.resident();
    const hasGrown = resident > Math.max(least * growth, least + worthBytes);
    const hasCrept = resident > least * creep && sinceMs - collectedMs >= creepMs;
    if (collects && quiet && (isStarting || hasGrown || hasCrept)) {
      if (isStarting) memory.forgetStart();
      else memory.collect();
      isStarting = false;
      collectedMs = sinceMs;
      memory.trim();
      least = memory.resident();
    } else least = Math.min(least, resident);
    cancel = clock.after(periodMs, look);
  };
  cancel = clock.after(periodMs, look);
  return () => cancel();
}

/** The memory of this process. */
export function memoryOfProcess(
  { cpuUsage, memoryUsage }: Pick<NodeJS.Process, 'cpuUsage' | 'memoryUsage'>,
  trim: () => void,
): SpareMemory {
  return {
    resident: () => memoryUsage.rss(),
    cpu: () => {
      const { system, user } = cpuUsage();
      return system + user;
    },
    trim,
    collect,
    forgetStart: () => withFlags(['stress-flush-code', 'compact-on-every-full-gc'], collect),
  };
}

/**
 * Makes V8 favour memory. Call it once the program is loaded: after a change of flags V8 refuses all cached code, Node's
 * own too.
 *
 * A young generation that stays small saves about 60 MB, for a quarter more CPU when thousands of streams open at once.
 * A heap that grows by half at most before it is collected saves as much again while 5,000 streams come and go.
 */
export function keepHeapSmall(): void {
  // Node would hold a copy of the cache until the process ends.
  flushCompileCache();
  setFlagsFromString('--semi-space-growth-factor=1');
  setFlagsFromString('--heap-growing-percent=50');
  setFlagsFromString('--flush-baseline-code');
}

function collect(): void {
  const gc = withFlags(['expose-gc'], () => runInNewContext('gc') as (options: object) => void);
  gc({ type: 'major', flavor: 'last-resort' });
}

function withFlags<T>(flags: readonly string[], run: () => T): T {
  for (const flag of flags) setFlagsFromString(`--${flag}`);
  const result = run();
  for (const flag of flags) setFlagsFromString(`--no-${flag}`);
  return result;
}

const periodMs = 10_000;
/** Of a core. */
const quietShare = 0.05;
const growth = 1.25;
/** At rest garbage gathers too slowly for V8 to care: a little is worth a collection, but seldom. */
const creep = 1.03;
const creepMs = 600_000;
const worthBytes = 16 * 1024 * 1024;
