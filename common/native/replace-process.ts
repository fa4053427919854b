import { requireKoffiOnAnyNode, type Koffi } from './koffi.ts';

/**
 * Runs another program in place of this one, as `exec` of a shell does: same process ID, environment, folder and
 * standard streams, so that signals, exit codes and whoever supervises us notice nothing. Returns only when it cannot.
 */
export function replaceProcess(path: string, args: readonly string[]): void {
  try {
    const libc = (requireKoffiOnAnyNode() as Koffi).load(null);
    const fcntl = libc.func('int fcntl(int, int, ...)');
    const execv = libc.func('int execv(const char *, const char **)');
    // Node marks its standard streams as not to be inherited.
    for (const stream of [0, 1, 2]) fcntl(stream, setDescriptorFlags, 'int', 0);
    const end = null;
    execv(path, [path, ...args, end]);
  } catch {
    // No native code for this machine, or for a Node this old.
  }
}

const setDescriptorFlags = 2;
