import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { Secret } from '../../../common/secret/secret.ts';

/** Where the database is and how to log in. Certificates and password file are read at each connection. */
export interface ConnectionSettings {
  /** In the order in which they are tried. */
  readonly hosts: readonly [Host, ...Host[]];
  /** Whether `target_session_attrs` also rules out a primary whose sessions are read-only. */
  readonly needsReadWrite: boolean;
  readonly user?: string;
  readonly database?: string;
  readonly password?: Secret<string>;
  /** A file in the format of `.pgpass`. */
  readonly passfile?: string;
  readonly tls: TlsSettings;
  readonly connectTimeoutMs?: number;
  readonly applicationName: string;
  /** Backend options, such as `-c work_mem=8MB`. Poolers reject them. */
  readonly options: string;
  /** Session settings, by their PostgreSQL names. */
  readonly session: Readonly<Record<string, string>>;
}

export interface Host {
  /** A name, an address, or the folder of a Unix socket. */
  readonly host?: string;
  readonly port?: number;
}

/** The modes of lib/pq. None falls back to plaintext. */
type TlsMode = (typeof tlsModes)[number];

export interface TlsSettings {
  readonly mode: TlsMode;
  /** A path, or `system` for the roots of the operating system. */
  readonly rootCert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly keyPassword?: Secret<string>;
}

const tlsModes = ['disable', 'require', 'verify-ca', 'verify-full'] as const;

/**
 * Parses the formats that SPIRE passes to lib/pq: `key=value` pairs with libpq's quoting, or a
 * `postgres://` URL. Throws CONFIG_INVALID. Errors quote no value except `sslmode`, because the
 * text may hold a password.
 */
export function parseConnectionString(text: string): ConnectionSettings {
  const isUrl = /^postgres(ql)?:\/\//.test(text);
  const values = isUrl ? parseUrl(text) : parseKeywords(text);
  for (const [key, value] of values) checkKey(key, value);
  const one = (key: string) => values.get(key) || undefined;
  const [user, database, passfile] = ['user', 'dbname', 'passfile'].map(one);
  const password = one('password');
  const timeout = wholeNumber(one('connect_timeout'), 'connect_timeout', 0, 3600);
  return {
    hosts: hostsOf(values),
    needsReadWrite: one('target_session_attrs') === 'read-write',
    ...(user !== undefined && { user }),
    ...(database !== undefined && { database }),
    ...(password !== undefined && { password: new Secret(password) }),
    ...(passfile !== undefined && { passfile }),
    ...(timeout !== undefined && timeout > 0 && { connectTimeoutMs: timeout * 1000 }),
    tls: tlsSettings(values),
    applicationName: one('application_name') ?? one('fallback_application_name') ?? 'sigil-server',
    options: values.get('options') ?? '',
    session: Object.fromEntries([...values].filter(([key]) => sessionSettings.has(key))),
  };
}

type Values = ReadonlyMap<string, string>;

/** Pairs the lists `host` and `port`. One port applies to all hosts. */
function hostsOf(values: Values): ConnectionSettings['hosts'] {
  const listOf = (key: string) => (values.get(key) ?? '').split(',');
  const [names, ports] = [listOf('host'), listOf('port')];
  if (ports.length > 1 && ports.length !== names.length) {
    throw invalid('port must be one port, or one for each host');
  }
  const [first = {}, ...rest] = names.map((host, at) => {
    const port = wholeNumber(ports[at] ?? ports[0], 'port', 1, 65_535);
    return { ...(host !== '' && { host }), ...(port !== undefined && { port }) };
  });
  return [first, ...rest];
}

function tlsSettings(values: Values): TlsSettings {
  const one = (key: string) => values.get(key) || undefined;
  // This is lib/pq's default. libpq's default, "prefer", would accept plaintext.
  const mode = one('sslmode') ?? 'require';
  if (!isTlsMode(mode)) {
    const allowed = tlsModes.map((known) => JSON.stringify(known)).join(', ');
    throw invalid(`sslmode ${JSON.stringify(mode)} is not supported; use one of ${allowed}`);
  }
  const [rootCert, cert, key] = ['sslrootcert', 'sslcert', 'sslkey'].map(one);
  const keyPassword = one('sslpassword');
  if ((cert === undefined) !== (key === undefined)) {
    throw invalid('sslcert and sslkey must be set together');
  }
  return {
    mode,
    ...(rootCert !== undefined && { rootCert }),
    ...(cert !== undefined && { cert }),
    ...(key !== undefined && { key }),
    ...(keyPassword !== undefined && { keyPassword: new Secret(keyPassword) }),
  };
}

function isTlsMode(text: string): text is TlsMode {
  return (tlsModes as readonly string[]).includes(text);
}

function checkKey(key: string, value: string): void {
  if (!knownKeys.has(key)) {
    // Text that does not look like a key may be the rest of an unquoted password.
    throw invalid(
      /^[a-z_]{1,40}$/.test(key) ? `unknown key ${JSON.stringify(key)}` : 'unknown key',
    );
  }
  if (value.includes('\0')) throw invalid(`${key} contains a NUL character`);
  if (key === 'target_session_attrs' && !['', 'any', 'read-write', 'primary'].includes(value)) {
    throw invalid(
      'target_session_attrs must be any, read-write or primary, because the server writes',
    );
  }
  if (key === 'client_encoding' && !/^utf-?8$/i.test(value)) {
    throw invalid('client_encoding must be UTF8');
  }
}

function wholeNumber(text: string | undefined, key: string, from: number, to: number) {
  if (text === undefined || text === '') return undefined;
  const number = Number(text);
  if (!/^\d{1,6}$/.test(text) || number < from || number > to) {
    throw invalid(`${key} must be a whole number from ${from} to ${to}`);
  }
  return number;
}

/**
 * Parses libpq's `key = value` pairs. A value is single-quoted or has no spaces, and may use
 * backslash escapes.
 */
function parseKeywords(text: string): Map<string, string> {
  const values = new Map<string, string>();
  const word =
    /\s*([A-Za-z_][\w.]*)\s*=\s*(?:'((?:[^'\\]|\\.)*)'(?=\s|$)|((?:[^\s'\\]|\\.)*)(?=\s|$))/suy;
  let last = 0;
  for (let match = word.exec(text); match !== null; match = word.exec(text)) {
    const [, key = '', quoted, bare] = match;
    if (values.has(key)) throw invalid(`key ${JSON.stringify(key)} is given twice`);
    values.set(key, (quoted ?? bare ?? '').replace(/\\(.)/gsu, '$1'));
    last = word.lastIndex;
  }
  if (text.slice(last).trim() !== '') {
    throw invalid(`expected key=value after ${values.size} pairs; quote values that hold blanks`);
  }
  return values;
}

function parseUrl(text: string): Map<string, string> {
  const form =
    /^\w+:\/\/(?:([^@/?#:]*)(?::([^@/?#]*))?@)?([^/?#@]*)(?:\/([^?#]*))?(?:\?([^#]*))?$/u;
  const [, user, password, authority, database, query = ''] = form.exec(text) ?? [];
  const hosts = (authority ?? ':-').split(',').map((one) => {
    const parts = /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/u.exec(one);
    if (parts === null) throw invalid('must be a URL postgres://user:password@host:port/database');
    const [, host = '', port = ''] = parts;
    return { host: host.replace(/^\[|\]$/g, ''), port };
  });
  const listOf = (key: 'host' | 'port') => hosts.map((one) => one[key]).join(',');
  const values = new Map<string, string>();
  const given = { user, password, host: listOf('host'), port: listOf('port'), dbname: database };
  for (const [key, value] of Object.entries(given)) {
    if (value !== undefined && value !== '') values.set(key, decodePercent(key, value));
  }
  for (const pair of query === '' ? [] : query.split('&')) {
    // As in Go, and so in lib/pq, a plus in a query is a space.
    const [key = '', value = ''] = pair.replaceAll('+', ' ').split(/=(.*)/su);
    values.set(decodePercent('query', key), decodePercent('query', value));
  }
  return values;
}

function decodePercent(key: string, text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    // The error would quote the text, which may be the password.
    throw invalid(`${key} has a wrong percent escape`);
  }
}

function invalid(message: string): SpiffeError {
  return new SpiffeError('CONFIG_INVALID', `connection_string: ${message}`);
}

/** Session settings that may be given as keys. */
const sessionSettings: ReadonlySet<string> = new Set(['search_path', 'role', 'timezone']);

const knownKeys: ReadonlySet<string> = new Set([
  ...['host', 'port', 'user', 'password', 'dbname', 'passfile', 'connect_timeout', 'options'],
  // Only one host is the primary, so `load_balance_hosts` has no effect.
  ...['target_session_attrs', 'load_balance_hosts'],
  ...['sslmode', 'sslrootcert', 'sslcert', 'sslkey', 'sslpassword'],
  ...['application_name', 'fallback_application_name', 'client_encoding'],
  // lib/pq keys that have no effect here, because parameters are always sent as text.
  ...['binary_parameters', 'disable_prepared_binary_result'],
  ...sessionSettings,
]);
