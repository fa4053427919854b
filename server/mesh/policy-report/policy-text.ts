import { oneLine } from '../../../common/text/one-line.ts';
import { cutMark } from '../../../mesh/connections/requests.ts';
import { policyApiVersion } from '../../../mesh/policy/resource.ts';
import { requestSchema } from '../../../mesh/policy/schema.ts';

export interface PolicyDraft {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly podSelector: unknown;
  readonly mode: 'Audit' | 'Enforce';
  /** Printed as comments above the policy. */
  readonly notes: string[];
  readonly rules: RuleDraft[];
}

export interface RuleDraft {
  readonly rule: { readonly from: readonly object[]; readonly [field: string]: unknown };
  /** Printed as a comment above the rule. */
  readonly note?: string | undefined;
  /** If true, the rule itself is a comment. */
  readonly isWithheld?: boolean;
}

/** Returns a policy as a YAML document. */
export function policyText({ metadata, podSelector, mode, notes, rules }: PolicyDraft): string {
  const ruleLines = rules.flatMap(({ rule: { from, ...rest }, note, isWithheld }) => {
    const lines = [
      '- from:',
      ...from.map((one) => `    - ${flowText(one)}`),
      ...pairsOf(rest).map((pair) => `  ${pair}`),
    ];
    return [...(note ? [commentOf(note)] : []), ...(isWithheld ? lines.map(commentOf) : lines)];
  });
  const lines = [
    ...notes.map(commentOf),
    `apiVersion: ${policyApiVersion}`,
    'kind: MeshPolicy',
    `metadata: ${flowText(metadata)}`,
    'spec:',
    `  podSelector: ${flowText(podSelector)}`,
    `  mode: ${mode}`,
    ...(rules.length === 0
      ? []
      : [rules.every((one) => one.isWithheld) ? '  # rules:' : '  rules:']),
    ...ruleLines.map((line) => `    ${line}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns a YAML comment that no text can end. */
export function commentOf(text: string): string {
  return `# ${oneLine(text)}`;
}

/** Formats a value as one line of YAML, such as `{ serviceAccount: web }`. */
export function flowText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(flowText).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return scalar(value);
  const pairs = pairsOf(value);
  return pairs.length === 0 ? '{}' : `{ ${pairs.join(', ')} }`;
}

/** Returns the narrowest valid item of `http` that allows a reported request; undefined if not even its method is known. */
export function requestRuleOf(request: string): object | undefined {
  const [method = '', path = ''] = request.split(' ');
  const methods = [method];
  const isCut = path.endsWith(cutMark);
  const segments = (isCut ? path.slice(0, -cutMark.length) : path).split('/');
  const prefixes = segments.map((_, cut) => segments.slice(0, segments.length - cut).join('/'));
  return [
    ...(isCut ? [] : [{ methods, path }]),
    ...prefixes.map((pathPrefix) => ({ methods, pathPrefix })),
    { methods },
  ].find((one) => requestSchema.safeParse(one).success);
}

function pairsOf(map: object): string[] {
  return Object.entries(map)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${scalar(key)}: ${flowText(value)}`);
}

/** Formats a YAML scalar. Quotes a string that kubectl's YAML 1.1 parser would read as another type. */
function scalar(value: unknown): string {
  const isPlain =
    typeof value === 'string' &&
    /^[a-z/][-\w./]*$/i.test(value) &&
    !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return isPlain ? value : oneLine(JSON.stringify(value));
}
