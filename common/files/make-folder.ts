import { accessSync, constants, existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { SpiffeError } from '../errors/spiffe-error.ts';

/**
 * Creates a folder and any missing parents. Replaces Node's recursive `mkdirSync`, which never
 * returns if mkdir in an existing folder fails with ENOENT, as it does under /proc.
 */
export function makeFolder(path: string, mode: number): void {
  try {
    makeOne(path, mode);
  } catch (error) {
    const parent = dirname(path);
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || parent === path) throw error;
    makeFolder(parent, mode);
    makeOne(path, mode);
  }
}

/** Throws STORAGE_FAILED unless this process may write to the path, or create it. Changes nothing. */
export function checkWritable(path: string): void {
  if (!existsSync(path) && dirname(path) !== path) {
    checkWritable(dirname(path));
    return;
  }
  try {
    accessSync(path, constants.W_OK);
  } catch (cause) {
    throw new SpiffeError('STORAGE_FAILED', `unable to write to ${JSON.stringify(path)}`, {
      cause,
    });
  }
}

/**
 * Creates one folder. Ignores any error if it exists, because a read-only file system may not
 * report EEXIST.
 */
function makeOne(path: string, mode: number): void {
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw error;
  }
}
