/** Builds the parts of a `filter_chain_matcher`, which chooses a connection's filter chain by name. */
import { typedConfig, type EnvoyMessage } from '../../envoy/messages.ts';

/** Returns one of Envoy's common network inputs. Envoy ignores its name, but a new name would change the grants listener. */
export function matchInput(type: string, fields: EnvoyMessage = {}): EnvoyMessage {
  return {
    name: 'call',
    typed_config: typedConfig(`envoy.extensions.matching.common_inputs.network.v3.${type}`, fields),
  };
}

export function inputMatches(input: EnvoyMessage, valueMatch: EnvoyMessage): EnvoyMessage {
  return { single_predicate: { input, value_match: valueMatch } };
}

export function allOf(...predicate: readonly EnvoyMessage[]): EnvoyMessage {
  return { and_matcher: { predicate } };
}

export function anyOf(...predicate: readonly EnvoyMessage[]): EnvoyMessage {
  return { or_matcher: { predicate } };
}

export function useChain(value: string): EnvoyMessage {
  return {
    action: { name: 'chain', typed_config: typedConfig('google.protobuf.StringValue', { value }) },
  };
}
