// A bind mount stays with the folder that it was made for, even after git has deleted that folder and created another. So a label
// of the server's container records the folder's inode. When that changes, Compose recreates the container at the next `up`.
import { existsSync, statSync } from 'node:fs';
import { systemClock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import type { meshOptionsOf } from '../../mesh/compose/generate.ts';

export const policyFolderLabel = 'sigil/policy-folder';

/** Returns the value of `policyFolderLabel`: `INODE:PATH`. */
export function folderStampOf(folder: string): string {
  return `${existsSync(folder) ? statSync(folder, { bigint: true }).ino : ''}:${folder}`;
}

/** `stamp` is empty for a server that "sigil compose" of this version did not start. */
export function replacedFolderWarnings(stamp: string): string[] {
  const folder = stamp.slice(stamp.indexOf(':') + 1);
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
