import type { Clock } from '../../common/clock/clock.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import type { CheckState } from '../../common/http/health.ts';

interface ServerHealth {
  /** Whether the server has its own bundle. */
  readonly hasBundle: () => boolean;
  /** Throws while no CA may sign. */
  readonly checkSigner: () => void;
  /** Rejects while the key manager does not sign. */
  readonly checkKeys: () => Promise<void>;
  /** Why the last rotation of the CA failed. */
  readonly rotationFailure: () => unknown;
  /** Why the last poll of the datastore failed. */
  readonly datastoreFailure: () => string | undefined;
  /** Why the datastore cannot be written. */
  readonly writeFailure: () => string | undefined;
  readonly pingDatastore: () => Promise<unknown>;
  readonly clock: Clock;
}

/**
 * Returns the health checks, under SPIRE's names. Unlike in SPIRE, a database outage or a failed
 * rotation makes the server not ready but leaves it live, because a restart would fix neither. It also
 * stays serving, because all servers share such a failure, and agents would be left with none.
 */
export function serverChecks(
  health: ServerHealth,
): Readonly<Record<string, () => Promise<CheckState>>> {
  const checkRotation = check(() => {
    const failure = health.rotationFailure();
    if (failure !== undefined) throw new Error(messageOf(failure));
  });
  return {
    server: check(() => {
      if (!health.hasBundle()) throw new Error('bundle not found');
    }),
    'server.ca': () => checkCa(health),
    'server.ca.rotator': async () => ({ ...(await checkRotation()), serving: true }),
    'catalog.datastore': async () => {
      const state = { ...(await check(() => checkDatastore(health))()), serving: true };
      const failure = health.writeFailure();
      if (failure === undefined) return state;
      return { ...state, readyDetails: { ...state.readyDetails, write_err: failure } };
    },
  };
}

/**
 * A key service fails for all servers at once. If none were ready, agents would get no bans and no policies. So its
 * failure shows only in the details.
 */
async function checkCa({ checkSigner, checkKeys, clock }: ServerHealth): Promise<CheckState> {
  const signer = await check(checkSigner)();
  if (!signer.ready) return signer;
  const keys = await check(() => inTime(checkKeys(), 'the key manager', clock))();
  return { ...keys, ready: true };
}

async function checkDatastore(health: ServerHealth): Promise<void> {
  const failure = health.datastoreFailure();
  if (failure !== undefined) throw new Error(failure);
  await inTime(health.pingDatastore(), 'database', health.clock);
}

/** Limits the wait, so that a service that hangs does not get the server declared dead. */
async function inTime(answer: Promise<unknown>, service: string, clock: Clock): Promise<void> {
  const answered = new AbortController();
  const timeout = clock.sleep(pingTimeoutMs, answered.signal).then(() => {
    throw new Error(`${service} does not answer`);
  });
  // The loser of the race is ignored.
  timeout.catch(() => undefined);
  try {
    await Promise.race([answer, timeout]);
  } finally {
    answered.abort();
  }
}

const pingTimeoutMs = 3_000;

function check(work: () => unknown): () => Promise<CheckState> {
  return async () => {
    try {
      await work();
      return { live: true, ready: true };
    } catch (error) {
      return { live: true, ready: false, readyDetails: { err: messageOf(error) } };
    }
  };
}
