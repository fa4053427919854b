import { enablePrivateCompileCache } from '../common/process/compile-cache.ts';
import { ownSignals } from '../common/process/own-signals.ts';
import { crashPlainly } from '../common/process/plain-crash.ts';

ownSignals(process);
crashPlainly();
enablePrivateCompileCache({ env: process.env, uid: process.getuid?.() ?? 0 });

// One import, so that all that every start needs is one file of the bundle.
void import('./cli/commands.ts').then(({ main }) => main(process));
