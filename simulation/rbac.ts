// Evaluates the configuration of Envoy's RBAC filter, as far as sidecars use it.
import type { CidrRange } from '../proto/gen/envoy-config.js';
import { decodeMessage } from '../testkit/envoy/decode-message.ts';
import { isInNetwork, type Call } from './policies.ts';

interface Rbac {
  readonly rules?: {
    readonly policies: Record<string, Record<'principals' | 'permissions', readonly Matcher[]>>;
  };
}

/** A principal or a permission. It has exactly one field. */
interface Matcher {
  readonly any?: true;
  readonly and_rules?: { readonly rules: readonly Matcher[] };
  readonly or_rules?: { readonly rules: readonly Matcher[] };
  readonly not_rule?: Matcher;
  readonly and_ids?: { readonly ids: readonly Matcher[] };
  readonly or_ids?: { readonly ids: readonly Matcher[] };
  readonly not_id?: Matcher;
  readonly direct_remote_ip?: CidrRange;
  readonly uri_template?: { readonly typed_config: { readonly path_template: string } };
  readonly destination_port_range?: { readonly start: number; readonly end: number };
  readonly destination_port?: number;
  readonly filter_state?: { readonly key: string; readonly string_match: StringMatcher };
  readonly header?: { readonly name: string; readonly string_match: StringMatcher };
  readonly url_path?: { readonly path: StringMatcher };
}

type StringMatcher =
  | { readonly exact: string }
  | { readonly prefix: string }
  | { readonly contains: string; readonly ignore_case?: true };

/** Decodes a served filter, and returns a function that says whether a request passes it. */
export function parseRbac(filter: Uint8Array): (call: Call) => boolean {
  const config = decodeMessage('envoy.config.core.v3.TypedExtensionConfig', filter).typed_config;
  const { rules } = config as Rbac;
  return (call) =>
    rules === undefined ||
    Object.values(rules.policies).some(({ principals, permissions }) =>
      [principals, permissions].every((list) => list.some((one) => matches(one, call))),
    );
}

export function isFrom({ address_prefix, prefix_len }: CidrRange, { caller }: Call): boolean {
  return isInNetwork(`${address_prefix}/${prefix_len}`, caller.address);
}

/** Throws for a matcher that it does not know. */
function matches(matcher: Matcher, call: Call): boolean {
  const { any, and_rules, or_rules, destination_port, filter_state, header, url_path } = matcher;
  const {
    and_ids,
    or_ids,
    direct_remote_ip,
    destination_port_range: range,
    uri_template,
  } = matcher;
  if (any) return true;
  if (and_ids) return and_ids.ids.every((one) => matches(one, call));
  if (or_ids) return or_ids.ids.some((one) => matches(one, call));
  if (matcher.not_id) return !matches(matcher.not_id, call);
  if (direct_remote_ip) return isFrom(direct_remote_ip, call);
  if (range) return range.start <= call.port && call.port < range.end;
  if (uri_template) {
    const pattern = uri_template.typed_config.path_template.replaceAll('*', '[^/]+');
    return new RegExp(`^${pattern}$`).test(call.request?.path ?? '');
  }
  if (and_rules) return and_rules.rules.every((one) => matches(one, call));
  if (or_rules) return or_rules.rules.some((one) => matches(one, call));
  if (matcher.not_rule) return !matches(matcher.not_rule, call);
  if (destination_port !== undefined) return destination_port === call.port;
  if (filter_state?.key === 'sigil.caller') return fits(filter_state.string_match, call.caller.id);
  if (header?.name === ':method') return fits(header.string_match, call.request?.method);
  if (url_path) return fits(url_path.path, call.request?.path);
  throw new TypeError(`simulation/rbac.ts cannot evaluate ${JSON.stringify(matcher)}`);
}

function fits(matcher: StringMatcher, text = ''): boolean {
  if ('exact' in matcher) return text === matcher.exact;
  if ('prefix' in matcher) return text.startsWith(matcher.prefix);
  const fold = (one: string) => (matcher.ignore_case ? one.toLowerCase() : one);
  return fold(text).includes(fold(matcher.contains));
}
