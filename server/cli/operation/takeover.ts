import { resolve } from 'node:path';
import { defineCommand, exitCodes, type CliIo, type Command } from '../../../common/cli/command.ts';
import { booleanFlag, stringFlag, type FlagValues } from '../../../common/cli/flags.ts';
import { withProgress } from '../../../common/cli/progress.ts';
import { countText } from '../../../common/cli/text.ts';
import { systemClock } from '../../../common/clock/clock.ts';
import { ConfigReport } from '../../../common/config/config-error.ts';
import { messageWithCauses, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ManagedKey } from '../../../common/keymanager/key-manager.ts';
import { Lifecycle } from '../../../common/lifecycle/lifecycle.ts';
import { silentLogger } from '../../../common/log/logger.ts';
import { isSocketServed } from '../../../common/rpc/server/socket-file.ts';
import { createPluginRuntime } from '../../catalog/start-runtime.ts';
import { readServerConfig } from '../../config.ts';
import { kindNames, type Plan } from '../../takeover/plan.ts';
import { checkSystemdUnits } from '../../takeover/systemd-units.ts';
import type { Takeover } from '../../takeover/takeover.ts';
import { fileConfigFlags, loadConfig, optionsOf } from './config-flags.ts';
import { tryServer } from './dry-run.ts';

const takeoverFlags = {
  ...fileConfigFlags,
  spireConfig: stringFlag("SPIRE's configuration file, if it is not the one of -config"),
  dryRun: booleanFlag('Print what would be copied, and try the server on a copy in memory'),
  skipInvalid: booleanFlag('Leave invalid rows behind, instead of copying nothing'),
};

/** Copies a SPIRE server's state, so that `run` continues where it stopped. */
export function takeoverCommand(version: string): Command {
  return defineCommand({
    path: ['takeover'],
    summary: "Copies a SPIRE server's entries, agents and CA, so that Sigil can run in its place",
    flags: takeoverFlags,
    async run(flags, io) {
      const lifecycle = new Lifecycle(silentLogger);
      try {
        const host = { version, env: io.env, clock: io.clock ?? systemClock, lifecycle };
        io.stdout.write(await withProgress(io, (show) => takeOver(flags, io, { ...host, show })));
        return exitCodes.ok;
      } finally {
        await lifecycle.stop();
      }
    },
  });
}

type Flags = FlagValues<typeof takeoverFlags>;

interface Host extends Pick<Takeover, 'version' | 'clock' | 'show'> {
  readonly env: CliIo['env'];
  /** Stops the key manager. */
  readonly lifecycle: Lifecycle;
}

/** Returns the report. */
async function takeOver(flags: Flags, io: CliIo, host: Host): Promise<string> {
  // Loaded here, so that other commands do not load the PostgreSQL driver.
  const { applyPlan, checkTarget, readPlan } = await import('../../takeover/takeover.ts');
  const loaded = await loadConfig(flags, io);
  const { config, plugins } = loaded;
  const { plugins: spire, socketPath } =
    flags.spireConfig === '' ? config : readSpireConfig(flags, io);
  const isRehearsal = socketPath !== undefined && (await isSocketServed(socketPath));
  const takeover: Takeover = {
    ...host,
    trustDomain: config.trustDomain,
    spire,
    sigil: config.plugins,
    spireConfig: { config: resolve(flags.spireConfig || flags.config), expandEnv: flags.expandEnv },
    isRehearsal,
    listKeys: () => listKeys(loaded, host),
  };
  const plan = await readPlan(takeover).catch(failedTo('nothing was copied'));
  if (plan.invalidRows.length > 0 && !flags.skipInvalid) throw invalidRows(plan);
  const warnings = [...plan.warnings, ...(await checkSystemdUnits(io.env))];
  if (!flags.dryRun) {
    await applyPlan(takeover, plan).catch(failedTo('the takeover was not stored'));
    const next = isRehearsal
      ? 'spire-server still runs. Stop it and repeat this command before you start sigil-server.'
      : 'Now start sigil-server.';
    return `Copied:\n${planText(plan, warnings)}${next}\n`;
  }
  await checkTarget(takeover).catch(failedTo('the takeover could not be stored'));
  host.show('Starting a server on a copy in memory');
  const { clock, env, version } = host;
  warnings.push(...(await tryServer(config, plan, { plugins, clock, env, version })));
  return `Would copy:\n${planText(plan, warnings)}Nothing was changed.\n`;
}

/** Ignores errors outside the plugin blocks, because the rest of SPIRE's file need not suit Sigil. */
function readSpireConfig(flags: Flags, io: CliIo) {
  const options = optionsOf({ ...flags, config: flags.spireConfig }, io);
  const { config, plugins } = readServerConfig(options, new ConfigReport());
  return { plugins, socketPath: config?.socketPath };
}

async function listKeys(
  { config, plugins }: Awaited<ReturnType<typeof loadConfig>>,
  { clock, env, lifecycle, version }: Host,
): Promise<readonly ManagedKey[]> {
  const runtime = createPluginRuntime(config, { clock, env, log: silentLogger });
  lifecycle.defer('plugins', () => runtime.stop());
  const { trustDomain } = config;
  const host = { trustDomain, clock, version, runtime, env, signal: lifecycle.signal };
  return (await plugins.createKeyManager(host)).getKeys();
}

function invalidRows({ invalidRows: rows }: Plan): SpiffeError {
  const count = countText(rows.length, 'row is', 'rows are');
  const advice = 'Correct or delete them in SPIRE, or leave them behind with -skipInvalid.';
  const message = `nothing was copied, because ${count} invalid:\n${indented(rows)}${advice}`;
  return new SpiffeError('FAILED_PRECONDITION', message);
}

function failedTo(outcome: string): (cause: unknown) => never {
  return (cause) => {
    const code = cause instanceof SpiffeError ? cause.code : 'STORAGE_FAILED';
    throw new SpiffeError(code, `${outcome}: ${messageWithCauses(cause)}`);
  };
}

function planText(plan: Plan, warnings: readonly string[]): string {
  const { entries, agents, bundles, relationships, journals } = plan.snapshot;
  const banned = agents.filter(({ serialNumber }) => serialNumber === '').length;
  const copied = [
    countText(entries.length, 'entry', 'entries'),
    `${countText(agents.length, 'agent', 'agents')}, ${banned} banned`,
    countText(bundles.length, 'bundle', 'bundles'),
    countText(relationships.length, 'federation relationship', 'federation relationships'),
    countText(journals.length, "server's CA journal", "servers' CA journals"),
    ...plan.authorities.map(
      ({ status, kind, authorityId, notAfterMs }) =>
        `the ${status} ${kindNames[kind]} ${authorityId}, valid until ${new Date(notAfterMs).toISOString()}`,
    ),
  ];
  const left = [...plan.leftBehind, ...plan.invalidRows];
  return [
    indented(copied),
    left.length === 0 ? '' : `Left behind:\n${indented(left)}`,
    warnings.length === 0 ? '' : `Warnings:\n${indented(warnings)}`,
  ].join('');
}

function indented(lines: readonly string[]): string {
  return lines.map((line) => `  ${line}\n`).join('');
}
