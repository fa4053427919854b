import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { KubeClient } from '../../common/kube/kube-client.ts';
import type { Logger } from '../../common/log/logger.ts';

interface Written {
  readonly message?: string;
  readonly involvedObject?: { readonly namespace: string; readonly name: string };
  readonly status?: { readonly conditions: readonly Readonly<Record<string, string>>[] };
}

/** Takes the place of the API server in a cluster that has only manifests. It has no objects, and logs events and statuses. */
export function withoutApiServer(
  log: Logger,
): Pick<KubeClient, 'get' | 'watch' | 'post' | 'mergePatch'> {
  const statuses = new Map<string, string>();
  return {
    get: () => Promise.resolve({ items: [] }),
    watch() {
      throw new SpiffeError('UNIMPLEMENTED', 'this cluster has no API server to watch');
    },
    post(_path, body) {
      const { involvedObject: pod, message } = body as Written;
      if (pod !== undefined)
        log.warn('Mesh event', { pod: `${pod.namespace}/${pod.name}`, reason: message });
      return Promise.resolve({});
    },
    mergePatch(path, body) {
      const name = path
        .replace(/.*\/namespaces\/([^/]+)\/meshpolicies(\/[^/]+).*/, '$1$2')
        .replace(/.*\/clustermeshpolicies(\/[^/]+).*/, 'ClusterMeshPolicy$1');
      const status = ((body as Written).status?.conditions ?? [])
        .map(({ type, status, message }) => `${type}=${status}${message && ` (${message})`}`)
        .join(', ');
      if (statuses.get(name) !== status) log.info('Mesh policy status', { name, reason: status });
      statuses.set(name, status);
      return Promise.resolve({});
    },
  };
}
