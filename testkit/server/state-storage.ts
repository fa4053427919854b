import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { silentLogger, type Logger } from '../../common/log/logger.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { noMetrics } from '../../common/telemetry/metrics.ts';
import type { Datastore } from '../../server/datastore/datastore.ts';
import type { Connection } from '../../server/datastore/sqlite/connection.ts';
import { openSqliteDatastore } from '../../server/datastore/sqlite/sqlite-datastore.ts';
import { StateSecrets } from '../../server/state/state-secrets.ts';
import { StateWriter } from '../../server/state/state-writer.ts';
import { zetaTest } from '../database/registration.ts';
import { FakeClock } from '../fake-clock.ts';
import type { FakeSecrets } from '../kubernetes/fake-secrets.ts';
import { temporaryFolder } from '../temporary-folder.ts';

interface StorageOptions {
  readonly folder?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
  /** `identifier` and `none` are key services, with and without a file. */
  readonly keyManager?: 'disk' | 'identifier' | 'none';
  readonly clock?: FakeClock;
}

/** Returns the Secrets of a server that has not started yet. `logged` collects its warnings and errors. */
export function stateSecretsOn(api: FakeSecrets, options: StorageOptions = {}) {
  const { folder = temporaryFolder(), env = {}, keyManager = 'disk' } = options;
  const { clock = new FakeClock() } = options;
  const [keysPath, identifierPath] = [join(folder, 'keys'), join(folder, 'identifier')];
  const config = {
    namespace: 'sigil',
    name: 'sigil-state',
    kubeconfig_path: '',
    trustDomain: zetaTest,
    databasePath: join(folder, 'db'),
    ...(keyManager === 'disk' && { keysPath }),
    ...(keyManager === 'identifier' && { identifierPath }),
  };
  const logged: string[] = [];
  const record = (message: string) => void logged.push(message);
  const log: Logger = { ...silentLogger, warn: record, error: record };
  const secrets = new StateSecrets(config, { env, clock, log, version: 'test', secretApi: api });
  return { secrets, config, clock, folder, keysPath, identifierPath, logged };
}

/** Starts the storage of a server, as `openState` does. The caller closes the store. */
export async function startStateStorage(api: FakeSecrets, options: StorageOptions = {}) {
  const parts = stateSecretsOn(api, options);
  const { secrets, config, clock } = parts;
  const putAside = await secrets.load();
  if (config.keysPath !== undefined) writeFileSync(config.keysPath, '', { flag: 'a' });
  let connection!: Connection;
  const store = openSqliteDatastore({
    path: config.databasePath,
    disableMigration: false,
    codeVersion: 'test',
    nowMs: 0,
    onOpen: (opened) => (connection = opened),
  });
  const replaced: Error[] = [];
  const writer = new StateWriter({
    secrets,
    connection,
    clock,
    trustDomain: zetaTest,
    log: silentLogger,
    metrics: noMetrics,
    onFatal: (error) => replaced.push(error),
  });
  await writer.refresh();
  return { ...parts, store, writer, connection, putAside, replaced };
}

export function block({ blocks }: Datastore, name: string): Promise<boolean> {
  const spiffeId = parseSpiffeId(`spiffe://zeta.test/${name}`);
  return blocks.create({ spiffeId, createdAtMs: 0, x509ExpiryMs: 0, jwtExpiryMs: 0 });
}

/** Returns the names that `block` got, sorted. */
export async function blocked({ blocks }: Datastore): Promise<(string | undefined)[]> {
  return (await blocks.list()).map(({ spiffeId }) => spiffeId.split('/').at(-1));
}
