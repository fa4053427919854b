import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { docker, type Environment } from '../../mesh/compose/docker.ts';
import { networkServiceOf } from '../../mesh/compose/override.ts';
import { sidecarServiceOf } from '../../mesh/compose/service-workload.ts';
import { sidecar } from '../../mesh/sidecar/sidecar.ts';
import { findRecord } from '../../mesh/webhook/pod-spec.ts';
import { injectedPodOf } from '../../mesh/workload/workload-sidecar.ts';
import { parseWorkload } from '../../mesh/workload/workload.ts';
import { containersOf } from '../compose/compose-server.ts';
import { pageTimeoutMs, type Sidecar } from './sidecar-report.ts';

/** Throws NOT_FOUND unless the service's sidecar runs. */
export async function findComposeSidecar(
  project: string,
  service: string,
  env: Environment,
): Promise<Omit<Sidecar, 'findServer'>> {
  const output = async (...words: string[]) => (await docker({ words, env })).stdout;
  const refuse = (): never => {
    const reason = `the Compose project ${project} runs no sidecar for a service ${service}; see "sigil compose ps --all"`;
    throw new SpiffeError('NOT_FOUND', reason);
  };
  const idOf = async (name: string) =>
    (await containersOf(name, env)).find((one) => one.project === project)?.id ?? refuse();
  const [network, proxy] = [
    await idOf(networkServiceOf(service)),
    await idOf(sidecarServiceOf(service)),
  ];
  const workload = parseWorkload(
    JSON.parse(await output('exec', network, 'printenv', 'SIGIL_WORKLOAD')),
  );
  // Only the mode and the ports are read from the record, and these settings change neither.
  const spec = injectedPodOf(workload, { version: '', trustDomain: '', hasIpv6: false });
  return {
    pod: workload.metadata,
    record: findRecord({ metadata: {}, spec }) ?? refuse(),
    envoyArguments: JSON.parse(
      await output('inspect', '--format={{json .Args}}', proxy),
    ) as string[],
    // Envoy's image has no HTTP client. The network container shares its loopback, and has Node.
    readPage: (path) =>
      output(
        'exec',
        network,
        'node',
        '-e',
        fetchScript,
        `http://127.0.0.1:${sidecar.ports.outbound}${path}`,
      ),
  };
}

const fetchScript = `fetch(process.argv[1], { signal: AbortSignal.timeout(${pageTimeoutMs}) })
  .then((response) => response.text())
  .then(console.log, (error) => { console.error((error.cause ?? error).message); process.exit(1); })`;
