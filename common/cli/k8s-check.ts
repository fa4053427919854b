import type { CheckHost, Finding } from '../catalog/finding.ts';
import { systemClock } from '../clock/clock.ts';
import { defineCommand, exitCodes, type CliIo, type Command } from './command.ts';
import { showingOnly, type Flags, type FlagValues } from './flags.ts';
import { outputFlag } from './output.ts';
import { checkPod } from './pod-check.ts';

interface Checkable {
  /** Asks the program that runs in this pod. */
  checkRunning?(host: CheckHost): Promise<readonly Finding[]>;
  /** Checks what the plugins of a validated configuration need. */
  check(host: CheckHost): Promise<readonly Finding[]>;
}

/**
 * Creates `k8s check`, which queries the services that the Kubernetes plugins depend on and reports
 * missing requirements. Exits with 1 if any is missing.
 */
export function createK8sCheck<F extends Flags>(
  flags: F,
  load: (flags: FlagValues<F>, io: CliIo) => Promise<Checkable>,
): Command {
  return defineCommand({
    path: ['k8s', 'check'],
    summary: 'Checks rights and settings in Kubernetes, with the fix for what is missing',
    flags: { ...showingOnly(flags, 'config', 'expandEnv'), output: outputFlag() },
    async run(given, io) {
      const plugins = await load(given, io);
      const host = {
        env: io.env,
        procPath: io.env['HOST_PROC'] ?? '/proc',
        clock: io.clock ?? systemClock,
        signal: io.signal ?? new AbortController().signal,
      };
      const findings = [
        ...(await plugins.check(host)),
        ...(await checkPod(host)),
        ...(await checkRunning(plugins, host)),
      ];
      const { output } = given as { output: 'json' | 'pretty' };
      io.stdout.write(output === 'json' ? `${JSON.stringify({ findings })}\n` : textOf(findings));
      const isMissing = findings.some(({ outcome }) => outcome === 'missing');
      return isMissing ? exitCodes.failed : exitCodes.ok;
    },
  });
}

/** Asks again for some seconds, because agents need them to reconnect after an upgrade. */
async function checkRunning(program: Checkable, host: CheckHost): Promise<readonly Finding[]> {
  if (host.env['KUBERNETES_SERVICE_HOST'] === undefined) return [];
  for (let attempt = 1; ; attempt++) {
    const findings = (await program.checkRunning?.(host)) ?? [];
    if (attempt === 5 || findings.every(({ outcome }) => outcome !== 'missing')) return findings;
    await host.clock.sleep(2_500, host.signal);
  }
}

function textOf(findings: readonly Finding[]): string {
  if (findings.length === 0)
    return 'No plugin of the configuration needs anything of Kubernetes.\n';
  const groups = Map.groupBy(findings, ({ about }) => about);
  const blocks = [...groups].map(([about, group]) => `${about}\n${group.map(lineOf).join('')}`);
  const count = (outcome: Finding['outcome']) =>
    findings.filter((finding) => finding.outcome === outcome).length;
  const summary = `${count('missing')} missing, ${count('warning')} to look at, ${count('ok')} fine.\n`;
  return `${blocks.join('\n')}\n${summary}`;
}

function lineOf({ outcome, what, detail, fix }: Finding): string {
  const reasons = [
    ...(detail === '' ? [] : [`           ${detail}\n`]),
    ...(fix === '' ? [] : [`           fix: ${fix}\n`]),
  ];
  return `  ${outcome.padEnd(7)}  ${what}\n${reasons.join('')}`;
}
