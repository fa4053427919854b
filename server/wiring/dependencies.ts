import type { Environment } from '../../common/config/expand-env.ts';
import type { PluginBlock } from '../../common/config/plugins.ts';
import { settingsOf } from '../backup/places.ts';
import { parseConnectionString } from '../datastore/postgres/connection-string.ts';
import type { ServerDependency } from '../mesh/model/server-dependencies.ts';

/** Returns the addresses of PostgreSQL and Vault, which may run in the mesh that the server serves. */
export function dependenciesOf(
  plugins: readonly PluginBlock[],
  env: Environment,
): ServerDependency[] {
  const { database_type: type, connection_string: text = '' } = settingsOf(plugins, 'DataStore');
  const hosts = type === 'postgres' ? parseConnectionString(text).hosts : [];
  const vaults = plugins
    .filter(({ name, enabled }) => enabled && ['vault', 'hashicorp_vault'].includes(name))
    .flatMap(
      (one) => URL.parse(settingsOf([one], one.type).vault_addr || (env['VAULT_ADDR'] ?? '')) ?? [],
    );
  return [
    ...hosts.map(({ host = '', port = 5432 }) => ({ what: 'database', host, port })),
    ...vaults.map(({ hostname: host, port, protocol }) => ({
      what: 'Vault',
      host,
      port: Number(port) || (protocol === 'http:' ? 80 : 443),
    })),
  ];
}
