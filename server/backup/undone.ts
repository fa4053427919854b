// Finds the blocks, bans and revocations that a restore undoes, and carries the first two over.
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { readDatabase, type RowReader } from '../datastore/sqlite/copy.ts';
import { migrate } from '../datastore/sqlite/migrations.ts';
import { readJournalCas, readPublishedAuthorities, type StoredAuthority } from './authorities.ts';

type Row = ReturnType<RowReader['all']>[number];

/** What the present state has and a backup lacks. */
export interface Undone {
  /** Rows of the tables `blocks` and `agents`, in the schema `schemaVersion`. */
  readonly blocks: readonly Row[];
  readonly bans: readonly Row[];
  readonly schemaVersion: number;
  /** The authorities that the restore makes trusted again. */
  readonly revoked: readonly StoredAuthority[];
}

/** Compares two database files. Returns undefined if the present one is missing or damaged. */
export function findUndone(
  paths: { readonly backup: string; readonly present: string },
  trustDomain: TrustDomain,
  nowMs: number,
): Undone | undefined {
  const backup = readDatabase(paths.backup, (rows) => readDenials(rows, trustDomain));
  let present;
  try {
    present = readDatabase(paths.present, (rows) => readDenials(rows, trustDomain));
  } catch (error) {
    if (error instanceof SpiffeError) return undefined;
    throw error;
  }
  const published = new Set(present.published.map(({ id }) => id));
  const missing = backup.published.filter(
    ({ id, expiresAtMs }) => expiresAtMs > nowMs && !published.has(id),
  );
  // A new installation lacks the backup's authorities too, but has revoked none of them.
  const isSameInstallation = !present.everKnown.isDisjointFrom(backup.everKnown);
  return {
    blocks: without(present.blocks, backup.blocks),
    bans: without(present.bans, backup.bans),
    schemaVersion: present.schemaVersion,
    revoked: isSameInstallation ? missing : [],
  };
}

/** Adds the blocks and bans to a restored database. One of an older schema is migrated to theirs. */
export function keepBlocksAndBans(
  path: string,
  { blocks, bans, schemaVersion }: Undone,
  by: { readonly codeVersion: string; readonly nowMs: number },
): void {
  if (blocks.length + bans.length === 0) return;
  const connection = new Connection(path);
  try {
    migrate(connection, { ...by, disabled: false }, schemaVersion);
    connection.writeBlocking('full', () => {
      for (const block of blocks) connection.insertRow('blocks', block);
      for (const ban of bans) {
        connection.run('DELETE FROM agents WHERE spiffe_id = ?', ban['spiffe_id'] ?? null);
        const rowId = connection.insertRow('agents', { ...ban, row_id: null });
        connection.run(
          'INSERT INTO agent_selectors SELECT ?, value FROM json_each(?)',
          rowId,
          ban['selectors'] ?? null,
        );
      }
    });
  } finally {
    connection.close();
  }
}

function readDenials(rows: RowReader, trustDomain: TrustDomain) {
  const hasBlocks = rows.all(`SELECT 1 FROM sqlite_schema WHERE name = 'blocks'`).length > 0;
  const published = readPublishedAuthorities(rows, trustDomain);
  const [migration] = rows.all('SELECT max(version) AS version FROM sigil_migrations');
  return {
    blocks: hasBlocks ? rows.all('SELECT * FROM blocks ORDER BY spiffe_id') : [],
    bans: rows.all(`SELECT * FROM agents WHERE serial_number = '' ORDER BY spiffe_id`),
    schemaVersion: Number(migration?.['version']),
    published,
    everKnown: new Set([...published, ...readJournalCas(rows)].map(({ id }) => id)),
  };
}

function without(rows: readonly Row[], others: readonly Row[]): Row[] {
  const ids = new Set(others.map((row) => row['spiffe_id']));
  return rows.filter((row) => !ids.has(row['spiffe_id']));
}
