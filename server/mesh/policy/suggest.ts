import type { Labels } from '../../../common/kube/kube-object.ts';
import { plaintextCaller } from '../../../mesh/policy/decision.ts';
import type { ClusterMesh } from '../cluster-mesh.ts';
import { foreignDomainsOf } from '../model/federation.ts';
import type { Connection } from '../report/connection-log.ts';
import { referenceOf } from './caller-index.ts';
import { observedWorkloads, type ObservedWorkload } from './observed-workloads.ts';
import { callerText, commentOf, policyText, type RuleDraft } from './policy-text.ts';
import { callerOf } from './verdict.ts';

type Mesh = Pick<ClusterMesh, 'objects' | 'observations' | 'callers' | 'trustDomain'>;

/** Returns a YAML document for each workload of a namespace: a policy that allows the mTLS calls that it accepted since `sinceMs`. */
export function suggestPolicies(mesh: Mesh, namespace: string, sinceMs: number): string[] {
  const workloads = observedWorkloads(mesh, namespace, sinceMs);
  const byShortName = Map.groupBy(workloads, ({ name }) => name.split('/')[2]);
  return workloads.map((workload) => {
    const [, kind = '', name = ''] = workload.name.split('/');
    const { labels, alsoSelected } = selectorFor(workload, workloads);
    if (Object.keys(labels).length === 0)
      return `${commentOf(`WARNING: no policy for ${kind} ${name}: its pods share no label to select them by.`)}\n`;
    const rules = rulesFor(mesh, namespace, workload.calls);
    const unregistered = new Set(
      rules
        .flatMap(({ from }) => from.map((caller) => referenceOf(caller, namespace)))
        .filter((reference) => mesh.callers.resolve(reference).length === 0),
    );
    const notes = [
      `${kind} ${name}`,
      ...(rules.length === 0 ? ['No call was seen, so this policy allows nobody.'] : []),
      ...alsoSelected.map(
        (other) => `WARNING: the selector also matches ${other}; give their pods distinct labels.`,
      ),
      ...foreignDomainsOf(mesh.trustDomain, workload.calls.map(callerOf)).map(
        (domain) =>
          `WARNING: only an enforcing policy admits the callers of ${domain}, so do not replace one by this in mode Audit.`,
      ),
      ...[...unregistered].map(
        (caller) => `WARNING: ${caller} is not registered now, and is denied until it is.`,
      ),
    ];
    const isUnique = byShortName.get(name)?.length === 1;
    return policyText({
      namespace,
      name: isUnique ? name : `${name}-${kind.toLowerCase()}`,
      labels,
      notes,
      rules,
    });
  });
}

/** Callers that used the same ports share a rule. */
function rulesFor({ callers }: Mesh, namespace: string, calls: readonly Connection[]): RuleDraft[] {
  const portsOf = (group: readonly Connection[]) =>
    [...new Set(group.map(({ port }) => port))].sort((a, b) => a - b);
  const { mtls = [], plaintext = [] } = Object.groupBy(calls, (call) =>
    callerOf(call) === plaintextCaller ? 'plaintext' : 'mtls',
  );
  const policyCallerOf = (call: Connection) => callers.callerFor(callerOf(call), namespace);
  const grants = [...Map.groupBy(mtls, (call) => callerText(policyCallerOf(call)))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, group]) => ({ from: group.slice(0, 1).map(policyCallerOf), ports: portsOf(group) }));
  const rules = [...Map.groupBy(grants, ({ ports }) => ports.join()).values()].flatMap((group) =>
    chunks(
      group.flatMap(({ from }) => from),
      maxCallersPerRule,
    ).map((from) => ({ from, ports: group[0]?.ports ?? [] })),
  );
  if (plaintext.length === 0) return rules;
  const names = new Set(plaintext.map(({ from }) => from.workload || 'unknown clients'));
  const more = names.size > maxNames ? ` and ${names.size - maxNames} more` : '';
  const warning = `plaintext calls came from ${[...names].sort().slice(0, maxNames).join(', ')}${more}. This rule would admit every plaintext client.`;
  return [...rules, { from: [{ plaintext: true }], ports: portsOf(plaintext), warning }];
}

/** Prefers the labels that name an application, because others may change with its next release. */
function selectorFor(workload: ObservedWorkload, all: readonly ObservedWorkload[]) {
  const [first = {}] = workload.labels;
  const shared = Object.entries(first)
    .filter(
      ([key, value]) =>
        !changingLabel.test(key) && workload.labels.every((one) => one[key] === value),
    )
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const selectorOf = (pairs: typeof shared) => {
    const matches = (labels: Labels) => pairs.every(([key, value]) => labels[key] === value);
    const others = all.filter((other) => other !== workload && other.labels.some(matches));
    return { labels: Object.fromEntries(pairs), alsoSelected: others.map(({ name }) => name) };
  };
  const naming = shared.filter(([key]) => namingLabel.test(key));
  const [short, full] = [selectorOf(naming), selectorOf(shared)];
  return naming.length > 0 && short.alsoSelected.length === full.alsoSelected.length ? short : full;
}

function chunks<T>(items: readonly T[], size: number): T[][] {
  return [...Map.groupBy(items, (_, index) => Math.floor(index / size)).values()];
}

const maxNames = 100;
/** As in the CRD. */
const maxCallersPerRule = 256;
const namingLabel = /^(app|k8s-app|name|component|app\.kubernetes\.io\/(name|instance|component))$/;
const changingLabel =
  /(^|\/)(chart|controller-uid|job-name|job-completion-index|pod-name|pod-index|pod-template-generation)$|-hash$|^app\.kubernetes\.io\/version$/;
