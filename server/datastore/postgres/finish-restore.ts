import type { Clock } from '../../../common/clock/clock.ts';
import { silentLogger } from '../../../common/log/logger.ts';
import { defaultLimits } from './client.ts';
import { parseConnectionString } from './connection-string.ts';
import { Database } from './database.ts';
import { followTakeover } from './takeover.ts';

/**
 * Makes a database safe to use after `pg_restore`. Deletes its tokens, which may have been used or
 * revoked since the dump, and records the restore for replay limits. Returns how many join and
 * cluster tokens were deleted.
 */
export async function finishRestore(
  connectionString: string,
  restoredAtMs: number,
  clock: Clock,
): Promise<number> {
  const database = new Database({
    settings: parseConnectionString(connectionString),
    pool: { maxOpen: 1, maxIdle: 1, maxLifetimeMs: 0 },
    limits: defaultLimits,
    clock,
    log: silentLogger,
  });
  const client = await database.connect();
  try {
    await followTakeover(client, database);
    return await database.write({ nowMs: clock.now() }, async (transaction) => {
      await transaction.run('INSERT INTO enrollment_restores VALUES ($1)', restoredAtMs);
      await transaction.run('DELETE FROM node_tokens');
      const joinTokens = await transaction.run('DELETE FROM join_tokens');
      return joinTokens + (await transaction.run('DELETE FROM bootstrap_tokens'));
    });
  } finally {
    await client.end().catch(() => undefined);
    await database.close();
  }
}
