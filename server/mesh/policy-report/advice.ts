/**
 * Says how to allow a denied call. A rule opens every pod of its policy, so the advice names only a
 * policy that selects no other workload, and otherwise prints a new policy.
 */
import { hash } from 'node:crypto';
import { anyPort } from '../../../mesh/access/pod-access.ts';
import { plaintextCaller, type Access } from '../../../mesh/policy/decision.ts';
import { policyApiVersion } from '../../../mesh/policy/resource.ts';
import type { Pod } from '../model/facts.ts';
import { isDoubtful, isNaming, lastingLabels } from '../model/lasting-labels.ts';
import { stableName } from '../observations/fact.ts';
import type { CallersView } from '../policy/caller-index.ts';
import { isDefaultDeny, selectsAll } from './policy-mistakes.ts';
import { policyName } from '../policy/policy-set.ts';
import { flowText, requestRuleOf } from './policy-text.ts';
import type { Policy } from '../policy/resolve-policy.ts';

/** A running pod, or what is stored of a workload's last one. */
type Called = Pick<Pod, 'key' | 'namespace' | 'labels'> & Partial<Pick<Pod, 'workload'>>;

/** How to select the workload of a called pod. */
export interface Scope {
  /** Undefined if its pods have no label that lasts. */
  readonly podSelector: object | undefined;
  /** Other workloads that no label excludes. */
  readonly alsoSelected: readonly string[];
  /** Returns true if a policy that selects the pod selects no other workload. */
  isOnlyTarget(policy: Policy): boolean;
}

interface Denial {
  readonly pod: Called;
  readonly call: Access;
  readonly deciding: readonly Policy[];
  /** True if an installed policy enforces on the pod. */
  readonly isEnforced: boolean;
  readonly scope: Scope | undefined;
}

export function adviceFor(callers: CallersView, denial: Denial): string {
  const { pod, call, deciding } = denial;
  const http = call.request === undefined ? undefined : requestRuleOf(call.request);
  const rule = {
    from: [callers.callerFor(call.caller, pod.namespace)],
    ports: call.port === anyPort ? undefined : [call.port],
    http: http && [http],
  };
  const where = call.port === anyPort ? ' on all ports' : '';
  const purpose =
    call.caller === plaintextCaller
      ? `make the call mTLS; or, to admit every plaintext client${where},`
      : `to allow it${where},`;
  if (deciding.some(({ isPrivate }) => isPrivate))
    return `no policy of namespace ${pod.namespace} allows it; ${purpose} ask its team to add ${flowText(rule)} to a policy that selects only ${workloadOf(pod)}`;

  const scope = denial.scope ?? scopeByLabels(pod);
  const own = deciding.filter(
    (policy) => !policy.isClusterWide && !selectsAll(policy) && scope.isOnlyTarget(policy),
  );
  if (own.length > 0)
    return `no rule of policy ${namesOf(own, pod)} allows it; ${purpose} add ${flowText(rule)}`;
  const withRules = deciding.filter((policy) => !isDefaultDeny(policy));
  const names = namesOf(withRules.length > 0 ? withRules : deciding, pod);
  return `no rule of policy ${names} allows it; ${purpose} ${newPolicyAdvice(denial, scope, rule)}`;
}

function newPolicyAdvice({ pod, isEnforced }: Denial, scope: Scope, rule: object): string {
  const { podSelector, alsoSelected } = scope;
  const workload = workloadOf(pod);
  if (podSelector === undefined)
    return `give the pods of ${workload} a label of their own, and ask again`;
  // Beside an enforcing policy, one in mode Audit has no effect. Alone, one that enforces would deny all other callers.
  const spec = { podSelector, mode: isEnforced ? 'Enforce' : 'Audit', rules: [rule] };
  // The digest keeps the advice from replacing another policy.
  const digest = hash('sha256', JSON.stringify([podSelector, rule])).slice(0, 8);
  const words =
    workload
      .split('/')
      .at(-1)
      ?.toLowerCase()
      .match(/[a-z\d]+/g) ?? [];
  const name = `${['allow', ...words].join('-').slice(0, 54)}-${digest}`;
  const metadata = { name, namespace: pod.namespace };
  // kubectl reads a document that starts with a brace as JSON.
  const policy = JSON.stringify({
    apiVersion: policyApiVersion,
    kind: 'MeshPolicy',
    metadata,
    spec,
  });
  const others = alsoSelected.join(', ');
  return `${others && `and to ${others}, which no lasting label tells apart, `}apply ${policy}`;
}

/** Returns the scope that a pod's own labels give. Lists and events use it, because it reads no other workload. */
function scopeByLabels(pod: Called): Scope {
  const workload = workloadOf(pod);
  const lasting = lastingLabels(workload, pod.labels);
  const certain = lasting.filter((label) => !isDoubtful(workload, label));
  const labels = certain.length > 0 ? certain : lasting;
  const naming = labels.filter(([key]) => isNaming(key));
  return {
    podSelector: labels.length > 0 ? { matchLabels: Object.fromEntries(labels) } : undefined,
    alsoSelected: [],
    isOnlyTarget: ({ selector }) =>
      (naming.length > 0 ? naming : labels).every(([label]) =>
        selector.some(
          ({ key, operator, values }) => key === label && operator === 'In' && values.length === 1,
        ),
      ),
  };
}

/** The key of a stored pod is the name of its workload. */
function workloadOf({ workload, key }: Called): string {
  return stableName(workload ?? key);
}

function namesOf(policies: readonly Policy[], { namespace }: Called): string {
  const listed = policies.slice(0, maxNames).map((policy) => policyName(policy, namespace));
  const more = policies.length > maxNames ? [`${policies.length - maxNames} more`] : [];
  return [...listed, ...more].join(' or ');
}

const maxNames = 8;
