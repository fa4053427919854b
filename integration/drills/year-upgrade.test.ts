// Switches a running installation of 0.5 to long lifetimes, with shifted clocks on loopback.
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { sigilPrograms } from '../harness/programs.ts';
import { inWorkspace, projectRoot } from '../harness/workspace.ts';
import { previousPrograms, releases, whyNoPrevious } from '../spire/previous-release.ts';
import { chartSettings, recommendedValues } from './year/chart-settings.ts';
import { startInstallation } from './year/installation.ts';
import { dayMs, hourMs, minuteMs } from './year/shifted-time.ts';

const release = releases.find(({ version }) => version === '0.5.0')!;
/** The X509-SVIDs of four hours are renewed before less than this is left. */
const renewedMs = 100 * minuteMs;

test(
  'an installation of 0.5 switches to long lifetimes with no failed call, and then survives a month',
  { skip: whyNoPrevious(release.commit) ?? false },
  (t) =>
    inWorkspace(async (workspace) => {
      const programs = previousPrograms(release);
      const checkout = dirname(dirname(programs.server.at(-1)!));
      const settings = chartSettings(checkout, '{}');
      const lab = await startInstallation(workspace, { programs, settings }, 0);
      const { home, partner, machine, time } = lab.parts;
      await lab.settle(renewedMs);

      const current = {
        programs: sigilPrograms,
        settings: chartSettings(projectRoot, recommendedValues()),
      };
      const { calls, failures } = await lab.underTraffic(async () => {
        await Promise.all([home.upgrade(current), partner.upgrade(current)]);
        // The first roots expire after 24 hours.
        while (time.elapsedMs < 26 * hourMs) {
          await lab.leap(90 * minuteMs);
          await lab.settle(renewedMs);
        }
      });
      assert.deepEqual(failures, []);
      t.diagnostic(`${calls} calls`);

      assert.ok((await home.leftMsOf(machine)) > 89 * dayMs);
      await lab.leap(31 * dayMs);
      await lab.settle(renewedMs);
    }),
);
