import { statSync } from 'node:fs';
import { readSavedFile } from '../../common/files/saved-file.ts';
import { Secret } from '../../common/secret/secret.ts';

/** The token that the agent started with, and the file that it came from. */
export interface JoinTokenSource {
  readonly joinToken: Secret<string> | undefined;
  readonly joinTokenFile?: string | undefined;
}

/** Returns the token that `join_token_file` holds now. If it is gone, empty or a pipe, returns the token of the start. */
export function currentJoinToken({
  joinToken,
  joinTokenFile: path,
}: JoinTokenSource): Secret<string> | undefined {
  if (path === undefined || !statSync(path, { throwIfNoEntry: false })?.isFile()) return joinToken;
  const written = tokenIn(readSavedFile(path).toString());
  return written === '' ? joinToken : new Secret(written);
}

/** Extracts the token from a bare token, or from the text or JSON output of the server's commands. */
export function tokenIn(text: string): string {
  const [, plain, json] =
    /^\s*(?:Token:[ \t]*(\S+)|\{.*?"(?:value|token)":\s*"([^"]+)")/s.exec(text) ?? [];
  return plain ?? json ?? text.trim();
}
