/** Turns a pod's policies into the RBAC filter that authorizes each request on its HTTP ports. */
import type { EnvoyMessage } from '../../envoy/messages.ts';
import {
  escapedSlashes,
  plaintextCaller,
  type RequestRule,
  type ResolvedPolicy,
  type ResolvedRule,
} from '../policy/decision.ts';
import { stateKeys } from './call-state.ts';
import { extension } from './parts.ts';

type Policies = readonly Pick<ResolvedPolicy, 'rules'>[];

/** Returns the RBAC filter. `ownDomain` is the trust domain of a sidecar that also verifies callers of others. */
export function requestPolicy(
  enforced: Policies,
  audited: Policies,
  ownDomain?: string,
): EnvoyMessage {
  // With an enforcing policy, a request must match one of the rules.
  if (enforced.length > 0)
    return extension('filters.http.rbac', 'RBAC', { rules: rbacOf(enforced) });

  // Without one, every request of the own trust domain passes. A federated caller passes only where a policy names it.
  const fields: Record<string, EnvoyMessage> = {};
  if (ownDomain !== undefined) fields['rules'] = rbacOfDomain(ownDomain);

  // Shadow rules deny nothing. They only mark the requests that the policies in mode Audit would deny.
  if (audited.length > 0) fields['shadow_rules'] = rbacOf(audited);
  return extension('filters.http.rbac', 'RBAC', fields);
}

function rbacOf(policies: Policies): EnvoyMessage {
  // A rule without callers allows nobody, and Envoy would refuse it.
  const rules = policies.flatMap((one) => one.rules).filter(({ callers }) => callers.length > 0);
  const named = rules.map((rule, index) => [`rule ${index}`, rbacPolicyOf(rule)] as const);
  return { policies: Object.fromEntries(named) };
}

function rbacOfDomain(trustDomain: string): EnvoyMessage {
  const principals = [
    callerMatches({ exact: plaintextCaller }),
    callerMatches({ prefix: `spiffe://${trustDomain}/` }),
  ];
  return { policies: { own: { principals, permissions: [{ any: true }] } } };
}

function rbacPolicyOf({ callers, ports, http = [] }: ResolvedRule): EnvoyMessage {
  const isToPort = anyOrAll(ports.map((port) => ({ destination_port: port })));
  return {
    principals: callers.map((exact) => callerMatches({ exact })),
    permissions: [allOf(isToPort, anyOrAll(http.map(requestMatches)))],
  };
}

function requestMatches({ methods, path_prefix: prefix }: RequestRule): EnvoyMessage {
  const hasMethod = methods.map((exact) => ({
    header: { name: ':method', string_match: { exact } },
  }));
  // A prefix matches whole segments: `/a` matches `/a` and `/a/b`, but not `/ab`.
  const paths = prefix === '' ? [] : [{ exact: prefix }, { prefix: `${prefix}/` }];
  const hasPath = paths.length === 0 ? [] : [anyOrAll(paths.map(pathMatches)), isUnambiguous];
  return allOf(anyOrAll(hasMethod), ...hasPath);
}

function pathMatches(path: EnvoyMessage): EnvoyMessage {
  return { url_path: { path } };
}

const isUnambiguous = {
  not_rule: anyOrAll(
    escapedSlashes.map((contains) => pathMatches({ contains, ignore_case: true })),
  ),
};

function callerMatches(match: EnvoyMessage): EnvoyMessage {
  return { filter_state: { key: stateKeys.caller, string_match: match } };
}

/** Matches if one of the rules does. An empty list matches everything, as an absent field of a policy does. */
function anyOrAll(rules: readonly EnvoyMessage[]): EnvoyMessage {
  return rules.length === 0 ? { any: true } : { or_rules: { rules } };
}

function allOf(...rules: readonly EnvoyMessage[]): EnvoyMessage {
  return { and_rules: { rules } };
}
