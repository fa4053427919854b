// `sigil sidecar` shows what one sidecar holds. It has three sources: the pod's spec, Envoy's admin pages, which it reads with
// the user's own rights on the pod, and the server, which knows the expected version. It prints what it can get, and says
// why the rest is missing. A pod's owner controls the first two, so their content is untrusted.
import { defineCommand, exitCodes, type CliIo } from '../../common/cli/command.ts';
import { stringFlag, type FlagValues } from '../../common/cli/flags.ts';
import { outputFlag } from '../../common/cli/output.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { findCluster, findProject, serverFlags } from '../find-server.ts';
import type { Sidecar } from './sidecar-report.ts';

const flags = {
  pod: stringFlag('The pod, as NAME or NAMESPACE/NAME, or the Compose service'),
  namespace: stringFlag("The pod's namespace; by default that of kubectl's context"),
  n: stringFlag('Short for -namespace'),
  output: outputFlag(),
  o: { ...outputFlag(), help: 'Short for -output' },
  ...serverFlags,
};

export const sidecarCommand = defineCommand({
  path: ['sidecar'],
  summary: 'Shows what one sidecar holds: its identity, ports, grants and destinations',
  flags,
  positionalFlags: ['pod'],
  async run(values, io) {
    if (values.pod === '') throw new SpiffeError('USAGE', 'POD is required');
    const { readSidecarReport } = await import('./sidecar-report.ts');
    const { sidecarText } = await import('./sidecar-text.ts');
    const report = await readSidecarReport(await findSidecar(values, io));
    const isJson = values.o === 'json' || values.output === 'json';
    io.stdout.write(isJson ? `${JSON.stringify(report)}\n` : sidecarText(report));
    const { live, server } = report;
    return 'error' in live && (!live.lacks_right || 'error' in server)
      ? exitCodes.failed
      : exitCodes.ok;
  },
});

async function findSidecar(values: FlagValues<typeof flags>, io: CliIo): Promise<Sidecar> {
  const at = values.pod.indexOf('/');
  const name = values.pod.slice(at + 1);
  const server = await findProject(values, io);
  if (server !== undefined) {
    const { findComposeSidecar } = await import('./compose-sidecar.ts');
    const found = await findComposeSidecar(server.project, name, io.env);
    return { ...found, findServer: () => Promise.resolve(server) };
  }
  const { findClusterSidecar } = await import('./cluster-sidecar.ts');
  const namespace = at < 0 ? values.n || values.namespace : values.pod.slice(0, at);
  const found = await findClusterSidecar({ ...values, namespace, name }, io.env);
  return { ...found, findServer: () => findCluster(values, io) };
}
