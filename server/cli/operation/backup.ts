import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { systemClock } from '../../../common/clock/clock.ts';
import { defineCommand, exitCodes, type CliIo, type Command } from '../../../common/cli/command.ts';
import { booleanFlag, stringFlag } from '../../../common/cli/flags.ts';
import { withProgress } from '../../../common/cli/progress.ts';
import { countText } from '../../../common/cli/text.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { isSocketServed } from '../../../common/rpc/server/socket-file.ts';
import { createBackup } from '../../backup/backup.ts';
import { keyFilesOf, placesOf, settingsOf } from '../../backup/places.ts';
import { restoreBackup, type Restored, type RestoreOptions } from '../../backup/restore.ts';
import type { ServerConfig } from '../../config.ts';
import { restoreIntoSecret } from '../../state/restore-secret.ts';
import { StateSecrets } from '../../state/state-secrets.ts';
import { fileConfigFlags, loadConfig } from './config-flags.ts';

/** Backs up the database and keys. The server may be running. */
export function backupCommand(version: string): Command {
  return defineCommand({
    path: ['backup'],
    summary: 'Copies the database and the keys of a server into a new folder',
    flags: { ...fileConfigFlags, to: stringFlag('The folder to create; it must not exist') },
    async run(flags, io) {
      const output = folderOf(flags.to, '-to');
      checkFolder(dirname(output), '-to creates only the last part of its path');
      const { config } = await loadConfig(flags, io);
      const places = placesOf(config);
      const clock = io.clock ?? systemClock;
      if (config.stateSecret !== undefined && !(await isSocketServed(config.socketPath)))
        await new StateSecrets(config.stateSecret, { env: io.env, clock, version }).load('read');
      const { entries, agents } = await withProgress(io, (show) => {
        show('Copying and checking the database…');
        return createBackup({ places, output, version, clock });
      });
      io.stdout.write(`Backed up ${contentText(entries, agents)} to ${output}\n`);
      io.stderr.write('Keep it as safe as the server: it holds private keys.\n');
      for (const warning of places.warnings) io.stderr.write(`Not in the backup: ${warning}\n`);
      return exitCodes.ok;
    },
  });
}

/** Restores a backup. */
export function restoreCommand(version: string): Command {
  return defineCommand({
    path: ['restore'],
    summary: 'Puts the database and the keys of a backup in place; the server must not run',
    flags: {
      ...fileConfigFlags,
      from: stringFlag('The folder that "backup" created'),
      force: booleanFlag('Rename an existing database and keys, instead of failing'),
    },
    async run(flags, io) {
      const input = folderOf(flags.from, '-from');
      checkFolder(input, '-from must be a folder that the command backup made');
      const { config } = await loadConfig(flags, io);
      if (await isSocketServed(config.socketPath)) {
        throw new SpiffeError(
          'FAILED_PRECONDITION',
          `a server runs at ${JSON.stringify(config.socketPath)}; stop it first`,
        );
      }
      const { force } = flags;
      const clock = io.clock ?? systemClock;
      const restored = await withProgress(io, (show) => {
        show('Checking and copying the backup…');
        return restore(config, { input, force, clock, version }, io);
      });
      const { manifest, putAside, forgottenTokens, replayLimits, caExpiryMs = Infinity } = restored;
      io.stdout.write(
        `Restored ${contentText(manifest.entries, manifest.agents)} of ${manifest.created_at}\n`,
      );
      for (const path of putAside) io.stdout.write(`Put aside: ${path}\n`);
      if (forgottenTokens > 0) {
        io.stderr.write(
          `No longer good, as they may have been used or revoked: ${countText(forgottenTokens, 'join or cluster token', 'join and cluster tokens')}.\n`,
        );
      }
      if (replayLimits > 0) {
        io.stderr.write(
          `${countText(replayLimits, 'enrollment profile has', 'enrollment profiles have')} a replay limit: tokens of pods from before now make no new agent. New pods since the backup wait for their next token, or are restarted.\n`,
        );
      }
      io.stderr.write('Bans, evictions and changes of entries since then are undone.\n');
      io.stderr.write('An authority that was revoked since then is trusted again.\n');
      if (caExpiryMs <= clock.now()) {
        io.stderr.write(
          `Warning: the last CA of this backup expired at ${new Date(caExpiryMs).toISOString()}. Without an upstream authority, the server needs a new root, which no agent trusts. Restore a newer backup, or see docs/outages.md.\n`,
        );
      }
      return exitCodes.ok;
    },
  });
}

function contentText(entries: number, agents: number): string {
  return `${countText(entries, 'entry', 'entries')} and ${countText(agents, 'agent', 'agents')}`;
}

/** Restores into the storage that the configuration names. */
async function restore(
  config: ServerConfig,
  options: Omit<RestoreOptions, 'places'> & { readonly version: string },
  { env }: CliIo,
): Promise<Restored> {
  const { plugins, stateSecret, trustDomain } = config;
  const { database_type: type, connection_string: connectionString = '' } = settingsOf(
    plugins,
    'DataStore',
  );
  if (type === 'postgres') {
    const { restoreIntoPostgres } = await import('../../backup/restore-postgres.ts');
    const places = { trustDomain, ...keyFilesOf(plugins) };
    return restoreIntoPostgres({ ...options, places, connectionString });
  }
  const local = { ...options, places: placesOf(config) };
  if (stateSecret === undefined) return restoreBackup(local);
  return restoreIntoSecret(new StateSecrets(stateSecret, { ...options, env }), local);
}

/** Throws INVALID_ARGUMENT unless `path` is a folder. */
function checkFolder(path: string, rule: string): void {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory() === true) return;
  const problem = found === undefined ? 'does not exist' : 'is not a folder';
  throw new SpiffeError('INVALID_ARGUMENT', `${JSON.stringify(path)} ${problem}: ${rule}`);
}

function folderOf(value: string, flag: string): string {
  if (value !== '') return resolve(value);
  throw new SpiffeError('USAGE', `a folder is required: ${flag} FOLDER`);
}
