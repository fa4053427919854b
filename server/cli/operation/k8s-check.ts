import { createK8sCheck } from '../../../common/cli/k8s-check.ts';
import { memoryLimitBytes } from '../../../common/process/own-process.ts';
import { checkMesh } from '../../mesh/check.ts';
import { checkMemory } from '../../mesh/memory-check.ts';
import { checkNodes } from '../../mesh/nodes/node-check.ts';
import { checkPolicyCrd, policyRights } from '../../mesh/policy-report/install-check.ts';
import { registrarRights } from '../../registrar/needed-rights.ts';
import { checkRunningServer } from '../check/running-server.ts';
import { checkObservedRows, checkStoredTraffic } from '../check/traffic-findings.ts';
import { configFlags, loadConfig } from './config-flags.ts';

/**
 * Sigil only: checks the permissions and settings that the configured Kubernetes features need. Run it where the
 * server runs.
 */
export const k8sCheck = createK8sCheck(configFlags, async (flags, io) => {
  const { config, plugins } = await loadConfig(flags, io);
  const otherRights = new Map(
    config.registration.map((one) => [
      one.name,
      [...registrarRights(one), ...(one.mesh === undefined ? [] : policyRights)],
    ]),
  );
  const hasMesh = (cluster: string) =>
    config.registration.some(({ name, mesh }) => name === cluster && mesh !== undefined);
  return {
    checkRunning: async (host) => [
      ...(await checkRunningServer(config, host)),
      ...(await checkStoredTraffic(config, host)),
    ],
    check: (host) =>
      plugins.check({
        ...host,
        otherRights,
        otherChecks: async (cluster, api) => {
          if (!hasMesh(cluster)) return [];
          const observed = await checkObservedRows(config, cluster);
          const memory = { limitBytes: memoryLimitBytes(), rows: observed.rows };
          return [
            ...(await checkMesh(cluster, api, host.clock.now(), host.signal)),
            ...(await checkNodes(cluster, api, host.signal)),
            await checkPolicyCrd(cluster, api, host.signal),
            ...(await checkMemory(cluster, api, memory, host.signal)),
            ...observed.findings,
          ];
        },
      }),
  };
});
