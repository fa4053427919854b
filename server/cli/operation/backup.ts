import { statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { systemClock } from '../../../common/clock/clock.ts';
import { defineCommand, exitCodes, type CliIo, type Command } from '../../../common/cli/command.ts';
import { booleanFlag, stringFlag } from '../../../common/cli/flags.ts';
import { withProgress } from '../../../common/cli/progress.ts';
import { countText } from '../../../common/cli/text.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { isSocketServed } from '../../../common/rpc/server/socket-file.ts';
import { findCaExpiryMs } from '../../backup/authorities.ts';
import { createBackup, type BackupOptions } from '../../backup/backup.ts';
import { databaseName, type Manifest } from '../../backup/manifest.ts';
import { keyFilesOf, placesOf, settingsOf } from '../../backup/places.ts';
import { previewRestore, restoreBackup } from '../../backup/restore.ts';
import type { Restored, RestoreOptions, RestorePreview } from '../../backup/restore.ts';
import type { ServerConfig } from '../../config.ts';
import { backUpSecret, readNewestState } from '../../state/backup-secret.ts';
import { ignoreDamage, restoreIntoSecret } from '../../state/restore-secret.ts';
import { StateSecrets, type StateHost } from '../../state/state-secrets.ts';
import { fileConfigFlags, loadConfig } from './config-flags.ts';
import { previewLines } from './restore-preview.ts';

/** Backs up the database and keys. The server may be running. */
export function backupCommand(version: string): Command {
  return defineCommand({
    path: ['backup'],
    summary: 'Copies the database and the keys of a server into a new folder',
    flags: {
      ...fileConfigFlags,
      to: stringFlag('The folder to create; it must not exist'),
      secret: stringFlag('Back up the state in this Secret, such as a diverged copy'),
    },
    async run(flags, io) {
      const output = folderOf(flags.to, '-to');
      checkFolder(dirname(output), '-to creates only the last part of its path');
      const { config } = await loadConfig(flags, io);
      const places = placesOf(config);
      const clock = io.clock ?? systemClock;
      const { entries, agents } = await withProgress(io, (show) => {
        show('Copying and checking the database…');
        return backUp(config, flags.secret, { places, output, version, clock, env: io.env });
      });
      io.stdout.write(`Backed up ${contentText(entries, agents)} to ${output}\n`);
      const caExpiryMs = findCaExpiryMs(join(output, databaseName), config.trustDomain);
      if (caExpiryMs !== undefined)
        io.stderr.write(`Its CA is valid until ${new Date(caExpiryMs).toISOString()}.\n`);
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
      keepBlocks: booleanFlag('Keep the blocks and bans that were made since the backup'),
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
      const keepBlocks = flags.keepBlocks ? { version } : undefined;
      const target = targetOf(config, { input, force, keepBlocks, clock, version }, io);
      for (const line of previewLines(await target.preview(), flags.keepBlocks, clock.now()))
        io.stderr.write(`${line}\n`);
      const restored = await withProgress(io, (show) => {
        show('Checking and copying the backup…');
        return target.restore();
      });
      const { manifest, putAside, forgottenTokens, replayLimits } = restored;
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
      return exitCodes.ok;
    },
  });
}

function contentText(entries: number, agents: number): string {
  return `${countText(entries, 'entry', 'entries')} and ${countText(agents, 'agent', 'agents')}`;
}

/** Backs up the named Secret, or else the server's state. */
async function backUp(
  { stateSecret, socketPath }: ServerConfig,
  secretName: string,
  options: BackupOptions & StateHost,
): Promise<Manifest> {
  if (secretName !== '') {
    if (stateSecret !== undefined) return backUpSecret(secretName, stateSecret, options);
    throw new SpiffeError('USAGE', '-secret needs the block state_secret in the configuration');
  }
  if (stateSecret === undefined || (await isSocketServed(socketPath))) return createBackup(options);
  return readNewestState(stateSecret, options, (paths) =>
    createBackup({ ...options, places: { ...options.places, ...paths } }),
  );
}

interface RestoreTarget {
  preview(): Promise<RestorePreview>;
  restore(): Promise<Restored>;
}

/** Returns the storage that the configuration names. */
function targetOf(
  config: ServerConfig,
  options: Omit<RestoreOptions, 'places'> & { readonly version: string },
  { env }: CliIo,
): RestoreTarget {
  const { plugins, stateSecret, trustDomain } = config;
  const { input, clock } = options;
  const { database_type: type, connection_string: connectionString = '' } = settingsOf(
    plugins,
    'DataStore',
  );
  if (type === 'postgres') {
    const places = { trustDomain, ...keyFilesOf(plugins) };
    return {
      preview: () => Promise.resolve(previewRestore(places, input, clock)),
      async restore() {
        const { restoreIntoPostgres } = await import('../../backup/restore-postgres.ts');
        return restoreIntoPostgres({ ...options, places, connectionString });
      },
    };
  }
  const local = { ...options, places: placesOf(config) };
  const previewAt = (paths: object) => previewRestore({ ...local.places, ...paths }, input, clock);
  if (stateSecret === undefined) {
    return {
      preview: () => Promise.resolve(previewAt({})),
      restore: () => Promise.resolve(restoreBackup(local)),
    };
  }
  const host = { ...options, env };
  return {
    preview: async () =>
      (await readNewestState(stateSecret, host, previewAt).catch(ignoreDamage)) ?? previewAt({}),
    restore: () => restoreIntoSecret(new StateSecrets(stateSecret, host), local),
  };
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
