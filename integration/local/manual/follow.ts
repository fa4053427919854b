import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readPage } from '../../harness/page.ts';
import { runCliOrFail } from '../../harness/programs.ts';
import { projectRoot, type Workspace } from '../../harness/workspace.ts';

/**
 * Runs commands from the manual in a workspace, with both programs on PATH, and stops any
 * background jobs afterwards. `bin` is the folder of the programs; by default they run from the sources.
 */
export function follow(workspace: Workspace, commands: string, bin?: string): Promise<string> {
  return runCliOrFail(['bash', '-euc', `${preludeOf(workspace, bin)}\n${commands}`]);
}

/** Returns the shell commands that enter the workspace, put both programs on PATH, and stop background jobs at exit. */
export function preludeOf(workspace: Workspace, bin = writeCommands(workspace)): string {
  return `cd '${workspace.folder}'; PATH='${bin}:${dirname(process.execPath)}':$PATH
    trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT`;
}

/** Runs the script "A first identity" of the manual, and lints its sidecar. */
export function followFirstIdentity(
  workspace: Workspace,
  port: number,
  bin?: string,
): Promise<string> {
  // Move sockets and port, because another Sigil on this machine may use the defaults.
  const socketOf = (program: string) => workspace.path(`${program}-socket`, 'api.sock');
  const [commands = ''] = readPage('docs/install.md').commandsOf('A first identity');
  const moved = commands
    .replaceAll('/tmp/', `${workspace.folder}/`)
    .replaceAll('8081', String(port))
    .replaceAll(
      /^(server|agent) \{/gm,
      (start, program: string) => `${start} socket_path = "${socketOf(program)}",`,
    );
  const sockets = `export SPIRE_SERVER_PRIVATE_SOCKET=${socketOf('server')} SPIRE_AGENT_PUBLIC_SOCKET=${socketOf('agent')}`;
  return follow(
    workspace,
    `${sockets}\n${moved.trimEnd()} && sigil-agent envoy lint sidecar.yaml`,
    bin,
  );
}

/** What `followFirstIdentity` prints. */
export const firstIdentity =
  /Received 1 svid[^]*SPIFFE ID:\s+spiffe:\/\/example\.org\/web\n[^]*Nothing to fix/;

function writeCommands(workspace: Workspace): string {
  const bin = workspace.path('bin');
  mkdirSync(bin, { recursive: true });
  for (const program of ['server', 'agent']) {
    const script = `#!/bin/sh\nexec node '${join(projectRoot, program, 'main.ts')}' "$@"\n`;
    writeFileSync(join(bin, `sigil-${program}`), script, { mode: 0o755 });
  }
  return bin;
}
