// A long computation is a generator, and each `yield` is a place where the server may turn to other
// work. The mesh can change there, so iterate over copies of its collections.
import { setImmediate as nextTurn } from 'node:timers/promises';

export type Steps<T> = Generator<Promise<unknown> | undefined, T, unknown>;

export type ResultOf<S> = S extends Generator<unknown, infer T> ? T : never;

/** Maps items, each in a step of its own. */
export function* mapSteps<T, U>(items: Iterable<T>, change: (item: T) => U): Steps<U[]> {
  const results: U[] = [];
  for (const item of Array.from(items)) {
    results.push(change(item));
    yield;
  }
  return results;
}

/** Like `Map.groupBy`, with a step for each item. */
export function* groupSteps<T>(
  items: Iterable<T>,
  keyOf: (item: T) => string,
): Steps<Map<string, T[]>> {
  const groups = new Map<string, T[]>();
  yield* mapSteps(items, (item) => {
    const key = keyOf(item);
    if (groups.get(key)?.push(item) === undefined) groups.set(key, [item]);
  });
  return groups;
}

/** Waits for I/O, which costs no budget. A rejection ends the whole computation. */
export function* waitFor<T>(promise: Promise<T>): Steps<T> {
  return (yield promise) as T;
}

/** Runs the server's own upkeep, without a budget. Reports use `runReport`. */
export async function inTurns<T>(steps: Steps<T>): Promise<T> {
  let step = steps.next();
  for (let count = 1; step.done !== true; count++) {
    const result = step.value && (await step.value);
    if (count % stepsPerTurn === 0) await nextTurn();
    step = steps.next(result);
  }
  return step.value;
}

const stepsPerTurn = 500;
