import { writeSync } from 'node:fs';
import { inspect } from 'node:util';

/** Ends at an uncaught error as Node does, but without its line of source: in a bundle that is a whole file. */
export function crashPlainly(): void {
  process.on('uncaughtException', (error) => {
    try {
      writeSync(2, `${inspect(error)}\n`);
    } finally {
      process.exit(1);
    }
  });
}
