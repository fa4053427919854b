import { readFileSync } from 'node:fs';
import { normalizeSaved } from '../text/utf8-text.ts';

/** Reads a token, PEM file or kubeconfig, however an editor or shell saved it. Throws what `readFileSync` throws. */
export function readSavedFile(path: string): Buffer {
  return normalizeSaved(readFileSync(path));
}
