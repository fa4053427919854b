/** Builds the parts of a `filter_chain_matcher`, which chooses a connection's filter chain by name. */
import { typedConfig, type MessageOf, type Extension } from '../../envoy/messages.ts';
import type {
  FilterStateInput,
  Matcher_OnMatch,
  StringMatcher,
  Matcher_MatcherList_Predicate as Predicate,
} from '../../proto/gen/envoy-config.js';

/** Returns one of Envoy's common network inputs. Envoy ignores its name, but a new name would change the grants listener. */
export function matchInput(
  type: MessageOf<'matching.common_inputs.network'>,
  fields?: FilterStateInput,
): Extension {
  return {
    name: 'call',
    typed_config: typedConfig(`envoy.extensions.matching.common_inputs.network.v3.${type}`, fields),
  };
}

export function inputMatches(input: Extension, valueMatch: StringMatcher): Predicate {
  return { single_predicate: { input, value_match: valueMatch } };
}

export function allOf(...predicate: readonly Predicate[]): Predicate {
  return { and_matcher: { predicate } };
}

export function anyOf(...predicate: readonly Predicate[]): Predicate {
  return { or_matcher: { predicate } };
}

export function useChain(value: string): Matcher_OnMatch {
  return {
    action: { name: 'chain', typed_config: typedConfig('google.protobuf.StringValue', { value }) },
  };
}
