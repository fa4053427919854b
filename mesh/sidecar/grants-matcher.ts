/** Builds the matcher that chooses the chain of a call's grant. A call without a chain is closed, and logged as denied. */
import { typedConfig, type Extension } from '../../envoy/messages.ts';
import type {
  CidrRange,
  Matcher,
  Matcher_MatcherList_Predicate as Predicate,
  Matcher_MatcherList_FieldMatcher as FieldMatcher,
} from '../../proto/gen/envoy-config.js';
import type { PortSpan } from '../policy/decision.ts';
import { parseGrant, prefixOf } from '../policy/grants.ts';
import { stateKeys } from './call-state.ts';
import { allOf, inputMatches, matchInput, useChain } from './chain-matcher.ts';

/**
 * The longest prefix of the call wins, so a blocked SPIFFE ID beats a shared grant. Only a call that has no prefix is
 * tried against each distinct condition of the conditional grants.
 */
export function grantsMatcher(chains: readonly string[], blocked: readonly string[]): Matcher {
  const all = chains.map((chain) => ({ chain, ...parseGrant(prefixOf(chain)) }));
  const byPrefix = callStartsWith([
    // Envoy refuses an empty map. No call starts with `nobody`.
    ['nobody', 'nobody'],
    ...all
      .filter((one) => !one.isConditional)
      .map(({ chain }) => [prefixOf(chain), chain] as const),
    // No chain has this name.
    ...blocked.map((id) => [id.endsWith('/') ? id : `${id} `, 'blocked'] as const),
  ]);
  const conditions = Map.groupBy(
    all.filter((one) => one.isConditional),
    ({ network, ports }) => JSON.stringify([network, ports]),
  );
  if (conditions.size === 0) return byPrefix;
  const matchers = [...conditions.values()].map((group): FieldMatcher => {
    const { network, ports } = group[0] ?? {};
    const tests = [...(ports ? [isToPorts(ports)] : []), ...(network ? [isFrom(network)] : [])];
    return {
      predicate: tests.length === 1 ? tests[0] : allOf(...tests),
      on_match: {
        matcher: callStartsWith(group.map(({ caller, chain }) => [`${caller} `, chain])),
      },
    };
  });
  return { ...byPrefix, on_no_match: { matcher: { matcher_list: { matchers } } } };
}

/** Returns Envoy's `CidrRange`. */
export function cidrRange(cidr: string): CidrRange {
  const [address, bits] = cidr.split('/');
  return { address_prefix: address, prefix_len: Number(bits) };
}

/** Returns a regular expression for the decimal numbers of a range. Matchers of connections cannot compare numbers. */
export function rangePattern({ first, last }: PortSpan): string {
  const parts: string[] = [];
  for (let start = first; start <= last;) {
    // Each part varies one digit within a range, and all digits after it freely.
    let unit = 1;
    while (start > 0 && start % (unit * 10) === 0 && start + unit * 10 - 1 <= last) unit *= 10;
    const digit = (start / unit) % 10;
    const steps = Math.min(10 - digit, Math.floor((last - start + 1) / unit));
    const head = String(start / unit).slice(0, -1);
    parts.push(`${head}[${digit}-${digit + steps - 1}]${'[0-9]'.repeat(Math.log10(unit))}`);
    start += steps * unit;
  }
  return parts.join('|');
}

function callStartsWith(entries: readonly (readonly [prefix: string, chain: string])[]): Matcher {
  const map = Object.fromEntries(entries.map(([prefix, chain]) => [prefix, useChain(chain)]));
  return {
    matcher_tree: {
      input: matchInput('FilterStateInput', { key: stateKeys.call }),
      prefix_match_map: { map },
    },
  };
}

function isToPorts(ports: PortSpan): Predicate {
  return inputMatches(matchInput('DestinationPortInput'), {
    safe_regex: { google_re2: {}, regex: rangePattern(ports) },
  });
}

function isFrom(cidr: string): Predicate {
  const config = typedConfig('envoy.extensions.matching.input_matchers.ip.v3.Ip', {
    cidr_ranges: [cidrRange(cidr)],
    stat_prefix: 'grants',
  });
  const match: Extension = { name: 'network', typed_config: config };
  return { single_predicate: { input: matchInput('SourceIPInput'), custom_match: match } };
}
