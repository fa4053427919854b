import { Session } from 'node:inspector/promises';

/**
 * Returns how often the functions in `server` and `mesh` were called during `work`. Unlike a time,
 * that is the same on any machine. It misses loops that call nothing of ours.
 */
export async function countCalls(work: () => Promise<unknown>): Promise<number> {
  await session.post('Profiler.takePreciseCoverage');
  await work();
  const { result } = await session.post('Profiler.takePreciseCoverage');
  return result
    .filter(
      ({ url }) => folders.some((folder) => url.startsWith(folder)) && !url.endsWith('.test.ts'),
    )
    .flatMap(({ functions }) => functions)
    .reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0);
}

const folders = ['../server/', '../mesh/', '../common/kube/'].map(
  (path) => new URL(path, import.meta.url).href,
);
// V8 counts exactly only in code that it has not optimized before, so counting starts at once.
const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true });
