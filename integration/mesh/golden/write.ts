// Writes the golden file of each pod: Envoy's arguments and bootstrap, what the agent serves, and the nftables rules. With
// --check, it fails if a file differs. A larger part stands only where it first occurs, so a change to it shows once.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Document, visit } from 'yaml';
import { encodeMessage } from '../../../envoy/encode-message.ts';
import { findRecord } from '../../../mesh/webhook/pod-spec.ts';
import {
  bootstrapOf,
  envoyArgumentsOf,
  runRedirect,
} from '../../../testkit/mesh/sidecar-programs.ts';
import { goldenPods, type GoldenPod } from './pods.ts';
import { servedTo } from './served.ts';

const header = `# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
`;
const maxInlineLength = 150;
/** By a part's JSON. */
const firstPlaces = new Map<string, string>();

for (const [name, golden] of Object.entries(goldenPods)) {
  const path = join(import.meta.dirname, `${name}.yaml`);
  const text = header + toYaml(withoutRepeats(contentOf(golden), name));
  if (!process.argv.includes('--check')) writeFileSync(path, text);
  else if (!existsSync(path) || readFileSync(path, 'utf8') !== text) {
    process.stderr.write(`${path} differs: run npm run generate:golden, and review the change\n`);
    process.exitCode = 1;
  }
}

function contentOf(golden: GoldenPod): unknown {
  const { pod, variables } = golden;
  // Throws for a field that Envoy does not have.
  encodeMessage('envoy.config.bootstrap.v3.Bootstrap', bootstrapOf(pod));
  const text = JSON.stringify({
    arguments: envoyArgumentsOf(pod).slice(0, -1).join(' '),
    bootstrap: bootstrapOf(pod),
    served: servedTo(golden),
    rules: tablesOf(runRedirect(pod, 'echo', variables)),
  });
  return JSON.parse(text.replaceAll(findRecord(pod)?.drainSecret ?? 'RANDOM', 'RANDOM'));
}

/** Splits nft's input into tables, and those into chains and sets, without comments. */
function tablesOf(input: string) {
  const text = input
    .replaceAll(/#.*/g, '')
    .replaceAll(/\^ \d{10}/g, '^ RANDOM')
    .replaceAll(/\s+/g, (space) => (space.includes('\n') ? '\n' : ' '));
  return text.split(/^(?=table )/m).map((table) => ({
    name: /^table inet (\w+)/.exec(table)?.[1],
    parts: table.trim().split(/\n(?=chain |set )/),
  }));
}

/** `place` names the pod, and the named parts around the value. */
function withoutRepeats(value: unknown, place: string, key = ''): unknown {
  const json = JSON.stringify(value);
  if (json.length <= maxInlineLength) return value;
  const first = firstPlaces.get(json);
  if (first !== undefined) return `= ${first}`;
  const name = nameOf(value);
  const own = `${place}/${name ?? key}`;
  const isTaken = (one: string) => firstPlaces.values().some((other) => other === one);
  let unique = own;
  for (let count = 2; isTaken(unique); count++) unique = `${own}#${count}`;
  firstPlaces.set(json, unique);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value))
    return value.map((one, at) => withoutRepeats(one, place, `${key}.${at}`));
  const inner = name === undefined ? place : unique;
  return Object.fromEntries(
    Object.entries(value).map(([field, one]) => [field, withoutRepeats(one, inner, field)]),
  );
}

function nameOf(value: unknown): string | undefined {
  if (typeof value === 'string') return /^chain \w+/.exec(value)?.[0];
  const { name, object_key: key } = value as { name?: string; object_key?: string };
  return (name ?? key)?.replace(/^envoy\..*\./, '');
}

function toYaml(content: unknown): string {
  const document = new Document(content);
  visit(document, {
    Collection(_, node) {
      const json = JSON.stringify(node);
      node.flow = json.length <= maxInlineLength && !json.includes('\\n');
    },
  });
  return document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false });
}
