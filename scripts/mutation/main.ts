// scripts/test-mutation.sh runs this as `main.ts STRYKER COPY_OF_THE_TREE [FILE[:FROM-TO] …]`.
// Survivors do not fail the run, because some mutants behave exactly as the original does.
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { selectGuards } from './guards.ts';
import { describeCounts, describeFile, type Mutant } from './report.ts';
import { runStryker } from './stryker.ts';

try {
  main(process.argv.slice(2));
} catch (error) {
  console.error(`test:mutation: ${messageOf(error)}`);
  process.exitCode = 1;
}

function main([program, tree, ...targets]: readonly string[]): void {
  if (program === undefined || tree === undefined) throw new Error('start it with npm run');
  const mutants: Mutant[] = [];
  const failed: string[] = [];
  for (const group of selectGuards(targets)) {
    console.log(`\n== ${group.tests.join(' ')} (at ${Math.round(process.uptime())} s)`);
    const results = runStryker(program, tree, group);
    if (results === undefined) failed.push(...group.files);
    for (const [path, file] of Object.entries(results ?? {})) {
      console.log(describeFile(path, file).join('\n'));
      mutants.push(...file.mutants);
    }
  }
  console.log(`\nTotal: ${describeCounts(mutants)}, in ${Math.round(process.uptime())} s`);
  if (failed.length > 0) throw new Error(`Stryker failed for ${failed.join(', ')}`);
}
