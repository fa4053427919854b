import { createK8sCheck } from '../../common/cli/k8s-check.ts';
import { registrarRights } from '../registrar/needed-rights.ts';
import { configFlags, loadConfig } from './config-flags.ts';

/** Ours: what keeps the Kubernetes plugins of the configuration from working, run where the program runs. */
export const k8sCheck = createK8sCheck(configFlags, async (flags, io) => {
  const { config, plugins } = await loadConfig(flags, io);
  const otherRights = new Map(config.registration.map((one) => [one.name, registrarRights(one)]));
  return { check: (host) => plugins.check({ ...host, otherRights }) };
});
