import { findingsAbout, type Finding } from '../../common/catalog/finding.ts';
import type { CliIo } from '../../common/cli/command.ts';
import { createK8sCheck } from '../../common/cli/k8s-check.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { agentOperatorService } from '../../common/rpc/services/agent-operator.ts';
import { configFlags, loadConfig } from './config-flags.ts';
import { withAdminSocket } from './connections.ts';

/**
 * Reports what keeps the configured Kubernetes plugins from working. Run it where the agent runs.
 * SPIRE has no such command.
 */
export const k8sCheck = createK8sCheck(configFlags, async (flags, io) => {
  const { config, plugins } = await loadConfig(flags, io);
  return {
    check: (host) => plugins.check(host),
    checkRunning: async () => [await checkSync(config.adminSocketPath, io)],
  };
});

/** Asks the running agent whether it syncs with the server, and advises by the cause if not. */
export async function checkSync(socketPath: string | undefined, io: CliIo): Promise<Finding> {
  const { ok, warning, missing } = findingsAbout('The running agent');
  const what = 'a sync with the server';
  if (socketPath === undefined) return warning(what, 'not checked', 'set admin_socket_path');
  let status;
  try {
    status = await withAdminSocket({ socketPath }, io, (client) =>
      client.call(agentOperatorService.GetStatus, {}),
    );
  } catch (error) {
    return warning(what, `not checked: ${messageOf(error)}`, 'start the agent');
  }
  if (status.state === 'active' && status.sync_error === '') return ok(what);
  const cause = status.state_error || status.sync_error || `the agent is ${status.state}`;
  const fix = cause.includes('unknown authority')
    ? whenRootDiffers
    : 'run "sigil k8s check", which examines the server; see docs/outages.md';
  return missing(what, cause, fix);
}

const whenRootDiffers =
  "the server has another root: if it has lost its state, restore its backup. Otherwise the chart's agents read the new root by themselves within minutes; restart other agents with the new bundle";
