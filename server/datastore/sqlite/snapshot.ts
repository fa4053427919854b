// Says which rows a server needs in order to continue on another machine, copies them, and builds a database from such a copy.
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { checkSchemaVersion } from '../schema-version.ts';
import { Connection } from './connection.ts';
import { migrate, schemaVersion } from './migrations.ts';
import { insertTables, readColumns, type Tables } from './table-rows.ts';

/** The kinds of writes, from the first to the last that is refused when space runs out. */
const writeKinds = ['growth', 'upkeep', 'denial', 'keys', 'removal'] as const;
export type WriteKind = (typeof writeKinds)[number];

/** The tables whose rows nothing can create again, each after those that it refers to. */
export const essentialTables = [
  'bundles',
  'ca_journals',
  'entries',
  'agents',
  'blocks',
  'join_tokens',
  'bootstrap_tokens',
  'federation_relationships',
  'enrollment_profiles',
  'enrollment_digests',
  'enrollment_uses',
  'enrollment_restores',
  'reviewer_versions',
] as const;

/** The exceptions, as conditions on the row `$`: the registrar creates its entries again, and these agents attest again. */
const derivedRows: Readonly<Record<string, string>> = {
  entries: `$.owner <> ''`,
  agents: `$.can_reattest AND $.serial_number <> ''`,
};

/** Returns the essential and the derived rows, as the current transaction sees them. */
export function readSnapshot(connection: Connection): { essential: Tables; derived: Tables } {
  const read = (tables: readonly string[], not: string) =>
    Object.fromEntries(
      tables.map((table) => [
        table,
        readColumns(connection, `${table} WHERE ${not} ${isDerived(table, table)}`),
      ]),
    );
  return {
    essential: read(essentialTables, 'NOT'),
    derived: read(Object.keys(derivedRows), ''),
  };
}

/**
 * Installs triggers that exist only on this connection. The returned function, called at the end of a transaction,
 * says which kind of write it made, or undefined if a successor can do without it.
 */
export function trackWrites(
  connection: Connection,
  trustDomain: TrustDomain,
): () => WriteKind | undefined {
  connection.script('PRAGMA temp_store = MEMORY; CREATE TEMP TABLE writes (kind TEXT)');
  const ofBundle = (other: WriteKind) =>
    `iif(NEW.trust_domain = '${trustDomain}', 'keys', '${other}')`;
  const kinds: Readonly<Record<string, readonly [insert: string, update: string]>> = {
    bundles: [ofBundle('growth'), ofBundle('upkeep')],
    ca_journals: [`'keys'`, `'keys'`],
    blocks: [`'denial'`, `'denial'`],
    agents: [
      `iif(NEW.can_reattest, 'upkeep', 'growth')`,
      `iif(NEW.serial_number = '', 'denial', 'upkeep')`,
    ],
    entries: [`'growth'`, `'growth'`],
    enrollment_uses: [`'upkeep'`, `'upkeep'`],
  };
  for (const table of essentialTables) {
    const [insert, update] = kinds[table] ?? [`'growth'`, `'upkeep'`];
    const on = (event: string, when: string, kind: string) =>
      connection.script(`CREATE TEMP TRIGGER track_${event}_${table} AFTER ${event} ON ${table}
        WHEN ${when} BEGIN INSERT INTO writes VALUES (${kind}); END`);
    const [isNew, isOld] = [`NOT ${isDerived(table, 'NEW')}`, `NOT ${isDerived(table, 'OLD')}`];
    // An eviction must hold for every agent, and so must an enrolled pod's claim to its node.
    const orAgent = (condition: string) => (table === 'agents' ? `OR ${condition}` : '');
    on('INSERT', `${isNew} ${orAgent(`NEW.pod_uid <> ''`)}`, insert);
    on('UPDATE', `${isNew} OR ${isOld} ${orAgent('NEW.pod_uid <> OLD.pod_uid')}`, update);
    on('DELETE', `${isOld} ${orAgent('TRUE')}`, `'removal'`);
  }
  return () => {
    const made = connection.all('DELETE FROM writes RETURNING kind').map((row) => row['kind']);
    return writeKinds.find((kind) => made.includes(kind));
  };
}

/** Creates a database file with the schema in which the rows were read. Throws STORAGE_FAILED for a newer schema. */
export function buildDatabase(
  path: string,
  from: { readonly schema: number; readonly revision: number; readonly parts: readonly Tables[] },
  by: { readonly codeVersion: string; readonly nowMs: number },
): void {
  checkSchemaVersion(from.schema, schemaVersion, false);
  const connection = new Connection(path);
  try {
    migrate(connection, { ...by, disabled: false }, from.schema);
    connection.writeBlocking('full', () => {
      for (const tables of from.parts) insertTables(connection, tables);
      connection.run(`INSERT INTO sqlite_sequence VALUES ('changes', ?)`, from.revision);
      connection.script(`
        INSERT INTO entry_selectors SELECT row_id, value FROM entries, json_each(selectors);
        INSERT INTO entry_federates_with SELECT row_id, value FROM entries, json_each(federates_with);
        INSERT INTO agent_selectors SELECT row_id, value FROM agents, json_each(selectors)`);
    });
  } finally {
    connection.close();
  }
}

function isDerived(table: string, row: string): string {
  return `(${derivedRows[table]?.replaceAll('$', row) ?? 'FALSE'})`;
}
