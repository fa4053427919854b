import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { Secret } from '../../../common/secret/secret.ts';

interface DataSource {
  readonly address:
    { readonly socketPath: string } | { readonly host: string; readonly port: number };
  readonly user: string;
  readonly password: Secret<string>;
  readonly database: string;
  readonly parameters: URLSearchParams;
}

/**
 * Parses the connection string of Go's MySQL driver, `user:password@tcp(host:port)/database?name=value`. Throws
 * CONFIG_INVALID, without quoting the text.
 */
export function parseDataSourceName(text: string): DataSource {
  // A password is not escaped, so it ends at the last `@` before the last slash.
  const form =
    /^(?:([^:]*?)(?::(.*))?@)?(?:(tcp[46]?|unix)(?:\(([^()]*)\))?)?\/([^/?]*)(?:\?([^/]*))?$/su;
  const [whole, user = '', password = '', network, where = '', database = '', query] =
    form.exec(text) ?? [];
  const tcp = network === 'unix' ? null : URL.parse(`mysql://${where || '127.0.0.1'}`);
  if (whole === undefined || (network !== 'unix' && tcp === null)) {
    const rule =
      'connection_string: must have the form user:password@tcp(host:port)/database?name=value';
    throw new SpiffeError('CONFIG_INVALID', rule);
  }
  return {
    address: tcp
      ? { host: tcp.hostname.replace(/^\[|\]$/g, ''), port: Number(tcp.port || 3306) }
      : { socketPath: where || '/tmp/mysql.sock' },
    user,
    password: new Secret(password),
    database,
    parameters: new URLSearchParams(query),
  };
}
