import assert from 'node:assert/strict';
import protobuf from 'protobufjs/minimal.js';
import { definitionOf } from '../../envoy/schema.ts';
import type { Messages } from '../../proto/gen/envoy-config.js';

/** Decodes a served message into its JSON form, as the builders write it. Throws for a field that Envoy does not have. */
export function decodeMessage<Name extends keyof Messages>(type: Name, bytes: Uint8Array) {
  return readFields(type, bytes) as Messages[Name];
}

function readFields(type: string, bytes: Uint8Array): Record<string, unknown> {
  const message: Record<string, unknown> = {};
  const reader = protobuf.Reader.create(bytes);
  const { fields } = definitionOf(type);
  while (reader.pos < reader.len) {
    const number = reader.uint32() >>> 3;
    const field =
      fields.values().find((one) => one.number === number) ??
      assert.fail(`${type} has no field ${number}`);
    if (field.shape === 'map') {
      const entry = protobuf.Reader.create(reader.bytes());
      const map = (message[field.name] ??= {}) as Record<string, unknown>;
      map[entry.skip(1).string()] = readValue(field.type, entry.skip(1));
    } else if (field.shape === 'list')
      ((message[field.name] ??= []) as unknown[]).push(readValue(field.type, reader));
    else message[field.name] = readValue(field.type, reader);
  }
  return message;
}

function readValue(type: string, reader: protobuf.Reader): unknown {
  if (type === 'string' || type === 'bool' || type === 'bytes' || type === 'double')
    return reader[type]();
  if (/^u?int/.test(type)) return Number(reader.int64());
  const { isEnum, isWrapper, fields } = definitionOf(type);
  if (isEnum) {
    const number = reader.int32();
    return fields.values().find((one) => one.number === number)?.name;
  }
  const message = readFields(type, reader.bytes());
  if (isWrapper) return message['value'] ?? (type.endsWith('.BoolValue') ? false : 0);
  switch (type) {
    case 'google.protobuf.Duration':
      return `${Number(message['seconds'] ?? 0) + Number(message['nanos'] ?? 0) / 1e9}s`;
    case 'google.protobuf.Struct':
      return message['fields'] ?? {};
    case 'google.protobuf.ListValue':
      return message['values'] ?? [];
    case 'google.protobuf.Value':
      return Object.values(message)[0];
    case 'google.protobuf.Any':
      return unpack(String(message['type_url']), message['value'] as Uint8Array);
    default:
      return message;
  }
}

function unpack(url: string, bytes: Uint8Array = new Uint8Array()): object {
  const fields = readFields(url.slice(url.indexOf('/') + 1), bytes);
  return url.endsWith('.TypedStruct')
    ? { '@type': fields['type_url'], ...(fields['value'] as object) }
    : { '@type': url, ...fields };
}
