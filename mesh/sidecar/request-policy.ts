/** Turns a pod's policies into the RBAC filter that authorizes each request on its HTTP ports. */
import { typedConfig, type Extension } from '../../envoy/messages.ts';
import type {
  Permission,
  Policy,
  Principal,
  RBAC,
  TypeMatcherStringMatcher,
} from '../../proto/gen/envoy-config.js';
import {
  anySegment,
  escapedSlashes,
  findNetwork,
  plaintextCaller,
  spansOf,
  type PortSpan,
  type RequestRule,
  type ResolvedPolicy,
  type ResolvedRule,
} from '../policy/decision.ts';
import { stateKeys } from './call-state.ts';
import { cidrRange } from './grants-matcher.ts';
import { extension } from './parts.ts';

type Policies = readonly Pick<ResolvedPolicy, 'rules'>[];

/** Returns the RBAC filter. `ownDomain` is the trust domain of a sidecar that also verifies callers of others. */
export function requestPolicy(
  enforced: Policies,
  audited: Policies,
  ownDomain?: string,
  blocked: readonly string[] = [],
): Extension {
  // With an enforcing policy, a request must match one of the rules. The server leaves blocked callers out of them.
  if (enforced.length > 0)
    return extension('filters.http.rbac', 'RBAC', { rules: rbacOf(enforced) });

  const refusesSome = ownDomain !== undefined || blocked.length > 0;
  return extension('filters.http.rbac', 'RBAC', {
    // Without one, every request of the own trust domain passes. A federated caller passes only where a policy names it.
    rules: refusesSome ? rbacWithoutPolicy(ownDomain, blocked) : undefined,
    // Shadow rules deny nothing. They only mark the requests that the policies in mode Audit would deny.
    shadow_rules: audited.length > 0 ? rbacOf(audited) : undefined,
  });
}

function rbacOf(policies: Policies): RBAC {
  // A rule without callers allows nobody, and Envoy would refuse it.
  const rules = policies.flatMap((one) => one.rules).filter(({ callers }) => callers.length > 0);
  const named = rules.map((rule, index) => [`rule ${index}`, rbacPolicyOf(rule)] as const);
  return { policies: Object.fromEntries(named) };
}

function rbacWithoutPolicy(ownDomain: string | undefined, blocked: readonly string[]): RBAC {
  const isOwn = callerMatches({
    prefix: ownDomain === undefined ? 'spiffe://' : `spiffe://${ownDomain}/`,
  });
  const isBlocked: Principal = {
    or_ids: {
      ids: blocked.map((id) => callerMatches(id.endsWith('/') ? { prefix: id } : { exact: id })),
    },
  };
  const principals: Principal[] = [
    callerMatches({ exact: plaintextCaller }),
    blocked.length === 0 ? isOwn : { and_ids: { ids: [isOwn, { not_id: isBlocked }] } },
  ];
  return { policies: { own: { principals, permissions: [{ any: true }] } } };
}

function rbacPolicyOf(rule: ResolvedRule): Policy {
  const { callers, http = [] } = rule;
  return {
    principals: callers.map(principalOf),
    permissions: [
      allOf(anyOrAll(spansOf(rule).map(portMatches)), anyOrAll(http.map(requestMatches))),
    ],
  };
}

function principalOf(caller: string): Principal {
  const network = findNetwork(caller);
  if (network === undefined) return callerMatches({ exact: caller });
  // Unlike `remote_ip`, this address comes from no header.
  const isFromNetwork: Principal = { direct_remote_ip: cidrRange(network) };
  return { and_ids: { ids: [callerMatches({ exact: plaintextCaller }), isFromNetwork] } };
}

function portMatches({ first, last }: PortSpan): Permission {
  if (first === last) return { destination_port: first };
  return { destination_port_range: { start: first, end: last + 1 } };
}

function requestMatches({ methods, path_prefix: prefix, path = '' }: RequestRule): Permission {
  const hasMethod = anyOrAll(
    methods.map((exact): Permission => ({ header: { name: ':method', string_match: { exact } } })),
  );
  if (prefix === '') return allOf(hasMethod);
  // A prefix matches whole segments: `/a` matches `/a` and `/a/b`, but not `/ab`.
  const hasPrefix = anyOrAll([{ exact: prefix }, { prefix: `${prefix}/` }].map(pathMatches));
  return allOf(hasMethod, path === '' ? hasPrefix : wholePathMatches(path), isUnambiguous);
}

/** A regular expression would exceed Envoy's limit on their size for a long path; a template has no such limit. */
function wholePathMatches(path: string): Permission {
  if (!path.includes(anySegment)) return pathMatches({ exact: path });
  const template = typedConfig(
    'envoy.extensions.path.match.uri_template.v3.UriTemplateMatchConfig',
    {
      path_template: path.replaceAll(anySegment, '*'),
    },
  );
  return allOf(
    {
      uri_template: {
        name: 'envoy.path.match.uri_template.uri_template_matcher',
        typed_config: template,
      },
    },
    { not_rule: pathMatches({ contains: '/;' }) },
  );
}

function pathMatches(path: TypeMatcherStringMatcher): Permission {
  return { url_path: { path } };
}

const isUnambiguous: Permission = {
  not_rule: anyOrAll(
    escapedSlashes.map((contains) => pathMatches({ contains, ignore_case: true })),
  ),
};

function callerMatches(match: TypeMatcherStringMatcher): Principal {
  return { filter_state: { key: stateKeys.caller, string_match: match } };
}

/** Matches if one of the rules does. An empty list matches everything, as an absent field of a policy does. */
function anyOrAll(rules: readonly Permission[]): Permission {
  return rules.length === 0 ? { any: true } : { or_rules: { rules } };
}

function allOf(...rules: readonly Permission[]): Permission {
  return { and_rules: { rules } };
}
