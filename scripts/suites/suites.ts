// Assigns test files to `npm test` ("unit") and to the suites that have no folder of their own. The scripts of the other
// suites name their files by globs. `node scripts/suites/suites.ts SUITE` prints the files of one suite.
import { globSync, readFileSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';

export const root = join(import.meta.dirname, '../..');
const read = (path: string) => readFileSync(join(root, path), 'utf8');
export const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };

/** Files in other suites' folders that `npm test` runs. */
export const quickFiles = [
  'integration/compatibility/*.test.ts',
  'integration/local/manual/first-identity.test.ts',
  'simulation/short-run.test.ts',
];

/** In-process files that need about 5 s of CPU or more, or IPv6, which not every machine has. */
export const slowFiles = [
  'common/catalog/external/external-plugin.test.ts',
  'common/config/fuzz.test.ts',
  'common/rpc/http2/fuzz*.test.ts',
  'common/rpc/http2/transport.test.ts',
  'common/x509/proof-of-possession.test.ts',
  'sds/field-cases-load.test.ts',
  'sds/fuzz.test.ts',
  'server/api/enrollment/enrollment.test.ts',
  'server/backup/backup.test.ts',
  'server/field-cases.test.ts',
  'server/ipv6.test.ts',
  'server/registrar/faults.test.ts',
];

/** Returns the test files that match a glob, relative to the root of the project. */
export function findTestFiles(glob = '**/*.test.ts'): string[] {
  return globSync(glob, { cwd: root, exclude: ['node_modules', 'dist'] }).sort();
}

/**
 * Returns the files of each suite of `.ci/run all`. That leaves out `test:fuzz` and
 * `test:mutation`, which repeat the files of other suites.
 */
export function filesBySuite(): Map<string, readonly string[]> {
  const suites = new Map([['unit', filesOfSuite('unit')]]);
  for (const [script, command] of Object.entries(scripts)) {
    const name = /^test:(?!fuzz|mutation)(.+)/.exec(script)?.[1];
    if (name === undefined) continue;
    const isAssignedHere = command.includes(`--suite ${name}`);
    const text = command.replace(/scripts\/test-[-\w]+\.sh/, read);
    const named = globsOf(text).flatMap((glob) => findTestFiles(glob));
    suites.set(name, isAssignedHere ? filesOfSuite(name) : named);
  }
  return suites;
}

/** Returns the globs of test files in a shell command. */
export function globsOf(command: string): string[] {
  return command.match(/\w[\w*{},./-]*\.test\.ts/g) ?? [];
}

/** Returns the files that this module assigns to a suite. */
function filesOfSuite(suite: string): string[] {
  return findTestFiles().filter((file) => findSuite(file) === suite);
}

function findSuite(file: string): string | undefined {
  const matches = (...globs: string[]) => globs.some((glob) => matchesGlob(file, glob));
  if (matches(...quickFiles)) return 'unit';
  if (matches('integration/local/**')) return 'local';
  if (matches('simulation/**')) return 'simulation';
  if (matches('{integration,observability,testcontainers}/**')) return undefined;
  // A file beside the code that starts a peer goes to the suite that has the peer.
  const source = read(file);
  if (/\benvoyBinary\(/.test(source)) return 'local';
  if (/\bwithPostgres\(/.test(source)) return 'postgres';
  return matches(...slowFiles) ? 'slow' : 'unit';
}

if (import.meta.main) process.stdout.write(filesOfSuite(process.argv[2] ?? '').join('\n'));
