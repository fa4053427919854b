// Prints the suites that a change touches, as arguments for .ci/run: `npm run -s touched BASE`. The change is the difference
// between the commit BASE and the working tree.
import { execFileSync } from 'node:child_process';
import { matchesGlob } from 'node:path';
import { filesBySuite, root } from './suites.ts';

const meshSuites = [
  'mesh',
  'mesh:clients',
  'mesh:cluster',
  'compose',
  'console',
  'simulation',
  'platforms',
  'gateways',
];
const clusterSuites = ['kubernetes', 'mesh:cluster', 'console', 'drills', 'platforms', 'gateways'];

/** The first row that matches a path names its suites, apart from `check` and `unit`. A path without a row selects all. */
const rows: readonly (readonly [glob: string, suites: readonly string[]])[] = [
  ['docs/{mesh,compose,debug,sidecar}*.md', meshSuites],
  ['{docs/adr/**,docs/{architecture,performance,simulation}.md,[A-Z]*.md,bench/**,.github/**}', []],
  ['{mesh,agent/mesh,server/mesh,server/api/mesh}/**', [...meshSuites, 'local', 'kubernetes']],
  ['cli/**', ['compose', 'mesh', 'mesh:cluster', 'local']],
  ['integration/mesh/**', meshSuites],
  ['{manifests,scripts/chart,integration/kubernetes}/**', clusterSuites],
  ['{compose/**,observability/**,testcontainers/**,docker-compose.yml}', ['compose', 'local']],
  ['integration/{compose,images}/**', ['compose', ...clusterSuites]],
  ['{server/console,integration/console}/**', ['console', 'compose', 'local']],
  ['server/takeover/**', ['spire', 'postgres', 'clouds']],
  ['server/{vault,keyservice}/**', ['spire', 'clouds', 'kubernetes']],
  ['{integration/drills/**,docs/{storage,outages}.md}', ['drills']],
  ['scripts/{mutation/**,setup-stryker.sh,test-mutation.sh}', []],
  ['simulation/**', ['simulation']],
];

/** Returns the arguments for .ci/run. A test file selects the suite that runs it. */
export function touchedSuites(paths: readonly string[]): string[] {
  const suites = filesBySuite();
  const touched = new Set(['check', 'unit']);
  for (const path of paths) {
    const [ownSuite] = [...suites].find(([, files]) => files.includes(path)) ?? [];
    const names = ownSuite ? [ownSuite] : rows.find(([glob]) => matchesGlob(path, glob))?.[1];
    if (names === undefined) return ['all'];
    for (const name of names) touched.add(name);
  }
  return [...touched];
}

function changedPaths(base: string): string[] {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, encoding: 'utf8' });
  const changed = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', base, '--');
  const added = git('ls-files', '--others', '--exclude-standard', '-z');
  return (changed + added).split('\0').filter(Boolean);
}

if (import.meta.main) {
  const [base, ...more] = process.argv.slice(2);
  if (base === undefined || more.length > 0) {
    process.stderr.write('usage: npm run -s touched BASE_COMMIT\n');
    process.exit(2);
  }
  try {
    const paths = changedPaths(base);
    const suites = touchedSuites(paths);
    const unmapped = suites[0] === 'all' && paths.find((one) => touchedSuites([one])[0] === 'all');
    if (unmapped) process.stderr.write(`${unmapped} has no row, and selects all suites\n`);
    process.stdout.write(`${suites.join(' ')}\n`);
  } catch {
    // Without a word on stdout, `.ci/run $(…)` would run the gate and pass.
    process.stderr.write(`touched: cannot compare with the commit ${JSON.stringify(base)}\n`);
    process.stdout.write('unknown\n');
    process.exit(2);
  }
}
