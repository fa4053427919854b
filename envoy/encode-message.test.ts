import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Listener } from '../proto/gen/envoy-config.js';
import { decodeMessage } from '../testkit/envoy/decode-message.ts';
import { encodeMessage } from './encode-message.ts';
import { extension } from './messages.ts';

const type = 'envoy.config.listener.v3.Listener';

test('encodeMessage keeps fields that no builder uses yet', () => {
  const tls = extension('transport_sockets.tls', 'DownstreamTlsContext', { require_sni: false });
  const listener: Listener = {
    listener_filters_timeout: '1.5s',
    traffic_direction: 'INBOUND',
    filter_chains: [{ filter_chain_match: { destination_port: 80 }, transport_socket: tls }],
  };
  for (const form of ['struct', 'binary'] as const)
    assert.deepEqual(decodeMessage(type, encodeMessage(type, listener, form)), listener);
});

test('a misspelled field of an extension fails both the type check and encodeMessage', () => {
  // @ts-expect-error Without `rules`, Envoy would allow every request.
  const filter = extension('filters.http.rbac', 'RBAC', { rulez: {}, shadow_rules: {} });
  assert.throws(
    () => encodeMessage('envoy.config.core.v3.TypedExtensionConfig', filter),
    /rbac\.v3\.RBAC has no field rulez/,
  );
});

const mistakes: [Listener, RegExp][] = [
  // @ts-expect-error A misspelled field.
  [{ name: 'a', stat_prefx: 'a' }, /Listener has no field stat_prefx/],
  // @ts-expect-error A deprecated field.
  [{ reuse_port: true }, /Listener has no field reuse_port/],
  // @ts-expect-error An unknown value of an enum.
  [{ traffic_direction: 'INWARD' }, /traffic_direction must be of type/],
  // @ts-expect-error A duration without a unit.
  [{ listener_filters_timeout: 5 }, /listener_filters_timeout must be of type/],
  // @ts-expect-error A number for a string.
  [{ name: 0 }, /name must be of type string/],
  // @ts-expect-error A message for a list.
  [{ filter_chains: {} }, /filter_chains must be a list/],
  // @ts-expect-error An unknown extension.
  [{ listener_filters: [extension('filters.listener.none', 'None')] }, /None is not in/],
  [{ address: { socket_address: { port_value: NaN } } }, /port_value must be of type uint32/],
  [{ address: { socket_address: {}, pipe: {} } }, /only one of socket_address and pipe/],
];
for (const [listener, error] of mistakes)
  test(`encodeMessage throws "${error.source}"`, () =>
    assert.throws(() => encodeMessage(type, listener), error));
