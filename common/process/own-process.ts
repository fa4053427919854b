/** Returns the words that start this program again, without its arguments. */
export function ownCommand(): string[] {
  return [process.execPath, ...process.argv.slice(1, 2)];
}

export function isRoot(): boolean {
  return process.getuid?.() === 0;
}

/** Returns the memory limit of this process's cgroup; 0 or a huge number if there is none. */
export function memoryLimitBytes(): number {
  return process.constrainedMemory();
}
