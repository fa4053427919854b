import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../common/clock/clock.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { keyOfObject, type KubeObject } from '../../common/kube/kube-object.ts';
import type { Logger } from '../../common/log/logger.ts';
import { findUtf8Text } from '../../common/text/utf8-text.ts';
import { isManifestPath } from '../../mesh/policy/manifest-path.ts';
import type { ViewKind } from './kinds.ts';
import { objectsOfManifests, type Manifest, type ManifestContext } from './manifest-objects.ts';

interface ManifestFoldersOptions extends ManifestContext {
  readonly folders: readonly string[];
  readonly clock: Clock;
  readonly log: Logger;
}

interface ManifestFile {
  readonly path: string;
  readonly modifiedMs: number;
  readonly isEmpty: boolean;
  /** Differs after any change to the file. */
  readonly stamp: string;
}

type OnObject = (kind: ViewKind, key: string, object: KubeObject | undefined) => void;

/**
 * Follows the YAML and JSON files of some folders. It polls, because file events do not cross every kind of mount. The files count
 * as a whole: while one cannot be read, the last good state holds, so a mistake in a policy file never opens a workload.
 */
export class ManifestFolders {
  /** Why the files cannot be read now. */
  failure: string | undefined;
  /** True once the files were read. They stay in force during a later failure. */
  isComplete = false;
  readonly #options: ManifestFoldersOptions;
  #objects: ReturnType<typeof objectsOfManifests> = new Map();
  #listed: readonly ManifestFile[] | undefined;
  /** The folders that have had links. Some network file systems never count any. */
  readonly #linkedFolders = new Set<string>();
  #unchangedSinceMs = 0;
  /** The files that were last applied or refused. */
  #loaded: readonly ManifestFile[] | undefined;

  constructor(options: ManifestFoldersOptions) {
    this.#options = options;
  }

  /** Resolves after the signal. Never rejects. */
  async run(onObject: OnObject, onState: () => void, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const before = [this.isComplete, this.failure];
      await this.poll(onObject);
      if (!isDeepStrictEqual(before, [this.isComplete, this.failure])) onState();
      await this.#options.clock.sleep(pollMs, signal).catch(() => undefined);
    }
  }

  /** Reads the files if they have changed, and passes on the differences. */
  async poll(onObject: OnObject): Promise<void> {
    const { clock, log } = this.#options;
    try {
      const files = await this.#list();
      // A file that changed since the last poll may be half written.
      const isSettled = isDeepStrictEqual(files, this.#listed);
      this.#listed = files;
      if (!isSettled) this.#unchangedSinceMs = clock.monotonic();
      if (!isSettled || isDeepStrictEqual(files, this.#loaded)) return;
      // A shell empties the file of `mesh policy suggest >FILE` first. The command must still find that file's policies.
      const isEmptied = ({ path, isEmpty }: ManifestFile) =>
        isEmpty && this.#loaded?.some((one) => one.path === path && !one.isEmpty);
      if (files.some(isEmptied) && clock.monotonic() - this.#unchangedSinceMs < emptiedGraceMs)
        return;
      const manifests: Manifest[] = [];
      for (const file of files) manifests.push(...(await readManifests(file)));
      this.#replace(objectsOfManifests(manifests, this.#options), onObject);
      if (this.failure !== undefined) log.info('The mesh manifests are readable again');
      [this.isComplete, this.failure, this.#loaded] = [true, undefined, files];
    } catch (error) {
      // A file system error may pass without a change to the files.
      this.#loaded = error instanceof SpiffeError ? this.#listed : undefined;
      const reason = messageOf(error);
      if (reason !== this.failure)
        log.error('Failed to read the mesh manifests; no change applies until this is fixed', {
          reason,
        });
      this.failure = reason;
    }
  }

  /** Returns true if the files have changed since they were last applied or refused. */
  async hasUnreadChanges(): Promise<boolean> {
    const files = await this.#list().catch(() => undefined);
    // A failure to read files that have not changed counts as their refusal.
    if (this.#loaded === undefined && this.failure !== undefined)
      return files !== undefined && !isDeepStrictEqual(files, this.#listed);
    return files === undefined || !isDeepStrictEqual(files, this.#loaded);
  }

  async #list(): Promise<ManifestFile[]> {
    const { folders } = this.#options;
    const files = (await Promise.all(folders.map(listFiles))).flat();
    for (const folder of folders) await this.#checkNotDeleted(folder);
    return files;
  }

  /** Through a bind mount, a deleted folder looks like an empty one, except that it has no links. */
  async #checkNotDeleted(folder: string): Promise<void> {
    if ((await stat(folder)).nlink > 0) this.#linkedFolders.add(folder);
    else if (this.#linkedFolders.has(folder))
      throw new Error(
        `${folder}: the mounted folder was deleted or replaced, so the last policies hold; run "sigil compose up", or restart the server's container`,
      );
  }

  #replace(objects: ReturnType<typeof objectsOfManifests>, onObject: OnObject): void {
    const before = this.#objects;
    this.#objects = objects;
    for (const [key, { kind, object }] of before)
      if (!objects.has(key)) onObject(kind, keyOfObject(object), undefined);
    for (const [key, { kind, object }] of objects) {
      if (!isDeepStrictEqual(object, before.get(key)?.object))
        onObject(kind, keyOfObject(object), object);
    }
  }
}

async function listFiles(folder: string): Promise<ManifestFile[]> {
  const names = await readdir(folder, { recursive: true });
  const paths = names.filter(isManifestPath).map((name) => join(folder, name));
  return Promise.all(
    paths.sort().map(async (path) => {
      const { mtimeMs, ctimeMs, ino, size } = await stat(path);
      return { path, modifiedMs: mtimeMs, isEmpty: size === 0, stamp: `${ino} ${size} ${ctimeMs}` };
    }),
  );
}

async function readManifests({ path, modifiedMs, isEmpty }: ManifestFile): Promise<Manifest[]> {
  // Under a strict umask, the server may not open the file that `policy suggest >FILE` is about to fill.
  if (isEmpty) return [];
  const { LineCounter, parseAllDocuments } = await import('yaml');
  const text = findUtf8Text(await readFile(path));
  if (text === undefined) throw new SpiffeError('INVALID_ARGUMENT', `${path}: is not UTF-8 text`);
  const lineCounter = new LineCounter();
  return parseAllDocuments(text, { lineCounter, merge: true, prettyErrors: false }).map((one) => {
    const [error] = one.errors;
    const source = `${path}:${lineCounter.linePos(error?.pos[0] ?? one.contents?.range[0] ?? 0).line}`;
    try {
      if (error !== undefined) throw error;
      return { source, modifiedMs, document: one.toJS() as unknown };
    } catch (cause) {
      throw new SpiffeError('INVALID_ARGUMENT', `${source}: ${messageOf(cause)}`, { cause });
    }
  });
}

const pollMs = 200;
const emptiedGraceMs = 15_000;
