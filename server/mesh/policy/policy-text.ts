import type { Labels } from '../../../common/kube/kube-object.ts';
import { oneLine } from '../../../common/text/one-line.ts';
import { policyApiVersion, type PolicyCaller } from '../../../mesh/policy/resource.ts';

interface PolicyDraft {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Labels;
  /** Printed as comments above the policy. */
  readonly notes: readonly string[];
  readonly rules: readonly RuleDraft[];
}

export interface RuleDraft {
  readonly from: readonly PolicyCaller[];
  readonly ports: readonly number[];
  /** If set, the rule is commented out, and this warning is printed above it. */
  readonly warning?: string;
}

/** Returns a policy in mode Audit as a YAML document. */
export function policyText({ namespace, name, labels, notes, rules }: PolicyDraft): string {
  const ruleLines = rules.flatMap(({ from, ports, warning }) => {
    const lines = [
      '- from:',
      ...from.map((one) => `    - ${callerText(one)}`),
      `  ports: [${ports.join(', ')}]`,
    ];
    return warning === undefined ? lines : [`WARNING: ${warning}`, ...lines].map(commentOf);
  });
  const lines = [
    ...notes.map(commentOf),
    `apiVersion: ${policyApiVersion}`,
    'kind: MeshPolicy',
    `metadata: ${flowMap({ name, namespace })}`,
    'spec:',
    `  podSelector: { matchLabels: ${flowMap(labels)} }`,
    '  mode: Audit',
    rules.some(({ warning }) => warning === undefined) ? '  rules:' : '  # rules:',
    ...ruleLines.map((line) => `    ${line}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns a YAML comment that no text can end. */
export function commentOf(text: string): string {
  return `# ${oneLine(text)}`;
}

/** Formats a caller as one line of YAML, such as `{ serviceAccount: web }`. */
export function callerText(caller: PolicyCaller): string {
  return flowMap(caller);
}

function flowMap(map: Readonly<Record<string, string | true | undefined>>): string {
  const pairs = Object.entries(map).map(([key, value]) => `${scalar(key)}: ${scalar(value)}`);
  return `{ ${pairs.join(', ')} }`;
}

/** Formats a YAML scalar. Quotes a string that kubectl's YAML 1.1 parser would read as another type. */
function scalar(value: string | true | undefined): string {
  const isPlain =
    typeof value === 'string' &&
    /^[a-z][-\w./]*$/i.test(value) &&
    !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return isPlain ? value : oneLine(JSON.stringify(value));
}
