import type { Connection } from './connection.ts';

type Cell = string | number | null | { readonly hex: string };

/** Rows in a form that JSON can hold. Each column is a list, which compresses better than a list of rows. */
type Columns = Readonly<Record<string, readonly Cell[]>>;

/** Rows by the name of their table. */
export type Tables = Readonly<Record<string, Columns>>;

/** Returns the rows of `SELECT * FROM source`. */
export function readColumns(connection: Connection, source: string): Columns {
  const rows = connection.all(`SELECT * FROM ${source}`);
  const cellOf = (value: unknown) =>
    value instanceof Uint8Array ? { hex: Buffer.from(value).toString('hex') } : (value as Cell);
  return Object.fromEntries(
    Object.keys(rows[0] ?? {}).map((name) => [name, rows.map((row) => cellOf(row[name]))]),
  );
}

/** Inserts the rows in the current transaction. */
export function insertTables(connection: Connection, tables: Tables): void {
  const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`;
  const valueOf = (cell: Cell = null) =>
    typeof cell === 'object' && cell !== null ? Buffer.from(cell.hex, 'hex') : cell;
  for (const [table, columns] of Object.entries(tables)) {
    const lists = Object.entries(columns);
    for (const at of lists[0]?.[1].keys() ?? []) {
      const row = lists.map(([name, cells]) => [quoted(name), valueOf(cells[at])] as const);
      connection.insertRow(quoted(table), Object.fromEntries(row));
    }
  }
}
