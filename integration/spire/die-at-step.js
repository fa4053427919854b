// Loaded into a server with --import. Kills it with SIGKILL just before its Nth commit or replacement of a file.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import process from 'node:process';
import { StatementSync } from 'node:sqlite';

let left = Number(process.env['SIGIL_TEST_DIE_AT_STEP']);
const step = () => --left === 0 && process.kill(process.pid, 'SIGKILL');

const { renameSync } = fs;
fs.renameSync = (from, to) => {
  step();
  renameSync(from, to);
};
syncBuiltinESMExports();

const { run } = StatementSync.prototype;
StatementSync.prototype.run = function (...values) {
  if (this.sourceSQL === 'COMMIT') step();
  return run.apply(this, values);
};
