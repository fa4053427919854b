import { flushCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Clock } from '../clock/clock.ts';

/** Memory measurements and controls of a process. */
interface SpareMemory {
  /** Returns the resident set size in bytes. */
  resident(): number;
  /** Returns the CPU time used since startup, in microseconds. */
  cpu(): number;
  /** Releases the free memory that the C library holds. */
  trim(): void;
  /** Collects all garbage and releases the free memory that V8 holds. Pauses the program. */
  collect(): void;
  /**
   * Collects garbage and drops compiled code. Most of it ran only once, and the rest is recompiled
   * on use.
   */
  dropStartupCode(): void;
}

/**
 * Periodically releases the memory that a burst allocated, and returns a stop function. Trims the C
 * heap every ten seconds. V8 keeps a burst's pages for minutes, because it collects only when there
 * is new garbage. With `collects`, a collection is forced once the process is idle and has grown by
 * a quarter. That pauses it once per burst, for a tenth of a second with 5,000 streams. The first
 * idle period marks the end of startup.
 */
export function giveBackMemory(
  clock: Pick<Clock, 'after' | 'monotonic'>,
  memory: SpareMemory,
  collects: boolean,
): () => void {
  let cancel = () => {};
  let cpu = memory.cpu();
  let sinceMs = clock.monotonic();
  let baseline = Infinity;
  let isStarting = true;
  let collectedMs = sinceMs;
  const isQuiet = () => {
    const [usedUs, passedMs] = [memory.cpu() - cpu, clock.monotonic() - sinceMs];
    cpu += usedUs;
    sinceMs += passedMs;
    return usedUs < passedMs * 1000 * quietShare;
  };
  const check = () => {
    memory.trim();
    const quiet = isQuiet();
    const resident = memory.resident();
    const hasGrown = resident > Math.max(baseline * growth, baseline + minGrowthBytes);
    const hasGrownSlowly =
      resident > baseline * slowGrowth && sinceMs - collectedMs >= slowGrowthMs;
    if (collects && quiet && (isStarting || hasGrown || hasGrownSlowly)) {
      if (isStarting) memory.dropStartupCode();
      else memory.collect();
      isStarting = false;
      collectedMs = sinceMs;
      memory.trim();
      baseline = memory.resident();
    } else baseline = Math.min(baseline, resident);
    cancel = clock.after(periodMs, check);
  };
  cancel = clock.after(periodMs, check);
  return () => cancel();
}

/** Returns the memory controls of this process. */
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
    dropStartupCode: () => withFlags(['stress-flush-code', 'compact-on-every-full-gc'], collect),
  };
}

/**
 * Tunes V8 for low memory use. Call it after the program has loaded, because V8 rejects all cached
 * code, including Node's own, once flags change.
 *
 * Keeping the young generation small saves about 60 MB and costs a quarter more CPU when thousands
 * of streams open at once. At that size, parallel and early collections cost more CPU than they
 * save. Limiting heap growth between collections to 50 % saves another 60 MB while 5,000 streams
 * open and close.
 */
export function keepHeapSmall(): void {
  // Node would otherwise keep a copy of the cache until the process exits.
  flushCompileCache();
  setFlagsFromString('--semi-space-growth-factor=1');
  setFlagsFromString('--no-parallel-scavenge');
  setFlagsFromString('--no-minor-gc-task');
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
/** The process is idle below this fraction of one core. */
const quietShare = 0.05;
const growth = 1.25;
/**
 * When idle, garbage accumulates too slowly for V8 to collect. Collect small growth too, but
 * rarely.
 */
const slowGrowth = 1.03;
const slowGrowthMs = 600_000;
const minGrowthBytes = 16 * 1024 * 1024;
