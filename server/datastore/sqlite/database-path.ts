import { existsSync, realpathSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { unescape } from 'node:querystring';

/** The meaning of a SQLite connection string. */
export interface DatabaseLocation {
  /** Absolute. Undefined for an in-memory database. */
  readonly path: string | undefined;
  /** The options that SQLite itself defines. */
  readonly options: URLSearchParams;
  readonly warnings: readonly string[];
}

/**
 * Reads a path or a `file:` URI, either with options. Releases up to 0.4 took all of a path as the
 * file's name, so a database of that name comes first.
 */
export function locateDatabase(text: string): DatabaseLocation {
  const [, scheme, name = '', query] =
    /^(file:(?:\/\/(?:localhost)?(?=\/))?)?([^?#]*)(?:\?([^#]*))?/i.exec(text) ?? [];
  const decoded = unescape(name);
  if (!text.startsWith('file:') && text !== decoded && isStored(text)) {
    const warning = `a database has the literal name ${JSON.stringify(text)} and stays in use; SPIRE would open ${JSON.stringify(decoded)}`;
    return { path: absolute(text), options: new URLSearchParams(), warnings: [warning] };
  }
  const given = [...new URLSearchParams(query)];
  const options = new URLSearchParams(given.filter(([key]) => sqliteOptions.includes(key)));
  const warnings = given
    .filter(([key]) => !options.has(key))
    .map(([key]) => `the option ${JSON.stringify(key)} has no effect`);
  // SPIRE reads a plain path as a URI too. For a new file, "%" and "#" are ordinary characters.
  const plain = text.replace(/\?.*/s, '');
  const file = scheme !== undefined || (!isStored(plain) && isStored(decoded)) ? decoded : plain;
  const isInMemory = file === '' || file === ':memory:' || options.get('mode') === 'memory';
  return { path: isInMemory ? undefined : absolute(file), options, warnings };
}

/** Returns the file of a SQLite connection string, or undefined for an in-memory database. */
export function databasePathOf(connectionString: string): string | undefined {
  return locateDatabase(connectionString).path;
}

/**
 * Returns the path of the copy that a restore renames into place last. If it exists, the restore
 * was interrupted.
 */
export function restoringPathOf(databasePath: string): string {
  return `${databasePath}.restoring`;
}

/** Returns the file that a takeover creates when the configuration names SPIRE's database. */
export function besideSpirePathOf(spirePath: string): string {
  return `${spirePath}.sigil`;
}

/** Returns the file that a takeover created beside the configured one, else the connection string itself. */
export function followTakeover(connectionString: string): string {
  const named = databasePathOf(connectionString);
  if (named === undefined) return connectionString;
  const beside = besideSpirePathOf(named);
  return existsSync(beside) || existsSync(restoringPathOf(beside)) ? beside : connectionString;
}

/** SQLite follows a symbolic link before it applies `..`, and `resolve` does not. */
function absolute(path: string): string {
  return path.includes('..') && existsSync(path) ? realpathSync.native(path) : resolve(path);
}

function isStored(path: string): boolean {
  return [path, besideSpirePathOf(path)]
    .flatMap((one) => [one, restoringPathOf(one)])
    .some((one) => existsSync(one) && statSync(one).isFile());
}

/** See https://sqlite.org/uri.html. Any other option is meant for SPIRE's Go driver. */
const sqliteOptions = ['cache', 'immutable', 'mode', 'modeof', 'nolock', 'psow', 'vfs'];
