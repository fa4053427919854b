import { countText } from '../../common/cli/text.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import {
  journalRowOf,
  type AuthorityKind,
  type JournalEntries,
  type JournalEntry,
} from '../ca/journal.ts';
import type { Row } from '../datastore/rows.ts';
import type { Snapshot, SpireTables } from '../datastore/takeover.ts';
import { agentOf, bundleOf, entryOf, journalOf, relationshipOf, text } from './spire-rows.ts';

/** What a takeover stores, and what it cannot. */
export interface Plan {
  readonly snapshot: Snapshot;
  /** The active and prepared authorities with which this server will continue. */
  readonly authorities: readonly (JournalEntry & { readonly kind: AuthorityKind })[];
  /** One line for each row that is not in the snapshot, with the rule that it breaks. */
  readonly invalidRows: readonly string[];
  /** One line for each other thing that is left behind. */
  readonly leftBehind: readonly string[];
}

interface PlanInput {
  readonly trustDomain: TrustDomain;
  readonly tables: SpireTables;
  /** The public keys of the key manager. Undefined when it keeps keys only in memory. */
  readonly publicKeys: readonly Uint8Array[] | undefined;
  readonly nowMs: number;
}

/**
 * Converts SPIRE's tables. Throws FAILED_PRECONDITION for another trust domain, and
 * when the key manager should have the key of an active CA but does not.
 */
export function planTakeover(input: PlanInput): Plan {
  const { trustDomain, tables } = input;
  const invalidRows: string[] = [];
  const convert = <T>(table: keyof SpireTables, name: string, record: (row: Row) => T): T[] =>
    tables[table].flatMap((row) => {
      try {
        return [record(row)];
      } catch (error) {
        invalidRows.push(
          `${table} with ${name} ${JSON.stringify(String(row[name]))}: ${messageOf(error)}`,
        );
        return [];
      }
    });

  const bundles = convert('bundles', 'trust_domain', (row) => ({ ...bundleOf(row), row }));
  if (!bundles.some((bundle) => bundle.trustDomain === trustDomain)) {
    const rule = `SPIRE's database has no valid bundle of the trust domain ${JSON.stringify(trustDomain)}`;
    throw refused([rule, ...invalidRows].join('; '));
  }
  const domains = new Map(bundles.map((bundle) => [bundle.row['id'], bundle.trustDomain]));
  const domainOf = (link: Row) => domains.get(link['bundle_id']) ?? federatesWithInvalidBundle();
  const selectors = rowsBy(tables.selectors, 'registered_entry_id');
  const dnsNames = rowsBy(tables.dns_names, 'registered_entry_id');
  const links = rowsBy(tables.federated_registration_entries, 'registered_entry_id');
  const entries = convert('registered_entries', 'entry_id', (row) =>
    entryOf(trustDomain, row, {
      selectors: selectors(row['id']),
      dnsNames: dnsNames(row['id']),
      federatesWith: links(row['id']).map(domainOf),
    }),
  );
  const nodeSelectors = rowsBy(tables.node_resolver_map_entries, 'spiffe_id');
  // Named by row ID, because the SPIFFE ID of an agent may contain its join token.
  const agents = convert('attested_node_entries', 'id', (row) =>
    agentOf(trustDomain, row, nodeSelectors(text(row['spiffe_id']))),
  );
  const relationships = convert('federated_trust_domains', 'trust_domain', relationshipOf);
  const journals = convert('ca_journals', 'id', journalOf);

  const { authorities, keyless } = authoritiesOf(journals, input);
  const hasWitKeys = bundles.some((bundle) => bundle.hasWitKeys);
  return {
    snapshot: { bundles, relationships, entries, agents, journals: journals.map(journalRowOf) },
    authorities,
    invalidRows,
    leftBehind: [
      ...keyless,
      ...unusedTokens(input),
      ...(hasWitKeys ? ['The keys of WIT-SVIDs, which Sigil does not issue.'] : []),
    ],
  };
}

/** Finds this server's journal by its keys, as the server does when it starts. */
function authoritiesOf(journals: readonly JournalEntries[], { publicKeys, nowMs }: PlanInput) {
  if (publicKeys === undefined) return { authorities: [], keyless: [memoryKeys] };
  if (journals.length === 0) {
    throw refused(
      "SPIRE's database has no CA journal, which SPIRE 1.8 keeps in a file: upgrade to SPIRE 1.9 or newer and start it once",
    );
  }
  const hasKey = (kind: AuthorityKind, { chainDer: [der = new Uint8Array()] }: JournalEntry) => {
    const publicKey = kind === 'x509' ? parseCertificate(der).publicKeyDer : der;
    return publicKeys.some((one) => Buffer.compare(one, publicKey) === 0);
  };
  const own = journals.findLast(({ x509 }) =>
    x509.some((ca) => ca.status === 'active' && hasKey('x509', ca)),
  );
  if (own === undefined) {
    throw refused(
      "the key manager has no key of an active CA in SPIRE's database: check keys_path or the key identifier, and run this command where spire-server runs",
    );
  }
  // A second `prepare` replaces the key of the first, so only the newest authority of a status counts.
  const inUse = (['x509', 'jwt'] as const).flatMap((kind) =>
    (['active', 'prepared'] as const).flatMap((status) => {
      const found = own[kind].findLast((authority) => authority.status === status);
      const isReplaced = own[kind].findLast(({ slot }) => slot === found?.slot) !== found;
      return found === undefined || isReplaced ? [] : [{ ...found, kind }];
    }),
  );
  const isUsable = (one: (typeof inUse)[number]) => one.notAfterMs > nowMs && hasKey(one.kind, one);
  const keyless = inUse
    .filter((authority) => !isUsable(authority))
    .map(({ status, kind, authorityId, notAfterMs }) => {
      const reason = notAfterMs > nowMs ? 'its key is not in the key manager' : 'it has expired';
      return `The ${status} ${kindNames[kind]} ${authorityId}: ${reason}. The server creates another.`;
    });
  return { authorities: inUse.filter(isUsable), keyless };
}

export const kindNames = { x509: 'X.509 authority', jwt: 'JWT authority' } as const;

const memoryKeys =
  'The keys of the authorities, which the "memory" key manager does not store. The server creates a new CA, as SPIRE does at every start. Agents trust it only if an upstream authority signs it.';

/** Tokens stay behind, because a copy could be used a second time with SPIRE after going back. */
function unusedTokens({ tables, nowMs }: PlanInput): string[] {
  const count = tables.join_tokens.filter((row) => Number(row['expiry']) * 1000 > nowMs).length;
  const tokens = countText(count, 'unused join token', 'unused join tokens');
  return count === 0 ? [] : [`${tokens}. Generate new ones after the switch.`];
}

function rowsBy(rows: readonly Row[], column: string): (key: unknown) => readonly Row[] {
  const groups = Map.groupBy(rows, (row) => row[column]);
  return (key) => groups.get(key) ?? [];
}

function federatesWithInvalidBundle(): never {
  throw refused('it federates with a trust domain whose bundle is invalid');
}

function refused(message: string): SpiffeError {
  return new SpiffeError('FAILED_PRECONDITION', message);
}
