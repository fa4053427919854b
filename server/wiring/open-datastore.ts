import { formatDuration } from '../../common/config/duration.ts';
import { SpiffeError, hasCode, messageOf } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { trustDomainOf } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { ServerContext } from '../context.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { originMarkId, unfinishedMark } from '../datastore/takeover.ts';

/**
 * Opens the datastore until the lifecycle ends; waits while it is unreachable. Throws
 * FAILED_PRECONDITION for the database of another trust domain.
 */
export async function openDatastore(context: ServerContext): Promise<Datastore> {
  const { pluginHost, plugins } = context;
  const log = context.log.child({ subsystem_name: 'datastore' });
  const store = await waitForStorage(context, () => plugins.openDatastore({ ...pluginHost, log }));
  context.lifecycle.defer('datastore', () => store.close());
  await checkTrustDomain(store, context.config.trustDomain, context.log);
  await endTakeover(store, context);
  return store;
}

/**
 * Records a first change in a database that a takeover filled, so that no later takeover replaces what this server
 * stores. Refuses the database of an unfinished takeover, on which the server would create a new CA, and an
 * outdated copy, on which it would undo deletions and bans.
 */
async function endTakeover(
  store: Datastore,
  { config, clock, env, log }: ServerContext,
): Promise<void> {
  const origin = await store.journals.findByActiveAuthority(originMarkId);
  if (origin !== undefined) {
    const { checkOrigin } = await import('../takeover/origin.ts');
    const plugins = store.takeover.isBesideSpire ? config.plugins : undefined;
    await checkOrigin(origin.data, { plugins, env, log });
  }
  if ((await store.changes.revision()) > 0) return;
  const isEmpty = (await store.bundles.find(config.trustDomain)) === undefined;
  const mark = await store.journals.findByActiveAuthority(unfinishedMark.activeAuthorityId);
  if (mark !== undefined || (isEmpty && store.takeover.isBesideSpire)) {
    const advice = 'stop spire-server and run "sigil-server takeover" again';
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `the takeover of SPIRE was not finished: ${advice}`,
    );
  }
  if (isEmpty) return;
  if (origin === undefined) {
    log.warn("An earlier release made this copy, so it cannot be compared with SPIRE's database");
  }
  await store.bundles.change(config.trustDomain, (same) => same, clock.now());
}

/** Ends the comparison with SPIRE's database. Call it once the server serves, because until then SPIRE may return. */
export async function forgetOrigin({ journals }: Datastore): Promise<void> {
  const origin = await journals.findByActiveAuthority(originMarkId);
  if (origin === undefined) return;
  // Journals are deleted only by age.
  await journals.save(origin.id, '', new Uint8Array(), 0);
  await journals.prune(1);
}

/** Repeats `open` while it throws STORAGE_UNAVAILABLE. */
export async function waitForStorage<T>(
  context: ServerContext,
  open: () => Promise<T>,
): Promise<T> {
  const { clock, ending } = context;
  const log = context.log.child({ subsystem_name: 'datastore' });
  for (let pauseMs = minPauseMs; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
    try {
      return await open();
    } catch (error) {
      if (!hasCode(error, 'STORAGE_UNAVAILABLE')) throw error;
      context.waitingFor?.(messageOf(error));
      log.warn('Datastore unreachable; waiting for it before starting', {
        error,
        retry_interval: formatDuration(pauseMs),
      });
    }
    await clock.sleep(pauseMs, ending);
  }
}

/**
 * Rejects the database of another trust domain, whose entries would yield SVIDs that no peer can
 * verify.
 */
async function checkTrustDomain(
  store: Datastore,
  trustDomain: TrustDomain,
  log: Logger,
): Promise<void> {
  const first = { size: 1, token: '' };
  const [entry] = (await store.entries.list({}, first)).items;
  if (entry !== undefined && trustDomainOf(entry.spiffeId) !== trustDomain) {
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `the datastore has entries of trust domain ${JSON.stringify(trustDomainOf(entry.spiffeId))}, not ${JSON.stringify(trustDomain)}`,
    );
  }
  const [agent] = (await store.agents.list({}, first)).items;
  if (agent !== undefined && trustDomainOf(agent.spiffeId) !== trustDomain) {
    log.warn('The datastore has agents of another trust domain', { agent_id: agent.spiffeId });
  }
}

const minPauseMs = 500;
const maxPauseMs = 10_000;
