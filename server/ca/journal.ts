import { isDeepStrictEqual } from 'node:util';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { subjectKeyIdOf } from '../../common/x509/key-identifier.ts';
import type { AuthorityStatus, Slot } from './authority.ts';

/** Stores the journal. Implemented by the datastore's JournalStore. */
export interface JournalRows {
  findByActiveAuthority(
    authorityId: string,
  ): Promise<{ readonly id: number; readonly data: Uint8Array } | undefined>;
  save(
    id: number | undefined,
    activeAuthorityId: string,
    data: Uint8Array,
    nowMs: number,
  ): Promise<number>;
}

export type AuthorityKind = 'x509' | 'jwt';

/** The stored record of an authority. Its private key is in the key manager. */
export interface JournalEntry {
  readonly slot: Slot;
  readonly authorityId: string;
  readonly status: AuthorityStatus;
  readonly issuedAtMs: number;
  readonly notAfterMs: number;
  readonly signsFromMs: number;
  /** X.509: the CA certificate, then upstream intermediates. JWT: empty. */
  readonly chainDer: readonly Uint8Array[];
}

export type JournalEntries = Readonly<Record<AuthorityKind, readonly JournalEntry[]>>;

const entriesPerKind = 10;

/** The authorities of this server, newest last, so that a restart finds them again. */
export class Journal {
  readonly #rows: JournalRows;
  #id: number | undefined;
  #entries: JournalEntries = { x509: [], jwt: [] };

  constructor(rows: JournalRows) {
    this.#rows = rows;
  }

  /** Finds this server's row by the authority IDs of the keys that it holds. Throws STORAGE_CORRUPT. */
  async load(authorityIds: readonly string[]): Promise<void> {
    for (const authorityId of authorityIds) {
      const row = await this.#rows.findByActiveAuthority(authorityId);
      if (row === undefined) continue;
      this.#id = row.id;
      this.#entries = parseJournal(row.data);
      return;
    }
  }

  /** Whether another server with the same keys may have written the journal since this one did. */
  async isOutdated(): Promise<boolean> {
    const row = await this.#rows.findByActiveAuthority(activeIdOf(this.#entries.x509));
    return (
      row === undefined ||
      !isDeepStrictEqual(parseJournal(row.data), parseJournal(encode(this.#entries)))
    );
  }

  entries(kind: AuthorityKind): readonly JournalEntry[] {
    return this.#entries[kind];
  }

  /** Adds or replaces entries by their authority ID; durable when it resolves. */
  async record(
    kind: AuthorityKind,
    changed: readonly JournalEntry[],
    nowMs: number,
  ): Promise<void> {
    const ids = new Set(changed.map((entry) => entry.authorityId));
    const kept = this.#entries[kind].filter((entry) => !ids.has(entry.authorityId));
    const list = [...kept, ...changed].sort((a, b) => a.issuedAtMs - b.issuedAtMs);
    const next = { ...this.#entries, [kind]: newest(list) };
    this.#id = await this.#rows.save(this.#id, activeIdOf(next.x509), encode(next), nowMs);
    this.#entries = next;
  }

  /** Rewrites the journal unchanged, because journals without recent writes are pruned. */
  async touch(nowMs: number): Promise<void> {
    const { x509 } = this.#entries;
    if (this.#id === undefined) return;
    this.#id = await this.#rows.save(this.#id, activeIdOf(x509), encode(this.#entries), nowMs);
  }
}

/** Returns the stored form of a journal. */
export function journalRowOf(entries: JournalEntries) {
  return { activeAuthorityId: activeIdOf(entries.x509), data: encode(entries) };
}

/** Keeps the newest entries, and always the active one, however many were prepared after it. */
function newest(list: readonly JournalEntry[]): readonly JournalEntry[] {
  const kept = list.slice(-entriesPerKind);
  const active = list.findLast((entry) => entry.status === 'active');
  return active === undefined || kept.includes(active) ? kept : [active, ...kept.slice(1)];
}

/**
 * Returns the lookup key of the journal row: the active CA, or the prepared one before the first
 * activation. It is computed from the public key, as at startup, because an upstream authority may
 * put a different subject key identifier into the certificate.
 */
function activeIdOf(entries: readonly JournalEntry[]): string {
  const active = entries.findLast((entry) => entry.status === 'active') ?? entries.at(-1);
  const der = active?.chainDer[0];
  return der === undefined
    ? ''
    : subjectKeyIdOf(parseCertificate(der).publicKeyDer).toString('hex');
}

function encode(entries: JournalEntries): Uint8Array {
  const plain = (entry: JournalEntry) => ({
    ...entry,
    chainDer: entry.chainDer.map((der) => Buffer.from(der).toString('base64')),
  });
  const document = { version: 1, x509: entries.x509.map(plain), jwt: entries.jwt.map(plain) };
  return Buffer.from(JSON.stringify(document));
}

/** Throws STORAGE_CORRUPT. */
export function parseJournal(data: Uint8Array): Record<AuthorityKind, JournalEntry[]> {
  try {
    const document = JSON.parse(Buffer.from(data).toString('utf8')) as StoredJournal;
    if (document.version !== 1) throw new TypeError(`unknown version ${String(document.version)}`);
    return { x509: document.x509.map(revive), jwt: document.jwt.map(revive) };
  } catch (cause) {
    throw new SpiffeError('STORAGE_CORRUPT', 'CA journal cannot be read', { cause });
  }
}

type StoredEntry = Omit<JournalEntry, 'chainDer'> & { readonly chainDer: readonly string[] };

interface StoredJournal {
  readonly version: unknown;
  readonly x509: readonly StoredEntry[];
  readonly jwt: readonly StoredEntry[];
}

function revive(stored: StoredEntry): JournalEntry {
  return { ...stored, chainDer: stored.chainDer.map((base64) => Buffer.from(base64, 'base64')) };
}
