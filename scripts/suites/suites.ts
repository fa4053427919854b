// Assigns test files to `npm test` ("unit") and to the suites that have no folder of their own. The scripts of the other
// suites name their files by globs. `node scripts/suites/suites.ts SUITE` prints the files of one suite.
import { globSync, readFileSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';

const root = join(import.meta.dirname, '../..');

/** Files in other suites' folders that `npm test` runs. */
export const quickFiles = [
  'integration/compatibility/*.test.ts',
  'integration/local/manual/readme.test.ts',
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

/** Returns the files that this module assigns to a suite. */
export function filesOfSuite(suite: string): string[] {
  return findTestFiles().filter((file) => findSuite(file) === suite);
}

function findSuite(file: string): string | undefined {
  const matches = (...globs: string[]) => globs.some((glob) => matchesGlob(file, glob));
  if (matches(...quickFiles)) return 'unit';
  if (matches('integration/local/**')) return 'local';
  if (matches('simulation/**')) return 'simulation';
  if (matches('{integration,observability,testcontainers}/**')) return undefined;
  // A file beside the code that starts a peer goes to the suite that has the peer.
  const source = readFileSync(join(root, file), 'utf8');
  if (/\benvoyBinary\(/.test(source)) return 'local';
  if (/\bwithPostgres\(/.test(source)) return 'postgres';
  return matches(...slowFiles) ? 'slow' : 'unit';
}

if (import.meta.main) process.stdout.write(filesOfSuite(process.argv[2] ?? '').join('\n'));
