import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { deltaRequestCodec as codec, maxNames } from './delta-request.ts';

const { DeltaDiscoveryRequest } = envoy.extract;

function decodeInParts(bytes: Uint8Array, partBytes = 16_384) {
  const decoder = codec.decodeParts(bytes.length);
  let peakBytes = 0;
  for (let at = 0; at < bytes.length; at += partBytes) {
    decoder.push(bytes.subarray(at, at + partBytes));
    peakBytes = Math.max(peakBytes, decoder.heldBytes);
  }
  return { request: decoder.finish(), peakBytes };
}

test('deltaRequestCodec decodes as protobufjs does, however the request is split', () => {
  const unknownNumber = Buffer.of(15 * 8, 0x80, 1);
  const bytes = Buffer.concat([
    codec
      .encode({ node: Buffer.alloc(300, 7), resource_names_subscribe: ['mesh direct', '', 'b/3'] })
      .finish(),
    unknownNumber,
    codec
      .encode({
        resource_names_subscribe: ['x'.repeat(128)],
        initial_resource_versions: [{ key: 'a', value: 'b' }],
        response_nonce: '7',
        error_detail: { message: 'refused' },
      })
      .finish(),
  ]);
  const expected = DeltaDiscoveryRequest.decode(bytes);
  assert.deepEqual(codec.decode(bytes), expected);
  for (let size = 1; size < bytes.length; size++)
    assert.deepEqual(decodeInParts(bytes, size).request, expected);
});

test('deltaRequestCodec keeps exactly the newest names, in memory that does not grow with the rest', () => {
  const total = 3 * maxNames;
  const names = Array.from({ length: total }, (_, at) => `10.0.0.1:80/${(at * 7919) % total}`);
  const { request, peakBytes } = decodeInParts(
    codec.encode({ resource_names_subscribe: names }).finish(),
  );
  const kept = request.resource_names_subscribe;
  assert.equal(new Set(kept).size, maxNames);
  assert.ok(kept.every((name) => Number(name.split('/')[1]) >= total - maxNames));
  assert.ok(peakBytes < 6 * 2 ** 20, String(peakBytes));
});

for (const [what, bytes, code] of [
  ['a truncated field', Buffer.of(26, 5, 1), 'INVALID_ARGUMENT'],
  ['an endless number', Buffer.alloc(11, 0x80), 'INVALID_ARGUMENT'],
  [
    'a long name',
    codec.encode({ resource_names_subscribe: ['x'.repeat(129)] }).finish(),
    'INVALID_ARGUMENT',
  ],
  ['a group', Buffer.of(11, 12), 'INVALID_ARGUMENT'],
  [
    'a node of over 4 MiB',
    codec.encode({ node: Buffer.alloc(2 ** 22) }).finish(),
    'RESOURCE_EXHAUSTED',
  ],
  ['100,001 empty versions', Buffer.alloc(200_002, Buffer.of(42, 0)), 'RESOURCE_EXHAUSTED'],
] as const)
  test(`deltaRequestCodec refuses a request with ${what}`, () => {
    assert.throws(() => decodeInParts(bytes), { code });
  });
