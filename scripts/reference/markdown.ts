/** Returns a table. Cells may hold any text. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll(/\s+/g, ' ').trim()).join(' | ')} |`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

/**
 * Returns `text` without the table rows that `other` has too. Each table that loses rows is followed by their first cells and by `link`,
 * which must lead to `other`.
 */
export function withoutRowsOf(text: string, other: string, link: string): string {
  const known = new Set(other.split('\n'));
  return text.replaceAll(/^\|.*(?:\n\|.*)+/gm, (found) => {
    const [head, rule, ...rows] = found.split('\n');
    const names = rows.filter((row) => known.has(row)).map((row) => row.slice(2).split(' | ')[0]);
    if (names.length === 0) return found;
    const own = rows.filter((row) => !known.has(row));
    const rest = own.length === 0 ? '' : `${[head, rule, ...own].join('\n')}\n\n`;
    return `${rest}As for ${link}: ${names.join(', ')}.`;
  });
}

export function code(text: string): string {
  return text === '' ? '' : `\`${text}\``;
}

/** Escapes what Markdown would take for emphasis or a tag, and links the pages that the text names. */
export function prose(text: string): string {
  return text
    .split(/(`[^`]*`)/)
    .map((part, index) =>
      index % 2 === 1
        ? part
        : part.replaceAll(/[*<$]/g, '\\$&').replaceAll(/\bdocs\/([\w/-]+\.md)/g, '[$1](../$1)'),
    )
    .join('');
}

export interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly items?: JsonSchema;
}

/** Returns each field of a schema with its path, blocks before their members. `NAME` stands for any key of a map. */
export function fieldsOf(
  schema: JsonSchema,
  path: readonly string[] = [],
): [readonly string[], JsonSchema][] {
  const { additionalProperties: each, items, properties = items?.properties } = schema;
  const members = properties ?? (typeof each === 'object' && each.properties ? { NAME: each } : {});
  return Object.entries(members).flatMap(([name, member]) => [
    [[...path, name], member],
    ...fieldsOf(member, [...path, name]),
  ]);
}

export function typeOf({ enum: values, type = '' }: JsonSchema): string {
  return values?.map((value) => code(String(value))).join(', ') ?? [type].flat().join(' or ');
}
