import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Environment } from '../../common/config/expand-env.ts';

/**
 * Returns a warning for each systemd unit of SPIRE under which Node cannot start. The server cannot say so itself,
 * because V8 aborts before it runs any JavaScript. Returns none on a host without systemd.
 */
export async function checkSystemdUnits(env: Environment): Promise<string[]> {
  const args = ['show', '--property=Id,MemoryDenyWriteExecute', '*spire*.service'];
  const shown = await promisify(execFile)('systemctl', args, { env, timeout: 5_000 }).then(
    ({ stdout }) => stdout,
    () => '',
  );
  return shown
    .split('\n\n')
    .filter((unit) => /^MemoryDenyWriteExecute=yes$/m.test(unit))
    .map(
      (unit) =>
        `${/^Id=(.*)$/m.exec(unit)?.[1] ?? 'A unit'} sets MemoryDenyWriteExecute, under which Node aborts at once. Remove that setting, or add Environment=NODE_OPTIONS=--jitless, before the unit runs Sigil.`,
    );
}
