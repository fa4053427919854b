import { hasCodeWithin } from '../../common/errors/spiffe-error.ts';

/** Returns true if the datastore failed, as opposed to rejecting a request. */
export function isStorageError(error: unknown): boolean {
  return hasCodeWithin(error, 'STORAGE_UNAVAILABLE', 'STORAGE_FAILED');
}
