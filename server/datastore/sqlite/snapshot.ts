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
  const triggers = triggersOf(trustDomain);
  for (const table of essentialTables) {
    const { insert, update, alsoWhen } = triggers[table];
    const isEssential = `NOT ${isDerived(table, 'NEW')}`;
    const wasEssential = `NOT ${isDerived(table, 'OLD')}`;
    const track = (event: RowEvent, when: string, kind: string) =>
      connection.script(`CREATE TEMP TRIGGER track_${event}_${table} AFTER ${event} ON ${table}
        WHEN ${when} OR ${alsoWhen?.[event] ?? 'FALSE'}
        BEGIN INSERT INTO writes VALUES (${kind}); END`);
    track('INSERT', isEssential, insert);
    track('UPDATE', `${isEssential} OR ${wasEssential}`, update);
    track('DELETE', wasEssential, always('removal'));
  }
  return () => {
    const made = connection.all('DELETE FROM writes RETURNING kind').map((row) => row['kind']);
    // A transaction with several kinds counts as the one that is refused first.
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

type RowEvent = 'INSERT' | 'UPDATE' | 'DELETE';

/** How the writes to one table count, as SQL expressions. Each deletion is a `removal`. */
interface Triggers {
  /** The WriteKind of a new row. */
  readonly insert: string;
  /** The WriteKind of a changed row. */
  readonly update: string;
  /** When a write counts although its row is derived. */
  readonly alsoWhen?: Readonly<Record<RowEvent, string>>;
}

function triggersOf(trustDomain: TrustDomain): Record<(typeof essentialTables)[number], Triggers> {
  const isOwnBundle = `NEW.trust_domain = '${trustDomain}'`;
  const isBanned = `NEW.serial_number = ''`;
  return {
    bundles: {
      insert: either(isOwnBundle, 'keys', 'growth'),
      update: either(isOwnBundle, 'keys', 'upkeep'),
    },
    ca_journals: { insert: always('keys'), update: always('keys') },
    entries: { insert: always('growth'), update: always('growth') },
    agents: {
      insert: either('NEW.can_reattest', 'upkeep', 'growth'),
      update: either(isBanned, 'denial', 'upkeep'),
      alsoWhen: {
        // A successor must know which enrolled pod has claimed a node.
        INSERT: `NEW.pod_uid <> ''`,
        UPDATE: 'NEW.pod_uid <> OLD.pod_uid',
        // An eviction must hold for every agent.
        DELETE: 'TRUE',
      },
    },
    blocks: { insert: always('denial'), update: always('denial') },
    join_tokens: { insert: always('growth'), update: always('upkeep') },
    bootstrap_tokens: { insert: always('growth'), update: always('upkeep') },
    federation_relationships: { insert: always('growth'), update: always('upkeep') },
    enrollment_profiles: { insert: always('growth'), update: always('upkeep') },
    enrollment_digests: { insert: always('growth'), update: always('upkeep') },
    enrollment_uses: { insert: always('upkeep'), update: always('upkeep') },
    enrollment_restores: { insert: always('growth'), update: always('upkeep') },
    reviewer_versions: { insert: always('growth'), update: always('upkeep') },
  };
}

function always(kind: WriteKind): string {
  return `'${kind}'`;
}

function either(condition: string, ifTrue: WriteKind, ifFalse: WriteKind): string {
  return `iif(${condition}, '${ifTrue}', '${ifFalse}')`;
}

function isDerived(table: string, row: string): string {
  return `(${derivedRows[table]?.replaceAll('$', row) ?? 'FALSE'})`;
}
