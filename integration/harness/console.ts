import { sigilPrograms } from './programs.ts';
import type { Workspace } from './workspace.ts';

/** The line for the `server` section that `startConsole` needs. */
export function consoleSetting(workspace: Workspace): string {
  return `console_socket_path = ${JSON.stringify(workspace.path('console.sock'))}`;
}

/** Starts the console and returns the address that it prints. */
export function startConsole(workspace: Workspace, ...flags: readonly string[]): Promise<string> {
  const command = [
    ...sigilPrograms.server,
    'console',
    '-port=0',
    `-socketPath=${workspace.path('console.sock')}`,
    ...flags,
  ];
  return workspace.start('console', command).printed(/(?<=is at )\S+(?=\n)/);
}
