// Finds, creates and lists the folder of a Compose project's policies.
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { isManifestPath } from '../policy/manifest-path.ts';
import type { ProjectFiles } from './project-files.ts';
import type { ComposeProject } from './project.ts';

/** Returns the folder whose policies `sigil compose` applies. */
export function policyFolderOf({ folder }: ProjectFiles, { settings }: ComposeProject): string {
  return resolve(folder, settings.policies ?? 'sigil-policies');
}

/**
 * Creates a missing folder so that the server's user can read it, whatever the umask. An existing
 * folder keeps its mode.
 */
export function makePolicyFolder(folder: string): void {
  if (mkdirSync(folder, { recursive: true }) !== undefined) chmodSync(folder, 0o755);
}

/** Returns the files that the server reads, relative to the folder. A missing folder has none. */
export function listPolicyFiles(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(isManifestPath).sort();
}
