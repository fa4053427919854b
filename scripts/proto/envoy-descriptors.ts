/**
 * Reads Envoy's API from an Envoy binary, which embeds the compiled descriptor of each of its .proto files. So the
 * definitions are exactly those of the pinned Envoy, and none of the several hundred files is vendored.
 */
import { readFileSync } from 'node:fs';
import type protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor/index.js';

export interface Field {
  readonly name: string;
  readonly number: number;
  /** A scalar type, or the full name of a message or enum. A map is a repeated message whose `isMapEntry` is true. */
  readonly type: string;
  readonly isRepeated: boolean;
  readonly oneof: string | undefined;
  readonly isDeprecated: boolean;
}

export interface Definition {
  readonly packageName: string;
  /** Sorted by number. Empty for an enum. */
  readonly fields: readonly Field[];
  readonly isMapEntry?: boolean | undefined;
  /** Set for an enum. */
  readonly values?: readonly { readonly name: string; readonly number: number }[];
}

/** Returns every message and enum, by its full name. */
export function readDefinitions(binaryPath: string): Map<string, Definition> {
  const definitions = new Map<string, Definition>();
  const add = (packageName: string, scope: string, messages: Message[], enums: Enum[]) => {
    for (const { name, value: values } of enums)
      definitions.set(`${scope}.${name}`, { packageName, fields: [], values });
    for (const message of messages) {
      const name = `${scope}.${message.name}`;
      const isMapEntry = message.options?.mapEntry;
      definitions.set(name, { packageName, fields: fieldsOf(message), isMapEntry });
      add(packageName, name, message.nestedType, message.enumType);
    }
  };
  for (const file of embeddedFiles(readFileSync(binaryPath)))
    add(file.package, file.package, file.messageType, file.enumType);
  return definitions;
}

/** A FileDescriptorProto starts with its path (field 1) and its package (field 2), and ends with its syntax (field 12). */
function* embeddedFiles(binary: Buffer): Generator<File> {
  const [afterPath, syntax] = ['.proto\x12', '\x62\x06proto3'];
  for (let at = binary.indexOf(afterPath); at >= 0; at = binary.indexOf(afterPath, at + 1)) {
    const start = binary.lastIndexOf(0x0a, at);
    if (!wantedPaths.test(binary.toString('latin1', start + 2, at))) continue;
    const bytes = binary.subarray(start, binary.indexOf(syntax, at) + syntax.length);
    yield FileDescriptorProto.decode(bytes) as unknown as File;
  }
}

const wantedPaths =
  /^((envoy|xds|google\/rpc)\/[\w/]+|google\/protobuf\/(any|duration|empty|struct|wrappers))$/;

function fieldsOf({ field: fields, oneofDecl: oneofs }: Message): Field[] {
  return fields
    .map((field) => ({
      name: field.name,
      number: field.number,
      type: field.typeName.slice(1) || String(scalars[field.type - 1]),
      isRepeated: field.label === repeatedLabel,
      oneof: Object.hasOwn(field, 'oneofIndex') ? oneofs[field.oneofIndex]?.name : undefined,
      isDeprecated: field.options?.deprecated === true,
    }))
    .sort((a, b) => a.number - b.number);
}

// The rest describes google/protobuf/descriptor.proto, for which protobufjs declares no types.
const { FileDescriptorProto } = descriptor as unknown as { FileDescriptorProto: protobuf.Type };
const repeatedLabel = 3;
const scalars =
  'double float int64 uint64 int32 fixed64 fixed32 bool string group message bytes uint32 enum sfixed32 sfixed64 sint32 sint64'.split(
    ' ',
  );

interface File {
  package: string;
  messageType: Message[];
  enumType: Enum[];
}

interface Message {
  name: string;
  field: (Record<'name' | 'typeName', string> &
    Record<'number' | 'type' | 'label' | 'oneofIndex', number> & {
      options: { deprecated: boolean } | null;
    })[];
  nestedType: Message[];
  enumType: Enum[];
  oneofDecl: { name: string }[];
  options: { mapEntry: boolean } | null;
}

interface Enum {
  name: string;
  value: { name: string; number: number }[];
}
