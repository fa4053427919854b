/** One file in Stryker's JSON report. */
export interface MutatedFile {
  readonly source: string;
  readonly mutants: readonly Mutant[];
}

export interface Mutant {
  readonly status: string;
  readonly replacement: string;
  /** The end is exclusive. */
  readonly location: { readonly start: Position; readonly end: Position };
}

/** Both count from 1. */
interface Position {
  readonly line: number;
  readonly column: number;
}

/** Returns a line with the file's counts, and one for each mutant that no test noticed. */
export function describeFile(path: string, { source, mutants }: MutatedFile): string[] {
  const unnoticed = mutants
    .filter(({ status }) => status === 'Survived' || status === 'NoCoverage')
    .toSorted((a, b) => a.location.start.line - b.location.start.line)
    .map(({ status, replacement, location: { start, end } }) => {
      const original = source.slice(offsetOf(source, start), offsetOf(source, end));
      const change = `${original} -> ${replacement}`.replaceAll(/\s+/g, ' ');
      return `  ${status === 'Survived' ? 'survived' : 'uncovered'} ${path}:${start.line}, ${change}`;
    });
  return [`${path}: ${describeCounts(mutants)}`, ...unnoticed];
}

/** A mutant also counts as killed if its tests hang or crash. */
export function describeCounts(mutants: readonly Mutant[]): string {
  const count = (wanted: string) => mutants.filter(({ status }) => status === wanted).length;
  const aborted = count('Timeout') + count('RuntimeError');
  const note = aborted === 0 ? '' : ` (${aborted} by a timeout or crash)`;
  const killed = count('Killed') + aborted;
  return `${killed} killed${note}, ${count('Survived')} survived, ${count('NoCoverage')} uncovered`;
}

function offsetOf(source: string, { line, column }: Position): number {
  const linesBefore = source.split('\n').slice(0, line - 1);
  const lineOffset = linesBefore.reduce((sum, text) => sum + text.length + 1, 0);
  return lineOffset + column - 1;
}
