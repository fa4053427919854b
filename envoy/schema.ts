/**
 * Looks up the messages of Envoy's API. The generated schema is one text with a line for each definition, and a line is
 * parsed at its first use, so loading it costs almost nothing:
 *
 *     NAME message FIELD:NUMBER:TYPE[:SHAPE[:ONEOF]] …
 *     NAME enum VALUE:NUMBER …
 *
 * A type that starts with a dot is in the package of its message.
 */
import { schema } from '../proto/gen/envoy-config.js';

export interface SchemaField {
  readonly name: string;
  readonly number: number;
  /** A scalar type, or the full name of a definition. For a map, it is that of the values. */
  readonly type: string;
  /** `list`, `map` or empty. */
  readonly shape: string;
  readonly oneof: string | undefined;
}

interface Definition {
  readonly isEnum: boolean;
  /** True for a message such as UInt32Value, whose JSON form is its only field. */
  readonly isWrapper: boolean;
  /** By name. For an enum, these are its values. */
  readonly fields: ReadonlyMap<string, SchemaField>;
}

/** Throws a TypeError for a name that was not generated. */
export function definitionOf(name: string): Definition {
  const known = parsed.get(name);
  if (known !== undefined) return known;
  const start = schema.indexOf(`\n${name} `) + 1;
  if (start === 0) throw new TypeError(`${name} is not in scripts/proto/envoy-messages.ts`);
  const [, kind, ...words] = schema.slice(start, schema.indexOf('\n', start)).split(' ');
  const packagePrefix = name.replace(/[A-Z].*/, '');
  const fields = new Map<string, SchemaField>();
  for (const word of words) {
    const [field = '', number, given = '', shape = '', oneof] = word.split(':');
    const type = given.replace(/^\./, packagePrefix);
    fields.set(field, { name: field, number: Number(number), type, shape, oneof });
  }
  const isWrapper = /^google\.protobuf\.\w+Value$/.test(name) && fields.has('value');
  const definition = { isEnum: kind === 'enum', isWrapper, fields };
  parsed.set(name, definition);
  return definition;
}

const parsed = new Map<string, Definition>();
