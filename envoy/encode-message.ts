/**
 * Encodes the JSON form of an Envoy message as protobuf, so that the same builders serve bootstraps and xDS. Envoy ignores
 * what it does not know in a served resource, so every field is checked here.
 *
 * Changed bytes close the connections of running sidecars. Fields are written in the order of their numbers, defaults are
 * left out, and maps keep their order. The golden files of `integration/mesh/golden` hold the hashes.
 */
import protobuf, { type Writer } from 'protobufjs/minimal.js';
import type { Any, Messages } from '../proto/gen/envoy-config.js';
import { typeUrlPrefix } from './messages.ts';
import { definitionOf, type SchemaField } from './schema.ts';

/** How an Any holds an extension's configuration. Sidecars of 0.2 have it in binary, and later ones as JSON in a TypedStruct. */
type AnyForm = 'binary' | 'struct';
type Json = Readonly<Record<string, unknown>>;

/** Throws a TypeError that names the field for an unknown field, a value of the wrong type, or two members of a oneof. */
export function encodeMessage<Name extends keyof Messages>(
  type: Name,
  message: Messages[Name],
  form: AnyForm = 'struct',
): Uint8Array {
  return encode(type, message, form);
}

function encode(type: string, message: Json, form: AnyForm): Uint8Array {
  return writeFields(protobuf.Writer.create(), type, message, form).finish();
}

function writeFields(writer: Writer, type: string, message: Json, form: AnyForm): Writer {
  for (const field of fieldsSetIn(type, message)) {
    const value = message[field.name];
    if (field.shape === 'list') {
      for (const item of Array.isArray(value) ? value : refuse(field))
        writeValue(writer, field, item, form);
    } else if (field.shape === 'map') {
      const valueField = { ...field, number: 2 };
      for (const [key, item] of Object.entries(isObject(value) ? value : refuse(field))) {
        if (item === undefined) continue;
        tag(tag(writer, field.number, delimited).fork(), 1, delimited).string(key);
        writeValue(writer, valueField, item, form).ldelim();
      }
    } else if (field.oneof !== undefined || !isDefault(field.type, value))
      writeValue(writer, field, value, form);
  }
  return writer;
}

function fieldsSetIn(type: string, message: Json): SchemaField[] {
  const { fields } = definitionOf(type);
  const set: SchemaField[] = [];
  for (const name of Object.keys(message)) {
    const field = fields.get(name);
    if (field === undefined) throw new TypeError(`${type} has no field ${name}`);
    if (message[name] === undefined) continue;
    const rival = field.oneof && set.find(({ oneof }) => oneof === field.oneof);
    if (rival) throw new TypeError(`${type} takes only one of ${rival.name} and ${name}`);
    set.push(field);
  }
  return set.length > 1 ? set.sort((a, b) => a.number - b.number) : set;
}

function isDefault(type: string, value: unknown): boolean {
  if (type === 'string' || type === 'bytes') return value === '';
  if (!type.includes('.')) return value === (type === 'bool' ? false : 0);
  return typeof value === 'string' && definitionOf(type).fields.get(value)?.number === 0;
}

function writeValue(writer: Writer, field: SchemaField, value: unknown, form: AnyForm): Writer {
  const { number, type } = field;
  switch (type) {
    case 'string':
    case 'bytes':
      // The JSON form of bytes is base64, which the writer decodes.
      return tag(writer, number, delimited)[type](
        typeof value === 'string' ? value : refuse(field),
      );
    case 'bool':
      return tag(writer, number, varint).bool(typeof value === 'boolean' ? value : refuse(field));
    case 'double':
      return tag(writer, number, fixed64).double(typeof value === 'number' ? value : refuse(field));
    case 'int32':
    case 'int64':
    case 'uint32':
    case 'uint64':
      return tag(writer, number, varint).int64(
        Number.isSafeInteger(value) ? Number(value) : refuse(field),
      );
    case 'google.protobuf.Any':
      return writeAny(
        tag(writer, number, delimited).fork(),
        isAny(value) ? value : refuse(field),
        form,
      ).ldelim();
  }
  const { isEnum, isWrapper, fields } = definitionOf(type);
  if (isEnum)
    return tag(writer, number, varint).int32(fields.get(String(value))?.number ?? refuse(field));
  const message = isWrapper ? { value } : messageOf(field, value);
  return writeFields(tag(writer, number, delimited).fork(), type, message, form).ldelim();
}

/** Returns the fields of a message. Protobuf's well-known types have JSON forms of their own. */
function messageOf(field: SchemaField, value: unknown): Json {
  switch (field.type) {
    case 'google.protobuf.Duration': {
      const [, whole, part = ''] = /^(\d+)(?:\.(\d{1,9}))?s$/.exec(String(value)) ?? refuse(field);
      return { seconds: Number(whole), nanos: Number(part.padEnd(9, '0')) };
    }
    case 'google.protobuf.Struct':
      return { fields: value };
    case 'google.protobuf.Value':
      if (typeof value === 'string') return { string_value: value };
      if (typeof value === 'number') return { number_value: value };
      if (typeof value === 'boolean') return { bool_value: value };
      return Array.isArray(value) ? { list_value: { values: value } } : { struct_value: value };
    default:
      return isObject(value) ? value : refuse(field);
  }
}

function writeAny(writer: Writer, any: Any, form: AnyForm): Writer {
  const { '@type': url, ...fields } = any;
  const type = url.slice(typeUrlPrefix.length);
  const start = (name: string) =>
    tag(tag(writer, 1, delimited).string(typeUrlPrefix + name), 2, delimited);
  if (form === 'binary' || definitionOf(type).isWrapper)
    return writeFields(start(type).fork(), type, fields, form).ldelim();
  let bytes = structs.get(any);
  if (bytes === undefined) {
    // A Struct takes any field, so this checks them.
    encode(type, fields, 'binary');
    bytes = encode(typedStruct, { type_url: url, value: fields }, form);
    structs.set(any, bytes);
  }
  return start(typedStruct).bytes(bytes);
}

const typedStruct = 'xds.type.v3.TypedStruct';
/** The chains of a listener share their filters, which are encoded only once. */
const structs = new WeakMap<Any, Uint8Array>();
const [varint, fixed64, delimited] = [0, 1, 2];

function tag(writer: Writer, number: number, wireType: number): Writer {
  return writer.uint32(number * 8 + wireType);
}

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isAny(value: unknown): value is Any {
  return isObject(value) && typeof value['@type'] === 'string';
}

function refuse({ name, type, shape }: SchemaField): never {
  throw new TypeError(`field ${name} must be ${shape && `a ${shape} `}of type ${type}`);
}
