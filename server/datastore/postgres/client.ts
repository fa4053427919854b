import { userInfo } from 'node:os';
import { Client, TypeOverrides, types, type ClientConfig } from 'pg';
import type { ConnectionSettings, Host } from './connection-string.ts';
import { HostRing } from './host-ring.ts';
import { readPassword } from './password-file.ts';
import { tlsOptions } from './tls.ts';

/** Timeouts. The database enforces all except `connectMs` and `silenceMs`. */
export interface TimeLimits {
  readonly connectMs: number;
  readonly statementMs: number;
  /** Waiting for a row or advisory lock. */
  readonly lockMs: number;
  /** Ends the transaction of a frozen server and releases its locks. */
  readonly idleInTransactionMs: number;
  /** How long to wait for any response before assuming that the network is down. */
  readonly silenceMs: number;
}

export const defaultLimits: TimeLimits = {
  connectMs: 5_000,
  statementMs: 10_000,
  lockMs: 5_000,
  idleInTransactionMs: 10_000,
  silenceMs: 12_000,
};

/** For statements over whole tables, and for waiting until another server has finished them. */
export const longLimits = { statementMs: 600_000, lockMs: 600_000, silenceMs: 610_000 };

/** Connects to the first host that is usable. The caller must close the client. */
export function connectClient(
  settings: ConnectionSettings,
  limits: TimeLimits,
  hosts: HostRing,
): Promise<Client> {
  return hosts.tryEach(() => new (clientClass(settings, limits, hosts))().connect());
}

/**
 * Returns a pg client class that reads the password file and certificates on construction. It
 * applies session settings after connecting, because poolers reject them as startup parameters.
 * Each client tries only the current one of `hosts`.
 */
export function clientClass(
  settings: ConnectionSettings,
  limits: TimeLimits,
  hosts = new HostRing(settings.hosts),
): new () => Client {
  return class extends Client {
    readonly #failure: Error | undefined;
    readonly #host = hosts.current;

    constructor() {
      const { config, failure } = prepare(settings, limits, hosts.current);
      super(config);
      this.#failure = failure;
      // The failed query reports the same error. Without a listener, the event would crash the
      // process.
      this.on('error', ignore);
    }

    override connect(): Promise<Client>;
    override connect(callback: (error: Error) => void): void;
    /** Fails here if the client's files could not be read; it never connects without them. */
    override connect(callback?: (error: Error) => void): unknown {
      const connected = this.#connect();
      connected.catch(() => hosts.leave(this.#host));
      if (callback === undefined) return connected;
      // The callback's type does not allow for the success case, which has no error.
      connected.then(() => (callback as () => void)(), callback);
      return undefined;
    }

    async #connect(): Promise<Client> {
      if (this.#failure !== undefined) throw this.#failure;
      await new Promise((resolve, reject) => {
        // pg never settles a connect that `end` has interrupted.
        this.once('end', () => reject(new Error('the connection was closed during the login')));
        super.connect().then(resolve, reject);
      });
      const session = Object.entries(sessionOf(settings, limits)).flat();
      const calls = session.flatMap((_, at) =>
        at % 2 === 0 ? [`set_config($${at + 1}, $${at + 2}, false)`] : [],
      );
      try {
        // A pooler accepts at once and only then waits for the database, so the connect timeout
        // applies.
        const timeout = { query_timeout: settings.connectTimeoutMs ?? limits.connectMs };
        await this.query({ text: `SELECT ${calls.join(', ')}`, values: session, ...timeout });
        await checkRole(this, settings, timeout);
      } catch (error) {
        // Callers do not close a client that failed to connect.
        void this.end();
        throw error;
      }
      return this;
    }
  };
}

/** Rejects a host that is not the one to write to, so that the next is tried. */
async function checkRole(
  client: Client,
  { hosts, needsReadWrite }: ConnectionSettings,
  timeout: object,
) {
  if (hosts.length === 1 && !needsReadWrite) return;
  const text = `SELECT pg_is_in_recovery() AS standby, current_setting('transaction_read_only')::bool AS read_only`;
  const { rows } = await client.query<Record<string, boolean>>({ text, ...timeout });
  const name = `${client.host}:${client.port}`;
  if (rows[0]?.['standby'] === true) throw new Error(`${name} is a standby, not the primary`);
  if (needsReadWrite && rows[0]?.['read_only'] === true) throw new Error(`${name} is read-only`);
}

function prepare(
  settings: ConnectionSettings,
  limits: TimeLimits,
  host: Host,
): { readonly config: ClientConfig; readonly failure?: Error } {
  const config = { ...host, ...clientConfig(settings, limits) };
  try {
    const { tls, passfile, password } = settings;
    const onSocket = config.host?.startsWith('/') === true;
    const ssl = onSocket ? false : tlsOptions(tls);
    if (password !== undefined) return { config: { ...config, ssl, password: password.reveal() } };
    if (passfile === undefined) return { config: { ...config, ssl } };
    return { config: { ...config, ssl, password: passwordOf(passfile, config) } };
  } catch (error) {
    return { config, failure: error instanceof Error ? error : new Error(String(error)) };
  }
}

function passwordOf(passfile: string, config: ClientConfig): string {
  const user = config.user ?? userInfo().username;
  return readPassword(passfile, {
    host: config.host ?? 'localhost',
    port: config.port ?? 5432,
    database: config.database ?? user,
    user,
  });
}

function clientConfig(settings: ConnectionSettings, limits: TimeLimits): ClientConfig {
  const { user, database, applicationName, options, connectTimeoutMs } = settings;
  return {
    ...(user !== undefined && { user }),
    ...(database !== undefined && { database }),
    ...(options !== '' && { options }),
    application_name: applicationName,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
    connectionTimeoutMillis: connectTimeoutMs ?? limits.connectMs,
    query_timeout: limits.silenceMs,
    types: parsers,
  };
}

function sessionOf({ session }: ConnectionSettings, limits: TimeLimits): Record<string, string> {
  return {
    ...session,
    statement_timeout: String(limits.statementMs),
    lock_timeout: String(limits.lockMs),
    idle_in_transaction_session_timeout: String(limits.idleInTransactionMs),
  };
}

/** Parse 64-bit integers as numbers: IDs, times and revisions stay far below 2^53. */
const parsers = new TypeOverrides();
parsers.setTypeParser(types.builtins.INT8, Number);

function ignore(): void {
  // The query reports the error.
}
