// Reads the authorities in a server's SQLite database, of any schema.
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { subjectKeyIdOf } from '../../common/x509/key-identifier.ts';
import { parseBundleRow } from '../datastore/rows.ts';
import { readDatabase, type RowReader } from '../datastore/sqlite/copy.ts';

export interface StoredAuthority {
  readonly kind: 'X.509' | 'JWT';
  /** As the `localauthority` commands print it. */
  readonly id: string;
  readonly publicKeyDer: Uint8Array;
  readonly expiresAtMs: number;
}

/** Returns the authorities in the bundle of a trust domain. A revoked one is no longer there. */
export function readPublishedAuthorities(
  database: RowReader,
  trustDomain: TrustDomain,
): StoredAuthority[] {
  const [row] = database.all('SELECT * FROM bundles WHERE trust_domain = ?', trustDomain);
  if (row === undefined) return [];
  const { x509Authorities, jwtAuthorities } = parseBundleRow(row);
  const jwt = jwtAuthorities.map(({ keyId, publicKeyDer, expiresAtMs }): StoredAuthority => {
    return { kind: 'JWT', id: keyId, publicKeyDer, expiresAtMs: expiresAtMs || Infinity };
  });
  return [...x509Authorities.map(({ der }) => x509AuthorityOf(der)), ...jwt];
}

/** Returns the CAs that the journals of all servers record, including revoked ones. */
export function readJournalCas(
  database: RowReader,
): (StoredAuthority & { readonly isRoot: boolean; readonly isOld: boolean })[] {
  const rows = database.all(`SELECT ca.value ->> '$.chainDer[0]' AS der,
      ca.value ->> '$.status' AS status
    FROM (SELECT CAST(data AS TEXT) AS text FROM ca_journals),
      json_each(iif(json_valid(text), text, '{}'), '$.x509') AS ca`);
  return rows.map((row) => {
    const der = Buffer.from(String(row['der']), 'base64');
    const { subjectDer, issuerDer } = parseCertificate(der);
    const isRoot = Buffer.compare(subjectDer, issuerDer) === 0;
    return { ...x509AuthorityOf(der), isRoot, isOld: row['status'] === 'old' };
  });
}

/** Returns a function that says until when others trust the signatures of a key: 0 if they do not. */
export function readKeyExpiries(
  database: RowReader,
  trustDomain: TrustDomain,
): (publicKeyDer: Uint8Array) => number {
  // Below an upstream authority, the bundle holds that authority's roots in place of our CAs.
  const intermediates = readJournalCas(database).filter(({ isRoot }) => !isRoot);
  const trusted = [...readPublishedAuthorities(database, trustDomain), ...intermediates];
  return (publicKeyDer) =>
    trusted.find((authority) => Buffer.compare(authority.publicKeyDer, publicKeyDer) === 0)
      ?.expiresAtMs ?? 0;
}

/**
 * Returns when the last active or prepared CA in a database file expires, or undefined if it has
 * none. A replaced or revoked CA does not count, although it may expire years later.
 */
export function findCaExpiryMs(path: string, trustDomain: TrustDomain): number | undefined {
  const expiries = readDatabase(path, (database) => {
    const trustedUntilMs = readKeyExpiries(database, trustDomain);
    return readJournalCas(database)
      .filter(({ isOld, publicKeyDer }) => !isOld && trustedUntilMs(publicKeyDer) > 0)
      .map(({ expiresAtMs }) => expiresAtMs);
  });
  return expiries.length === 0 ? undefined : Math.max(...expiries);
}

function x509AuthorityOf(der: Uint8Array): StoredAuthority {
  const { publicKeyDer, notAfterMs } = parseCertificate(der);
  const id = subjectKeyIdOf(publicKeyDer).toString('hex');
  return { kind: 'X.509', id, publicKeyDer, expiresAtMs: notAfterMs };
}
