// `sigil` is the command for a developer's own machine. For most commands of the mesh it finds a server in a cluster
// or in a Compose project, and runs `sigil-server` there. It must load no native code and use no shell, so that it also runs on
// macOS and Windows.
import { exitOnBrokenPipe } from '../common/process/broken-pipe.ts';
import { crashPlainly } from '../common/process/plain-crash.ts';

crashPlainly();

void main();

async function main(): Promise<void> {
  const { runSigil } = await import('./commands.ts');
  const { env, stderr, stdout } = process;
  exitOnBrokenPipe([stdout, stderr]);
  // Opening standard input could make it non-blocking for the Docker CLI, which inherits it.
  const stdin = { [Symbol.asyncIterator]: () => process.stdin[Symbol.asyncIterator]() };
  process.exitCode = await runSigil(process.argv.slice(2), { env, stderr, stdin, stdout });
}
