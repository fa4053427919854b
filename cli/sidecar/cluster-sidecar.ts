import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { Environment } from '../../common/config/expand-env.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { UserCluster, type PodName } from '../../common/kube/user-cluster.ts';
import { sidecar } from '../../mesh/sidecar/sidecar.ts';
import { findRecord, type PodObject } from '../../mesh/webhook/pod-spec.ts';
import { pageTimeoutMs, type Sidecar } from './sidecar-report.ts';

/** An empty namespace stands for that of the context. Throws NOT_FOUND for a missing pod, or one without a sidecar. */
export async function findClusterSidecar(
  choice: PodName & { readonly kubeconfig: string; readonly context: string },
  env: Environment,
): Promise<Omit<Sidecar, 'findServer'>> {
  const cluster = new UserCluster(choice.kubeconfig, choice.context, env);
  const pod = { namespace: choice.namespace || cluster.namespace, name: choice.name };
  const object: PodObject = await cluster.getPod(pod);
  const record = findRecord(object);
  if (record === undefined)
    throw new SpiffeError(
      'NOT_FOUND',
      `pod ${pod.namespace}/${pod.name} has no sidecar; see "sigil status -n ${pod.namespace}"`,
    );
  const proxy = object.spec?.initContainers?.find(({ name }) => name === sidecar.container);
  const args = (proxy?.['args'] ?? []) as string[];
  return {
    pod,
    record,
    envoyArguments: args.map((one) => one.replaceAll('$$', '$')),
    readPage: (path) => readPage(cluster, pod, path),
  };
}

/** Opens no local port, through which other users of this machine could use the caller's rights. */
async function readPage(cluster: UserCluster, pod: PodName, path: string): Promise<string> {
  const [near, far] = duplexPair();
  try {
    await cluster.forward(
      pod,
      sidecar.ports.outbound,
      far.on('error', () => undefined),
    );
    const signal = AbortSignal.timeout(pageTimeoutMs);
    const request = get({ path, signal, createConnection: () => near }).on(
      'error',
      () => undefined,
    );
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return await text(response);
  } finally {
    far.destroy();
  }
}
