// This folder holds the `k8s` workload attestor. The kernel's cgroup file names the caller's pod
// and container, and `agent/pods` supplies their selectors. It never reads mountinfo, which a
// workload can forge, and it fails if the process exits or changes cgroup during the lookup.
import type { z } from 'zod';
import { definePlugin } from '../../../../common/catalog/plugin.ts';
import type { Clock } from '../../../../common/clock/clock.ts';
import type { Environment } from '../../../../common/config/expand-env.ts';
import { SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import { inClusterAccess } from '../../../../common/kube/cluster-access.ts';
import { KubeClient } from '../../../../common/kube/kube-client.ts';
import type { Logger } from '../../../../common/log/logger.ts';
import { dialUnix } from '../../../../common/rpc/client/rpc-channel.ts';
import type { Metrics } from '../../../../common/telemetry/metrics.ts';
import type { ObjectAttestor } from '../../../callers/object-attestor.ts';
import { ApiWatchSource } from '../../../pods/api-watch-source.ts';
import { KubeletClient } from '../../../pods/kubelet-client.ts';
import { KubeletPoll } from '../../../pods/kubelet-poll.ts';
import { readOwnPod } from '../../../pods/own-pod.ts';
import { PodDirectory } from '../../../pods/pod-directory.ts';
import { PodIndex } from '../../../pods/pod-index.ts';
import type { PushSource } from '../../../pods/pod-source.ts';
import type { PodExplainer } from '../../../pods/pod-trace.ts';
import { PodsApiSource } from '../../../pods/pods-api-source.ts';
import { sigstoreWarnings } from '../../../sigstore/config.ts';
import { K8sAttestor } from './attestor.ts';
import {
  k8sConfig,
  mountedToken,
  settingsFrom,
  type K8sConfig,
  type K8sSettings,
} from './config.ts';
import { namespaceLabels } from './namespace-labels.ts';

/** What k8s needs from the agent. */
interface K8sHost {
  /** The procfs mount point: HOST_PROC, or `/proc` by default. */
  readonly procPath: string;
  readonly env: Environment;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Aborted when the agent stops. */
  readonly signal: AbortSignal;
}

export interface K8sInstance {
  readonly name: string;
  attest: K8sAttestor['attest'];
  watch: K8sAttestor['watch'];
  /** Absent if the kubelet client is disabled, because no pods are known then. */
  readonly explainer?: PodExplainer;
  readonly objects?: ObjectAttestor | undefined;
  close(): void;
}

/** Attests a caller as a container of a pod on this node. */
export const k8s = definePlugin({
  type: 'WorkloadAttestor',
  name: 'k8s',
  config: k8sConfig,
  warnings: sigstoreWarnings,
  async create(config: z.output<typeof k8sConfig>, host: K8sHost): Promise<K8sInstance> {
    const settings = settingsFrom(config, nodeEnvironmentOf(host));
    if (settings.kubelet === undefined)
      return { ...withoutKubelet(), objects: await objectAttestor(config, undefined, host) };
    const { clock, log } = host;
    const directory = podDirectory(config, settings, settings.kubelet, host);
    const attestor = new K8sAttestor({
      directory,
      procPath: host.procPath,
      rules: {
        podsRoots: config.pods_cgroup_roots,
        disableContainerSelectors: config.disable_container_selectors && !config.sigstore,
        attestEphemeralContainers: config.attest_ephemeral_containers,
      },
      maxPollAttempts: settings.maxPollAttempts,
      pollIntervalMs: settings.pollIntervalMs,
      knownProcessStaleMs: watchIntervalMs,
      findNamespaceLabels: config.enable_namespace_labels
        ? namespaceLabels(apiServer(host), clock)
        : undefined,
      imageDigests: config.image_digest_selectors,
      verifyImage:
        config.sigstore &&
        (await import('../../../sigstore/image-verifier.ts')).createImageVerifier(
          config.sigstore,
          host.clock,
        ),
      hidesContainer: config.disable_container_selectors,
      logLocation: config.verbose_container_locator_logs,
      clock,
      log,
    });
    const objects = await objectAttestor(config, directory, host);
    directory.start();
    host.signal.addEventListener('abort', () => attestor.close(), { once: true });
    return Object.assign(attestor, { objects });
  },
  async check(config, host) {
    const { checkK8s } = await import('./check.ts');
    const settings = settingsFrom(config, nodeEnvironmentOf(host));
    return checkK8s({ config, settings, api: apiServer(host) }, host);
  },
});

async function objectAttestor(
  config: K8sConfig,
  directory: PodDirectory | undefined,
  { env, clock }: K8sHost,
): Promise<ObjectAttestor | undefined> {
  if (config.experimental?.broker === undefined) return undefined;
  const { K8sObjectAttestor } = await import('./object-attestor.ts');
  return new K8sObjectAttestor({ config, directory, env, clock });
}

function podDirectory(
  config: K8sConfig,
  settings: K8sSettings,
  endpoint: NonNullable<K8sSettings['kubelet']>,
  host: K8sHost,
): PodDirectory {
  const { clock, log, metrics } = host;
  const { reloadIntervalMs, pollIntervalMs } = settings;
  const kubelet = new KubeletClient({ endpoint, reloadIntervalMs, clock, log });
  const requests = metrics.counter(
    'k8s_kubelet_requests',
    'Requests for the list of pods at the kubelet',
    ['result'],
  );
  return new PodDirectory({
    index: new PodIndex(),
    push: pushSources(config, settings, host),
    poll: (sink) =>
      new KubeletPoll({
        kubelet,
        sink,
        clock,
        log,
        requests,
        intervalMs: pollIntervalMs,
      }),
    clock,
    log,
    active: metrics.gauge('k8s_pod_source', '1 for the source of pods that is in use', ['source']),
    watchIntervalMs,
  });
}

function pushSources(config: K8sConfig, settings: K8sSettings, host: K8sHost): PushSource[] {
  const { clock, log } = host;
  const sources: PushSource[] = [];
  if (config.pods_api_socket_path !== '') {
    const dial = (path: string) => dialUnix(path, { maxMessageBytes: maxPodsApiMessageBytes });
    sources.push(new PodsApiSource({ socketPath: config.pods_api_socket_path, dial, clock, log }));
  }
  if (settings.watch !== undefined) {
    sources.push(new ApiWatchSource({ reader: apiServer(host), ...settings.watch, log }));
  }
  return sources;
}

function nodeEnvironmentOf({ env }: Pick<K8sHost, 'env'>) {
  return {
    findVariable: (name: string) => env[name],
    readOwnPod: () => readOwnPod(mountedToken),
  };
}

function apiServer({ env, clock }: Pick<K8sHost, 'clock' | 'env'>): KubeClient {
  return new KubeClient({ access: inClusterAccess(env), clock });
}

function withoutKubelet(): K8sInstance {
  return {
    name: 'k8s',
    attest: () =>
      Promise.reject(new SpiffeError('FAILED_PRECONDITION', 'kubelet client is disabled')),
    watch: () => () => undefined,
    close: () => undefined,
  };
}

/**
 * The poll interval while there are listeners and no push source. Streams must follow a pod within 5 s, which includes the
 * request and a new attestation.
 */
export const watchIntervalMs = 4_500;
const maxPodsApiMessageBytes = 64 * 1024 * 1024;
