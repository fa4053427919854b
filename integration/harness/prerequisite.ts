import { test, type TestContext } from 'node:test';

/**
 * Defines a test whose result later tests build on, and returns a function for them to await first. The work runs once. So
 * a later test can be selected alone by name, and if the work has failed, it fails at once instead of waiting for a timeout.
 */
export function prerequisite(name: string, work: (t: TestContext) => Promise<void>) {
  let result: Promise<void> | undefined;
  const runOnce = (t: TestContext) => (result ??= work(t));
  void test(name, runOnce);
  return (t: TestContext): Promise<void> =>
    runOnce(t).catch((cause: unknown) => {
      throw new Error(`a prerequisite failed: ${name}`, { cause });
    });
}
