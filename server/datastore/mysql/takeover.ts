// This folder reads SPIRE's database from MySQL or MariaDB, for a takeover. Sigil has no datastore on them.
import { connect as connectTcp } from 'node:net';
import {
  createConnection,
  type Connection,
  type ConnectionOptions,
  type RowDataPacket,
} from 'mysql2/promise';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { readSavedFile } from '../../../common/files/saved-file.ts';
import { systemRoots } from '../../../common/x509/system-roots.ts';
import { readTables, type ShowProgress, type SpireTables } from '../takeover.ts';
import { parseDataSourceName } from './data-source-name.ts';

/** SPIRE's settings for MySQL. */
interface MysqlSettings {
  readonly connection_string?: string | undefined;
  readonly root_ca_path?: string | undefined;
  readonly client_cert_path?: string | undefined;
  readonly client_key_path?: string | undefined;
}

/** Reads SPIRE's database in one read-only transaction. SPIRE may be running. Throws STORAGE_FAILED. */
export async function readSpireMysql(
  settings: MysqlSettings,
  show: ShowProgress,
): Promise<SpireTables> {
  let connection: Connection | undefined;
  try {
    const opened = await connect(settings);
    connection = opened;
    await opened.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ');
    await opened.query('START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY');
    return await readTables(async (sql) => (await opened.query<RowDataPacket[]>(sql))[0], show);
  } catch (cause) {
    if (cause instanceof SpiffeError) throw cause;
    throw new SpiffeError('STORAGE_FAILED', "unable to read SPIRE's database", { cause });
  } finally {
    await connection?.end().catch(() => undefined);
  }
}

async function connect(settings: MysqlSettings): Promise<Connection> {
  const { address, user, password, database, parameters } = parseDataSourceName(
    settings.connection_string ?? '',
  );
  const options = {
    ...address,
    // For an IP address the driver gives TLS no name, and Node would then expect `localhost` in the certificate.
    ...('host' in address && {
      stream: () => Object.assign(connectTcp(address), { _host: address.host }),
    }),
    user,
    password: password.reveal(),
    database,
    timezone: timeZoneOf(parameters.get('loc') ?? 'UTC'),
    enableCleartextPlugin: isTrue(parameters.get('allowCleartextPasswords')),
  };
  const mode = parameters.get('tls') ?? 'false';
  const ssl = tlsOf(settings, mode);
  try {
    return await createConnection({ ...options, ...(ssl && { ssl }) });
  } catch (error) {
    const hasNoTls = (error as { code?: unknown }).code === 'HANDSHAKE_NO_SSL_SUPPORT';
    if (hasNoTls && ssl === unverified && mode === 'preferred') return createConnection(options);
    throw error;
  }
}

/** As in SPIRE, a CA or a client certificate turns verified TLS on, whatever `mode` says. */
function tlsOf(settings: MysqlSettings, mode: string): ConnectionOptions['ssl'] {
  const { root_ca_path: ca, client_cert_path: cert, client_key_path: key } = settings;
  const client = cert && key ? { cert: readSavedFile(cert), key: readSavedFile(key) } : undefined;
  if (!ca && client === undefined) {
    if (mode === 'skip-verify' || mode === 'preferred') return unverified;
    if (/^(0|false)$/i.test(mode)) return undefined;
  }
  return {
    ...client,
    ca: ca ? readSavedFile(ca) : [...systemRoots()],
    rejectUnauthorized: true,
    verifyIdentity: true,
  };
}

/** Returns the zone in which SPIRE wrote its times. */
function timeZoneOf(location: string): string {
  if (location === 'UTC') return 'Z';
  if (location === 'Local') return 'local';
  const rule = `connection_string: loc must be UTC or Local; use Local, and set the variable TZ to ${JSON.stringify(location)}`;
  throw new SpiffeError('CONFIG_INVALID', rule);
}

function isTrue(text: string | null): boolean {
  return /^(1|true)$/i.test(text ?? '');
}

const unverified = { rejectUnauthorized: false };
