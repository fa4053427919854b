import type { Clock } from '../../common/clock/clock.ts';
import type { Environment } from '../../common/config/expand-env.ts';
import { inClusterAccess } from '../../common/kube/cluster-access.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { kubeConfigAccess } from '../../common/kube/kube-config.ts';

/** The calls that ConfigMaps are read and written with. */
type ConfigMapCalls = Pick<KubeClient, 'get' | 'apply' | 'mergePatch'>;

/** What a plugin that writes ConfigMaps needs from the server. */
export interface ConfigMapHost {
  readonly env?: Environment;
  readonly clock: Clock;
  /** Replaces the Kubernetes client in tests. */
  readonly connect?: (kubeConfigFile: string) => ConfigMapCalls;
}

/**
 * Returns a client for the kubeconfig file, or for the server's own cluster when the path is empty.
 */
export function connectTo(kubeConfigFile: string, host: ConfigMapHost): ConfigMapCalls {
  return host.connect?.(kubeConfigFile) ?? clientFor(kubeConfigFile, host);
}

/** Like `connectTo`, but returns the full client. */
export function clientFor(
  kubeConfigFile: string,
  { clock, env = {} }: Pick<ConfigMapHost, 'clock' | 'env'>,
  timeoutMs?: number,
): KubeClient {
  const access =
    kubeConfigFile === '' ? inClusterAccess(env) : kubeConfigAccess(kubeConfigFile, clock);
  return new KubeClient({ access, clock, ...(timeoutMs !== undefined && { timeoutMs }) });
}

export function configMapPath(namespace: string, name: string): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/configmaps/${encodeURIComponent(name)}`;
}
