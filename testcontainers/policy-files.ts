// The policies of a test. They live in a temporary folder, so a test never changes its project.
import { chmodSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listPolicyFiles } from '../mesh/compose/policy-files.ts';

/** The content of each file, by its name. */
export type PolicyFiles = ReadonlyMap<string, string | Uint8Array>;

export function policyFilesOf(text: string): PolicyFiles {
  return new Map([['policies.yaml', text]]);
}

/** Reads a project's folder. The path of a file in a subfolder becomes a name, such as `a%2Fb.yaml`. */
export function readPolicyFiles(folder: string): PolicyFiles {
  return new Map(
    listPolicyFiles(folder).map((path) => [
      encodeURIComponent(path),
      readFileSync(join(folder, path)),
    ]),
  );
}

/** Makes `files` the folder's only files. The server waits until a folder has stopped changing. */
export function writePolicyFiles(folder: string, files: PolicyFiles): void {
  // The server skips a hidden file, so it never reads half of one.
  const hidden = join(folder, '.new');
  for (const [name, content] of files) {
    writeFileSync(hidden, content);
    // The server runs as another user.
    chmodSync(hidden, 0o644);
    renameSync(hidden, join(folder, name));
  }
  for (const name of listPolicyFiles(folder)) if (!files.has(name)) rmSync(join(folder, name));
}
