import { checkIsEnvoyConfig } from './config-kind.ts';
import { parseConfigTree, type ConfigNode } from './config-tree.ts';
import { adviceRules } from './lint-advice-rules.ts';
import { warnOfBlindSpots, warnOfDoubts } from './lint-blind-spots.ts';
import { readEnvoyConfig } from './lint-model.ts';
import type { Finding, LintOptions, Rule } from './lint-rule.ts';
import { nameRules } from './lint-name-rules.ts';
import { transportRules } from './lint-transport-rules.ts';
import { validationRules } from './lint-validation-rules.ts';

export interface LintReport {
  readonly findings: readonly Finding[];
  /** What could not be checked, or is doubtful. */
  readonly warnings: readonly Warning[];
  readonly checked: { readonly tls_contexts: number };
}

type Warning = ConfigNode['place'] & { readonly message: string };

/**
 * Checks how an Envoy uses SDS. Takes a bootstrap (YAML or JSON) or a `/config_dump` response.
 * Throws CONFIG_INVALID if the text is not an Envoy configuration.
 */
export function lintEnvoyConfig(text: string, options: LintOptions = {}): LintReport {
  const root = parseConfigTree(text);
  checkIsEnvoyConfig(root);
  const warnings: Warning[] = [];
  const warn = (node: ConfigNode, message: string) =>
    void warnings.push({ ...node.place, message });
  const config = readEnvoyConfig(root, { readFile: options.readFile, warn });
  for (const context of config.contexts) {
    warnOfBlindSpots(config, context, warn);
    warnOfDoubts(context, warn);
  }
  if (config.contexts.length === 0 && !config.usesToken)
    warn(root, 'found no TLS context that uses the agent');
  for (const rule of adviceRules) warnings.push(...adviceOf(rule, rule.find(config, options)));
  const findings = lintRules
    .toSorted((a, b) => a.rule.localeCompare(b.rule))
    .flatMap((rule) =>
      [...rule.find(config, options)].map(({ place }) => ({
        rule: rule.rule,
        ...place,
        risk: rule.risk,
        fix: rule.fix,
      })),
    );
  return {
    findings: distinctInOrder(findings),
    warnings: distinctInOrder(warnings),
    checked: { tls_contexts: config.contexts.length },
  };
}

/** The rules whose findings mean that an Envoy is unsafe or broken. */
export const lintRules: readonly Rule[] = [...validationRules, ...nameRules, ...transportRules];

/** Returns one warning for each file, at the first of its nodes. */
function adviceOf({ rule, risk, fix }: Rule, nodes: Iterable<ConfigNode>): Warning[] {
  const places = distinctInOrder([...nodes].map((node) => node.place));
  return [...Map.groupBy(places, ({ file }) => file).values()].flatMap(([first, ...others]) => {
    const count = others.length === 0 ? '' : ` (${others.length + 1} places)`;
    return first === undefined ? [] : { ...first, message: `${rule}${count}: ${risk}; ${fix}` };
  });
}

function distinctInOrder<T extends ConfigNode['place']>(rows: readonly T[]): T[] {
  const distinct = new Map(rows.map((row) => [JSON.stringify(row), row]));
  return [...distinct.values()].sort(
    (a, b) => (a.file ?? '').localeCompare(b.file ?? '') || a.line - b.line,
  );
}
