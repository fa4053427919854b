import { createRequire } from 'node:module';
import { replaceProcess } from '../native/replace-process.ts';

/** The least version that runs us, as `engines` in package.json says. */
const leastNode = [24, 15] as const;

/**
 * Starts a program when this Node can run it. Otherwise this process becomes the Node that was installed with us, with
 * the same arguments; where there is none, says in one line what is needed and ends with 1.
 *
 * Whatever Node is installed reads this file and what it imports: they keep to the syntax and the modules of Node 12.
 */
export function startOnNewNode(program: string, start: () => Promise<unknown>): void {
  if (isNewNode(process.versions.node)) {
    // What Node itself gives a program that ends while it still waits for something; it sets another at its end.
    process.exitCode = 13;
    void start();
    return;
  }
  const node = findOwnNode();
  if (node !== undefined && node !== process.execPath) {
    replaceProcess(node, process.execArgv.concat(process.argv.slice(1)));
  }
  const least = leastNode.join('.');
  process.stderr.write(
    `${program} needs Node ${least} or newer, this is ${process.versions.node}\n`,
  );
  process.exitCode = 1;
}

function isNewNode(version: string): boolean {
  const [major, minor] = version.split('.').map(Number) as [number, number];
  return major > leastNode[0] || (major === leastNode[0] && minor >= leastNode[1]);
}

function findOwnNode(): string | undefined {
  try {
    const { resolve } = createRequire(import.meta.url);
    return resolve(`node-${process.platform}-${process.arch}/bin/node`);
  } catch {
    // An optional dependency: not there for this machine, or left out.
    return undefined;
  }
}
