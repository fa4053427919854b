// The `sigil-server` command line. Most commands are clients of the admin socket; `operation/` has those that start
// the server or work on its files. Commands that SPIRE also has keep its flags, output and exit codes.
import type { Command } from '../../common/cli/command.ts';
import type { ProgramHost } from './operation/run.ts';

/** Returns the program's commands, loading only the modules that the first argument needs. */
export async function loadCommands(
  first: string | undefined,
  host: ProgramHost,
): Promise<readonly Command[]> {
  if (first === 'run') {
    const { createRunCommand } = await import('./operation/run.ts');
    return [createRunCommand(host)];
  }
  if (first === 'console') return [(await import('./operation/console.ts')).consoleCommand(host)];
  if (first === 'webhook') return [(await import('./mesh/webhook-run.ts')).webhookRun(host)];
  if (first === 'healthcheck') return [(await import('./operation/healthcheck.ts')).healthcheck];
  const { clientCommands } = await import('./client-commands.ts');
  if (clientCommands.some(({ path }) => path[0] === first)) return clientCommands;
  const { consoleCommand } = await import('./operation/console.ts');
  const { webhookRun } = await import('./mesh/webhook-run.ts');
  const [{ completionCommands }, { createRunCommand }, ...own] = await Promise.all([
    import('../../common/cli/completion.ts'),
    import('./operation/run.ts'),
    import('./operation/backup.ts'),
    import('./operation/config-show.ts'),
    import('./operation/finish-restore.ts'),
    import('./operation/k8s-check.ts'),
    import('./operation/takeover.ts'),
    import('./operation/validate.ts'),
  ]);
  const [
    { backupCommand, restoreCommand },
    { configShow },
    { finishRestoreCommand },
    { k8sCheck },
    { takeoverCommand },
    { validate },
  ] = own;
  const commands: Command[] = [
    ...clientCommands,
    backupCommand(host.version),
    createRunCommand(host),
    configShow,
    consoleCommand(host),
    finishRestoreCommand,
    k8sCheck,
    restoreCommand(host.version),
    takeoverCommand(host.version),
    validate,
    webhookRun(host),
  ];
  const { guide } = await import('./guide.ts');
  commands.push(...completionCommands('sigil-server', () => commands, guide));
  return commands;
}
