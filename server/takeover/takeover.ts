// server/takeover copies the state of a SPIRE server into Sigil's database, so that sigil-server can continue in its
// place. It only reads what is SPIRE's. The copy is one transaction, and may be repeated until a server has run on it.
import { dirname } from 'node:path';
import type { Clock } from '../../common/clock/clock.ts';
import type { PluginBlock } from '../../common/config/plugins.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { checkWritable } from '../../common/files/make-folder.ts';
import { createDiskKeyManager } from '../../common/keymanager/disk-key-manager.ts';
import { readKeyFile } from '../../common/keymanager/key-file.ts';
import type { ManagedKey } from '../../common/keymanager/key-manager.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { settingsOf } from '../backup/places.ts';
import { unfinishedMark, type ShowProgress, type SpireTables } from '../datastore/takeover.ts';
import { copyKeys } from './key-files.ts';
import { originMarkOf } from './origin.ts';
import { planTakeover, type Plan } from './plan.ts';
import { spireDatabaseOf } from './spire-database.ts';
import { targetDatabaseOf } from './target-database.ts';

export interface Takeover {
  readonly trustDomain: TrustDomain;
  /** The plugins of both configurations, which may be one. */
  readonly spire: readonly PluginBlock[];
  readonly sigil: readonly PluginBlock[];
  /** How a server can read SPIRE's configuration again. */
  readonly spireConfig: { readonly config: string; readonly expandEnv: boolean };
  /** Whether SPIRE is known to run. No server starts on such a copy, because it can become outdated at any time. */
  readonly isRehearsal: boolean;
  /** Starts Sigil's key manager and returns its keys. Used for a key service. */
  readonly listKeys: () => Promise<readonly ManagedKey[]>;
  readonly version: string;
  readonly clock: Clock;
  readonly show: ShowProgress;
}

/** A plan with what else was read from SPIRE. */
export interface ReadPlan extends Plan {
  /** The keys that the server will have. */
  readonly keys: readonly ManagedKey[];
  readonly originMark: ReturnType<typeof originMarkOf>;
  readonly warnings: readonly string[];
}

/** Reads SPIRE's database and keys, and writes nothing. */
export async function readPlan(takeover: Takeover): Promise<ReadPlan> {
  const { trustDomain, spireConfig, clock, show } = takeover;
  const source = spireDatabaseOf(takeover.spire);
  const tables = await source.read(show);
  // Keys come second: SPIRE creates a key before it records the authority.
  const keys = await keysOf(takeover);
  show('Checking the rows');
  const publicKeys = keys?.map(({ publicKeyDer }) => publicKeyDer);
  return {
    ...planTakeover({ trustDomain, tables, publicKeys, nowMs: clock.now() }),
    keys: keys ?? [],
    originMark: originMarkOf(source.isFile ? { file: source.address } : spireConfig, tables),
    warnings: [...versionWarnings(tables), ...upstreamWarnings(takeover)],
  };
}

/** Throws what `applyPlan` would throw for Sigil's database and key file, and changes nothing. */
export async function checkTarget(takeover: Takeover): Promise<void> {
  await targetOf(takeover).check();
  const path = keysPathOf(takeover.sigil);
  if (path !== undefined) {
    readKeyFile(path);
    checkWritable(dirname(path));
  } else if (nameOf(takeover.spire, 'KeyManager') === 'memory') {
    // No key is taken over, but the server must be able to log in to its key service.
    await takeover.listKeys();
  }
}

/** Stores the plan. Throws ALREADY_EXISTS when a server has run on Sigil's database. */
export async function applyPlan(
  takeover: Takeover,
  { snapshot, originMark }: ReadPlan,
): Promise<void> {
  const { spire, sigil, version, clock, show } = takeover;
  const store = await targetOf(takeover).open(version);
  try {
    // Otherwise a server has run, and `replace` refuses.
    if ((await store.changes.revision()) === 0) {
      const { activeAuthorityId, data } = unfinishedMark;
      await store.journals.save(undefined, activeAuthorityId, data, clock.now());
      const [from, to] = [keysPathOf(spire), keysPathOf(sigil)];
      // Keys come first, because an extra key is harmless.
      if (from !== undefined && to !== undefined) copyKeys(from, to);
    }
    const journals = [...snapshot.journals, takeover.isRehearsal ? unfinishedMark : originMark];
    await store.takeover.replace({ ...snapshot, journals }, clock.now(), show);
  } finally {
    await store.close();
  }
}

function targetOf({ spire, sigil }: Takeover) {
  return targetDatabaseOf(sigil, spireDatabaseOf(spire).address);
}

/** Returns undefined if SPIRE keeps its keys only in memory. */
async function keysOf({ spire, sigil, listKeys }: Takeover) {
  const [theirs, ours] = [nameOf(spire, 'KeyManager'), nameOf(sigil, 'KeyManager')];
  if (theirs === 'memory') return undefined;
  if (theirs !== ours) {
    const rule = `keys cannot move from the key manager ${JSON.stringify(theirs)} to ${JSON.stringify(ours)}: take over with the same one`;
    throw new SpiffeError('FAILED_PRECONDITION', rule);
  }
  const path = keysPathOf(spire);
  if (path !== undefined) return createDiskKeyManager(path).getKeys();
  const keys = await listKeys();
  // A key's policy may let Sigil read it but not sign, which must show before SPIRE is stopped.
  for (const key of keys) await key.sign(Buffer.from('sigil-server takeover')).catch(cannotSign);
  return keys;
}

function cannotSign(cause: unknown): never {
  const message = "unable to sign with SPIRE's keys; run Sigil with SPIRE's role or credentials";
  throw new SpiffeError('FAILED_PRECONDITION', message, { cause });
}

/**
 * SPIRE 1.16 adds the column `journal_id`, but only reserves it. So a server's keys still choose
 * its journal.
 */
function versionWarnings({ ca_journals: journals }: SpireTables): string[] {
  if (!journals.some((row) => 'journal_id' in row)) return [];
  return [
    'This database is of SPIRE 1.16, and a takeover from that version is untested. Compare the authorities above with "spire-server localauthority x509 show".',
  ];
}

function upstreamWarnings({ spire, sigil }: Takeover): string[] {
  const theirs = nameOf(spire, 'UpstreamAuthority');
  if (theirs === '' || nameOf(sigil, 'UpstreamAuthority') !== '') return [];
  return [
    `SPIRE has the UpstreamAuthority ${JSON.stringify(theirs)}, and Sigil's configuration has none. The next CA will be a self-signed root, which those who trust only the upstream root refuse.`,
  ];
}

function nameOf(plugins: readonly PluginBlock[], type: string): string {
  return plugins.find((plugin) => plugin.type === type && plugin.enabled)?.name ?? '';
}

function keysPathOf(plugins: readonly PluginBlock[]): string | undefined {
  return settingsOf(plugins, 'KeyManager').keys_path;
}
