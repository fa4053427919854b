// A bind mount stays with the folder that it was made for, even after git has deleted that folder and created another. So a label
// of the server's container records the folder's inode. When that changes, Compose recreates the container at the next `up`.
import { existsSync, statSync } from 'node:fs';
import { platform } from 'node:os';
import { dirname, join } from 'node:path';
import { systemClock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { docker, type Environment } from '../../mesh/compose/docker.ts';
import type { meshOptionsOf } from '../../mesh/compose/generate.ts';
import { listPolicyFiles } from '../../mesh/compose/policy-files.ts';

export const policyFolderLabel = 'sigil/policy-folder';

/** Returns the value of `policyFolderLabel`: `INODE:PATH`. */
export function folderStampOf(folder: string): string {
  return `${existsSync(folder) ? statSync(folder, { bigint: true }).ino : ''}:${folder}`;
}

export function pathInStamp(stamp: string): string {
  return stamp.slice(stamp.indexOf(':') + 1);
}

/** `stamp` is empty for a server that "sigil compose" of this version did not start. */
export function replacedFolderWarnings(stamp: string): string[] {
  const folder = pathInStamp(stamp);
  if (stamp === '' || stamp === folderStampOf(folder)) return [];
  return [
    `${folder} was removed or replaced, so the server's policies may be behind its files; run "sigil compose up" to apply them`,
  ];
}

/** Reads the folder as the server will. With an error in it, no service could start, and Compose would not say why. */
export async function checkPolicies(folder: string, mesh: ReturnType<typeof meshOptionsOf>) {
  const { ManifestFolders } = await import('../../server/cluster/manifest-folders.ts');
  const context = { ...mesh, cluster: mesh.namespace, isKubernetes: false };
  const files = new ManifestFolders({
    ...context,
    folders: [folder],
    clock: systemClock,
    log: silentLogger,
  });
  // The first poll only lists the files.
  for (let poll = 0; poll < 2; poll++) await files.poll(() => undefined);
  if (files.failure !== undefined) throw new SpiffeError('INVALID_ARGUMENT', files.failure);
}

/**
 * Throws FAILED_PRECONDITION if the server's user cannot read the policies. Modes alone do not
 * decide that, because of ACLs and the file sharing of Docker Desktop. So a container of the
 * server's image tries the paths that are not readable by everyone.
 */
export async function checkServerCanRead(folder: string, serverImage: string, env: Environment) {
  const files = listPolicyFiles(folder);
  const paths = [...new Set(['.', ...files.flatMap(withParents)])];
  const doubtful = paths.filter((path) => !isWorldReadable(join(folder, path)));
  // Windows has no such modes.
  if (doubtful.length === 0 || platform() === 'win32') return;
  const { stdout } = await docker({
    words: [
      ...['run', '--rm', '--network=none', '--entrypoint=sh', `--volume=${folder}:/policies:ro`],
      ...[serverImage, '-c', printFirstUnreadable, 'sh', ...doubtful],
    ],
    env,
    // If no container can start, Compose says why.
  }).catch(() => ({ stdout: '' }));
  if (stdout.trim() === '') return;
  throw new SpiffeError(
    'FAILED_PRECONDITION',
    `the server runs as user 65532, and cannot read ${join(folder, stdout.trim())}; run: chmod -R a+rX ${JSON.stringify(folder)}`,
  );
}

/** `PATH/.` resolves only if the folder may be entered. */
const printFirstUnreadable = `for path; do
  target=/policies/$path
  [ ! -d "$target" ] || target=$target/.
  [ -r "$target" ] || { echo "$path"; break; }
done`;

function withParents(path: string): string[] {
  return path === '.' ? [] : [...withParents(dirname(path)), path];
}

function isWorldReadable(path: string): boolean {
  const stats = statSync(path);
  const needed = stats.isDirectory() ? 0o005 : 0o004;
  return (stats.mode & needed) === needed;
}

/** Throws FAILED_PRECONDITION for a `restart` that would stop a server which cannot start again. */
export function checkRestart([command, ...words]: readonly string[], folder: string): void {
  if (command !== 'restart' || existsSync(folder)) return;
  // A number is the value of --timeout.
  const services = words.filter((word) => !/^(-|\d+$)/.test(word));
  if (services.length > 0 && !services.includes('sigil-server')) return;
  throw new SpiffeError(
    'FAILED_PRECONDITION',
    `the folder of policies ${folder} is missing, so nothing was restarted; restore it, or run "sigil compose up" to continue without policies`,
  );
}
