import { guide as agentGuide } from '../agent/cli/guide.ts';
import { guide as serverGuide } from '../server/cli/guide.ts';

/** The paragraph of `sigil help` about the package's other programs. */
export const otherProgramsText = `Two other programs run on Linux: sigil-server has the commands for entries, tokens and bundles, and
sigil-agent those for your own Envoy and the Workload API`;

/** Returns the other programs that have the command. Its second word decides if both have its first. */
export function programsWith(words: readonly string[]): string[] {
  const having = (count: number) => {
    const prefix = `${words.slice(0, count).join(' ')} `;
    return Object.entries({ 'sigil-server': serverGuide, 'sigil-agent': agentGuide })
      .filter(([, { examples }]) =>
        Object.keys(examples).some((path) => `${path} `.startsWith(prefix)),
      )
      .map(([name]) => name);
  };
  const exact = having(2);
  return exact.length > 0 ? exact : having(1);
}
