import type { CheckState } from '../../common/http/health.ts';
import type { ServerContext } from '../context.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import { StateSecrets } from '../state/state-secrets.ts';
import { StateWriter } from '../state/state-writer.ts';
import { openCache, type ServerCache } from './cache.ts';
import { waitForStorage } from './open-datastore.ts';

/** Opens the cache. With a state Secret, it first claims and loads that, and waits while the API server is unreachable. */
export async function openState(
  context: ServerContext,
): Promise<{ cache: ServerCache; checks?: Record<string, () => Promise<CheckState>> }> {
  const { config, lifecycle, plugins } = context;
  if (config.stateSecret === undefined) return { cache: await openCache(context) };
  const log = context.log.child({ subsystem_name: 'state_secret' });
  const secrets = new StateSecrets(config.stateSecret, context);
  const putAside = await waitForStorage(context, () => secrets.load('claim'));
  if (putAside !== undefined) log.info('Loaded the state from the Secret');
  for (const path of putAside ?? [])
    log.warn('Put aside a file that the Secret replaces', { path });

  let writer = undefined as StateWriter | undefined;
  const onSqliteOpen = (connection: Connection) => {
    const onFatal = (error: Error) => context.fail?.(error);
    const { trustDomain } = config;
    writer = new StateWriter({ ...context, secrets, connection, trustDomain, log, onFatal });
  };
  const openDatastore: typeof plugins.openDatastore = (host) =>
    plugins.openDatastore({ ...host, onSqliteOpen });
  const cache = await openCache({ ...context, plugins: { ...plugins, openDatastore } });
  await writer?.refresh();
  const running = writer?.run(lifecycle.signal);
  lifecycle.defer('state Secret', () => running);
  const check = () => {
    const readyDetails = { err: writer?.failure, used_ratio: writer?.usedRatio };
    return Promise.resolve({ live: true, ready: true, readyDetails });
  };
  return { cache, checks: { state_secret: check } };
}
