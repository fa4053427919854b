// The key manager's file in the stored state. A server passes on what another key manager has left
// there, so that a rollback finds it.
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { findFile } from '../../common/files/atomic-file.ts';
import { parseKeyFile } from '../../common/keymanager/key-file.ts';
import { pkcs8Of } from '../../common/x509/keys.ts';
import { uuidPattern } from '../keyservice/key-identifier.ts';
import type { StateConfig } from './state-config.ts';
import type { StoredState } from './state-format.ts';

/** The content of the files. */
export interface KeyFiles {
  /** The private keys of the key manager `disk`. */
  readonly keys?: string | undefined;
  /** The name of the server's keys in a key service. */
  readonly identifier?: string | undefined;
}

type StoredKeys = Pick<StoredState, 'keys' | 'keyIdentifier'>;

export function keyFilesIn({ keys, keyIdentifier }: StoredKeys): KeyFiles {
  const isIdentifier = new RegExp(`^${uuidPattern}$`, 'i').test(keys?.trim() ?? '');
  return isIdentifier ? { identifier: keys } : { keys, identifier: keyIdentifier };
}

/** Version 0.5 reads an identifier from `keys`, so it goes there unless private keys do. */
export function storedKeysOf({ keys, identifier }: KeyFiles): StoredKeys {
  return keys === undefined ? { keys: identifier } : { keys, keyIdentifier: identifier };
}

/**
 * Returns `stored` with the file of the configured key manager. Throws STORAGE_UNAVAILABLE if that
 * file has vanished, because the Secrets then hold its only copy.
 */
export function readKeyFiles(config: StateConfig, stored: KeyFiles): KeyFiles {
  const read = (path: string | undefined, before: string | undefined) => {
    if (path === undefined) return before;
    const content = findFile(path)?.toString();
    if (content !== undefined || before === undefined) return content;
    const message = `${path} is missing: restart the server, or put that file back`;
    throw new SpiffeError('STORAGE_UNAVAILABLE', message);
  };
  return {
    keys: read(config.keysPath, stored.keys),
    identifier: read(config.identifierPath, stored.identifier),
  };
}

/**
 * Returns the private keys whose authority is neither expired nor revoked, and when the last of
 * them expires. Returns undefined if none is left. Throws STORAGE_CORRUPT.
 */
export function keysStillValid(
  keyFile: string,
  expiryMsOf: (publicKeyDer: Uint8Array) => number,
  nowMs: number,
): { readonly keys: string; readonly untilMs: number } | undefined {
  const { pairs } = parseKeyFile('in the state Secret', keyFile);
  const valid = [...pairs].filter(([, pair]) => expiryMsOf(pair.publicKeyDer) > nowMs);
  if (valid.length === 0) return undefined;
  const untilMs = Math.max(...valid.map(([, pair]) => expiryMsOf(pair.publicKeyDer)));
  const encoded = valid.map(
    ([id, pair]) => [id, Buffer.from(pkcs8Of(pair.privateKey)).toString('base64')] as const,
  );
  return { keys: JSON.stringify({ keys: Object.fromEntries(encoded) }), untilMs };
}
