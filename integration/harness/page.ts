import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from './project.ts';

/** Reads a page of the manual, for tests that follow its instructions. */
export function readPage(path: string) {
  const sections = readFileSync(join(projectRoot, path), 'utf8').split(/^## /m);
  const find = (heading: string, pattern: RegExp) => {
    const section = sections.find((each) => each.startsWith(`${heading}\n`));
    if (section === undefined) throw new Error(`${path} has no section "${heading}"`);
    return [...section.matchAll(pattern)].map(([, found = '']) => found);
  };
  return {
    /** The commands of a section, a string for each block. */
    commandsOf: (heading: string) => find(heading, /^ *```sh\n([^]*?)^ *```$/gm),
    /** The one-line commands of a section that follow a prompt. */
    consoleOf: (heading: string) => find(heading, /^ *\$ (.+)$/gm),
    /** The YAML blocks of a section. */
    yamlOf: (heading: string) => find(heading, /^```yaml\n([^]*?)^```$/gm),
    /** Returns a pattern for one of a section's samples of output, in which `…` stands for any text of a line. */
    outputOf(heading: string, index = 0): RegExp {
      const sample = find(heading, /^ *```text\n([^]*?)^ *```$/gm)[index];
      if (sample === undefined) throw new Error(`"${heading}" in ${path} shows no output`);
      const literal = sample.trim().replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');
      return new RegExp(literal.replaceAll('…', '.*').replaceAll(/\s+/g, '\\s+'));
    },
    /** The first line of each numbered step of a section. */
    stepsOf: (heading: string) => find(heading, /^\d+\. (.+)$/gm),
    /** The rows of a section's table, without its head. */
    tableOf: (heading: string) =>
      find(heading, /^\|(.+)\|$/gm)
        .slice(2)
        .map((row) => row.split('|').map((cell) => cell.trim())),
  };
}
