import { systemClock } from '../../../common/clock/clock.ts';
import { defineCommand, exitCodes } from '../../../common/cli/command.ts';
import { booleanFlag, durationFlag } from '../../../common/cli/flags.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { socketFlags, withServer } from '../shared/admin-connection.ts';
import { Replacement } from './replacement.ts';

/** Sigil only: all steps of a forced rotation, for both kinds of authority. */
export const localAuthorityReplace = defineCommand({
  path: ['localauthority', 'replace'],
  summary: 'Replaces the CA and the JWT key, and revokes all earlier ones, as after a leak',
  flags: {
    ...socketFlags,
    timeout: durationFlag('How long each of the two waits for the agents may take', 600_000),
    force: booleanFlag('Continue after the timeout, and cut off the agents that are named'),
    now: booleanFlag(
      'Revoke within seconds. Cuts off the agents that are not connected, and federated trust domains',
    ),
  },
  async run(flags, io) {
    if (flags.timeout < 0)
      throw new SpiffeError('INVALID_ARGUMENT', '-timeout must not be negative');
    await withServer(flags, io, (client) =>
      new Replacement({
        client,
        timeoutMs: flags.timeout,
        isForced: flags.force,
        isImmediate: flags.now,
        print: (line) => io.stdout.write(`${line}\n`),
        clock: io.clock ?? systemClock,
        signal: io.signal ?? new AbortController().signal,
      }).run(),
    );
    return exitCodes.ok;
  },
});
