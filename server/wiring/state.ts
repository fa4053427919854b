import type { CheckState } from '../../common/http/health.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { ServerContext } from '../context.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import { maxHandoverMs } from '../state/handover.ts';
import { StateSecrets } from '../state/state-secrets.ts';
import { StateWriter } from '../state/state-writer.ts';
import { openCache, type ServerCache } from './cache.ts';
import { waitForStorage } from './open-datastore.ts';

interface OpenState {
  readonly cache: ServerCache;
  readonly checks?: Record<string, () => Promise<CheckState>>;
  /** Call it once the server serves. */
  readonly onServing?: () => void;
}

/** Opens the cache. With a state Secret, it first claims and loads that, and waits while the API server is unreachable. */
export async function openState(context: ServerContext): Promise<OpenState> {
  const { config, lifecycle, plugins } = context;
  if (config.stateSecret === undefined) return { cache: await openCache(context) };
  const log = context.log.child({ subsystem_name: 'state_secret' });
  const secrets = new StateSecrets(config.stateSecret, { ...context, log });
  const putAside = await waitForStorage(context, async () => {
    await waitForTurn(context, secrets, log);
    return secrets.load();
  });
  if (putAside !== undefined) log.info('Loaded the state from the Secret');
  for (const path of putAside ?? [])
    log.warn('Put aside a file that the Secret replaces', { path });
  if (secrets.primaryRefusal !== undefined) {
    const reason = secrets.primaryRefusal;
    log.warn('The state is only in a Secret that a forced sync can empty', { reason });
  }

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
    const readyDetails = {
      err: writer?.failure,
      used_ratio: writer?.usedRatio,
      primary_err: secrets.primaryRefusal,
      earlier_keys_until_ms: secrets.earlierKeysUntilMs,
    };
    return Promise.resolve({ live: true, ready: true, readyDetails });
  };
  return { cache, checks: { state_secret: check }, onServing: () => writer?.noteServing() };
}

/** Waits while another server hands over the state, or should keep it. */
async function waitForTurn(
  { clock, config, ending, waitingFor }: ServerContext,
  secrets: StateSecrets,
  log: Logger,
): Promise<void> {
  const startedAtMs = clock.monotonic();
  for (let logged; ;) {
    const reason = await secrets.findReasonToWait(config.replacePublishedRoot);
    if (reason === undefined) return;
    waitingFor?.(reason);
    if (reason !== logged) log.info('Waiting before claiming the state Secret', { reason });
    logged = reason;
    // No server answers between the end of a handover and the next poll.
    const isHandover = clock.monotonic() - startedAtMs < maxHandoverMs;
    await clock.sleep(isHandover ? 500 : 3_000, ending);
  }
}
