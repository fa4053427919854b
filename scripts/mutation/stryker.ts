import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { GuardGroup } from './guards.ts';
import type { MutatedFile } from './report.ts';

/**
 * Runs Stryker in `tree`, whose files it edits meanwhile, and returns the results by path. Returns
 * undefined if Stryker fails, which then prints the reason.
 */
export function runStryker(
  program: string,
  tree: string,
  group: GuardGroup,
): Record<string, MutatedFile> | undefined {
  const reportPath = join(tree, 'mutation.json');
  rmSync(reportPath, { force: true });
  writeFileSync(join(tree, 'stryker.json'), JSON.stringify(configOf(group, reportPath)));
  const { status } = spawnSync(process.execPath, [program, 'run', 'stryker.json'], {
    cwd: tree,
    stdio: 'inherit',
  });
  if (status !== 0) return undefined;
  const report: unknown = JSON.parse(readFileSync(reportPath, 'utf8'));
  return (report as { files: Record<string, MutatedFile> }).files;
}

function configOf({ files, tests }: GuardGroup, reportPath: string): object {
  return {
    mutate: files,
    mutator: { excludedMutations },
    inPlace: true,
    // Node strips the types, so Stryker need not prepare any file for the compiler.
    disableTypeChecks: false,
    tsconfigFile: 'none.json',
    plugins: ['@stryker-mutator/tap-runner'],
    testRunner: 'tap',
    tap: {
      testFiles: tests,
      nodeArgs: [
        '--import=./testkit/runner/loopback-only.ts',
        '--test-reporter=tap',
        '-r',
        '{{hookFile}}',
        '{{testFile}}',
      ],
    },
    concurrency: availableParallelism(),
    // A timeout counts as a kill, so a busy machine must not cause one.
    timeoutFactor: 3,
    timeoutMS: 30_000,
    logLevel: 'warn',
    reporters: ['json'],
    jsonReporter: { fileName: reportPath },
  };
}

/** This leaves conditions, comparisons, booleans, and methods such as `some` and `startsWith`. */
const excludedMutations = [
  'ArithmeticOperator',
  'ArrayDeclaration',
  'ArrowFunction',
  'AssignmentOperator',
  'BlockStatement',
  'CallExpression',
  'ObjectLiteral',
  'OptionalChaining',
  'Regex',
  'StringLiteral',
  'UnaryOperator',
  'UpdateOperator',
];
