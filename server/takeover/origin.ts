// A copy records where SPIRE's database is and what it held. A server compares the two until it has served once.
import { hash } from 'node:crypto';
import { z } from 'zod';
import { ConfigReport } from '../../common/config/config-error.ts';
import type { Environment } from '../../common/config/expand-env.ts';
import { loadConfigFile } from '../../common/config/load-config.ts';
import { decodePlugins, type PluginBlock } from '../../common/config/plugins.ts';
import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { readSpireFile } from '../datastore/sqlite/takeover.ts';
import { originMarkId, type SpireTables } from '../datastore/takeover.ts';
import { spireDatabaseOf } from './spire-database.ts';

const originSchema = z.object({
  // A connection string may hold a password, so the copy names the configuration that has it.
  place: z.union([
    z.object({ file: z.string() }),
    z.object({ config: z.string(), expandEnv: z.boolean() }),
  ]),
  digests: z.record(z.string(), z.string()),
});

type Origin = z.output<typeof originSchema>;

/** Returns the row among the CA journals that records the origin of a copy. */
export function originMarkOf(place: Origin['place'], tables: SpireTables) {
  const origin: Origin = { place, digests: digestsOf(tables) };
  return { activeAuthorityId: originMarkId, data: Buffer.from(JSON.stringify(origin)) };
}

interface OriginHost {
  /** The server's own plugins, if they name SPIRE's database. */
  readonly plugins: readonly PluginBlock[] | undefined;
  readonly env: Environment;
  readonly log: Logger;
}

/** Throws FAILED_PRECONDITION if SPIRE's database has changed since the copy. Warns if it cannot be read. */
export async function checkOrigin(markData: Uint8Array, host: OriginHost): Promise<void> {
  const { place, digests } = originSchema.parse(JSON.parse(Buffer.from(markData).toString()));
  let found: Origin['digests'];
  try {
    found = digestsOf(await readAgain(place, host));
  } catch (error) {
    // The database answers, but no longer has a schema that a takeover reads.
    if (hasCode(error, 'FAILED_PRECONDITION')) throw changedIn('its schema');
    host.log.warn(
      "Failed to compare the copy with SPIRE's database; later changes there are lost",
      { error },
    );
    return;
  }
  const changed = Object.keys(digests).filter((table) => digests[table] !== found[table]);
  if (changed.length > 0) throw changedIn(changed.join(', '));
}

function changedIn(what: string): SpiffeError {
  return new SpiffeError(
    'FAILED_PRECONDITION',
    `SPIRE's database has changed since the takeover, in ${what}: stop every spire-server and run "sigil-server takeover" again`,
  );
}

function readAgain(place: Origin['place'], { plugins, env }: OriginHost): Promise<SpireTables> {
  const show = () => undefined;
  if (plugins !== undefined) return spireDatabaseOf(plugins).read(show);
  if ('file' in place) return readSpireFile(place.file, show);
  const tree = loadConfigFile(place.config, { expandEnv: place.expandEnv, env });
  return spireDatabaseOf(decodePlugins(tree, new ConfigReport())).read(show);
}

/** Returns a digest of each table that is copied. The order of the rows does not matter. */
function digestsOf(tables: SpireTables): Origin['digests'] {
  const copied = Object.entries(tables).filter(([name]) => name !== 'join_tokens');
  const digests = copied.map(
    ([name, rows]) => [name, hash('sha256', rows.map(digestOf).sort().join(''))] as const,
  );
  return Object.fromEntries(digests);
}

function digestOf(row: object): string {
  const values = Object.values(row).map((value: unknown) => {
    if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
    return typeof value === 'bigint' ? String(value) : value;
  });
  return hash('sha256', JSON.stringify(values), 'base64');
}
