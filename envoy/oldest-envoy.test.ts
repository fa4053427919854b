import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { renderBootstrap } from './bootstrap.ts';
import { definitionOf } from './schema.ts';

/** Returns `MESSAGE.FIELD` for each field that is set in a message, at any depth. */
function fieldsOf(value: unknown, type: string): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, type));
  if (typeof value !== 'object' || type === 'google.protobuf.Struct') return [];
  const { '@type': url, ...members } = value as { '@type'?: string };
  const message = url?.split('/')[1] ?? type;
  return Object.entries<object>(members).flatMap(([name, member]) => {
    const field = definitionOf(message).fields.get(name) ?? assert.fail(name);
    const inner = field.shape === 'map' ? Object.values(member) : member;
    return [`${message}.${name}`, ...fieldsOf(inner, field.type)];
  });
}

test('renderBootstrap uses only fields that Envoy 1.28 is known to have', () => {
  const peers = ['spiffe://example.org/web', 'spiffe://example.org/shop/*'];
  const inbound = { app_address: 'localhost', app_port: 8080, allow: peers };
  const upstream = { host: 'db', remote_port: 8443, expect: peers, sni: 'db' };
  const text = renderBootstrap({
    node_id: 'web',
    inbound: [
      { ...inbound, port: 8443 },
      { ...inbound, port: 8444, protocol: 'tcp' },
    ],
    upstreams: [
      { ...upstream, port: 9000, peer_id_header: 'x-peer', max_requests_per_connection: 2 },
      { ...upstream, port: 9001, protocol: 'tcp' },
    ],
  });
  const used = new Set(fieldsOf(parse(text), 'envoy.config.bootstrap.v3.Bootstrap'));
  const list = readFileSync(new URL('../testkit/envoy/fields-1.28.txt', import.meta.url), 'utf8');
  assert.ok(used.size > 100);
  assert.deepEqual([...used.difference(new Set(list.split('\n')))], []);
});
