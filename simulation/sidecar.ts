import {
  deltaClusters,
  deltaExtensionConfigs,
  deltaListeners,
  streamAccessLogs,
} from '../common/rpc/services/envoy-mesh.ts';
import { sidecar } from '../mesh/sidecar/sidecar.ts';
import { envoy } from '../proto/gen/envoy-sds.js';
import { decodeMessage } from '../testkit/envoy/decode-message.ts';
import { aNode } from '../testkit/envoy/envoy-client.ts';
import { trustDomain } from './database.ts';
import { Inbound } from './inbound.ts';
import type { LocalConnection } from './local-connection.ts';
import { plaintext, podAddresses, serviceAddresses } from './names.ts';
import { httpPort, type Target } from './policies.ts';
import type { Scheduler } from './scheduler.ts';
import { minuteMs } from './time.ts';
import type { Workload } from './workload.ts';

const { DeltaDiscoveryRequest, DeltaDiscoveryResponse } = envoy.service.discovery.v3;
const clusters = [...podAddresses, ...serviceAddresses].map((address) => `${address}:8080/0`);
const own = { identity: 'default', trustDomain, fetchTimeout: '0s', httpPorts: String(httpPort) };
const fields = Object.entries(own).map(([key, text]) => [key, { stringValue: text }] as const);
const node = {
  ...aNode({ major: 1, minor: 40 }),
  cluster: sidecar.kinds.current,
  metadata: { fields: Object.fromEntries(fields) },
};

/** Observes each change of a sidecar's configuration. */
interface SidecarObserver {
  peers(address: string, peers: readonly string[]): void;
  inbound(): void;
}

/**
 * A sidecar that has called every address of the cluster, and that everybody calls. It follows its configuration on its
 * agent, and keeps it when the streams end.
 */
export class Sidecar {
  readonly pod: Workload;
  /** By address: the SPIFFE IDs that the sidecar accepts there, or only `plaintext`. */
  readonly peers = new Map<string, readonly string[]>();
  readonly inbound = new Inbound();
  /** What its pod is now. */
  target: Target;
  /** What its pod has been since the last passed recovery check. */
  recentTargets: readonly Target[];
  readonly #scheduler: Scheduler;
  /** By method, then by resource. */
  readonly #versions: Record<string, Record<string, string>> = {};

  constructor(pod: Workload, namespace: string, scheduler: Scheduler) {
    this.pod = pod;
    this.target = { namespace, app: 'web' };
    this.recentTargets = [this.target];
    this.#scheduler = scheduler;
    pod.replacePod({ ...this.target, account: 'called', container: sidecar.container });
  }

  relabel(app: string): void {
    this.target = { ...this.target, app };
    this.recentTargets = [...this.recentTargets, this.target];
    this.pod.relabel(app);
  }

  /** Runs forever. As in Envoy, all streams share one connection. */
  follow(observer: SidecarObserver): Promise<never> {
    return this.pod.keepConnected(async (connection) => {
      const log = connection.open(streamAccessLogs);
      const identifier = { log_name: sidecar.logs.inbound };
      const logOpen = () =>
        void log.send({ identifier, tcp_logs: { log_entry: this.inbound.logEntries() } });
      let cancel = () => {};
      // The timer is exact, because the agent takes a connection that was not logged in time for closed.
      const logLater = () => {
        cancel = this.#scheduler.after(minuteMs, () => {
          logOpen();
          logLater();
        });
      };
      logLater();
      await Promise.race([
        this.#read(connection, deltaClusters, clusters, (bytes, name) => {
          const [address = ''] = name.split(':');
          const peers = peersOf(bytes);
          this.peers.set(address, peers);
          observer.peers(address, peers);
        }),
        this.#read(connection, deltaListeners, [], (bytes) => {
          this.inbound.setListener(bytes);
          logOpen();
          observer.inbound();
        }),
        this.#read(connection, deltaExtensionConfigs, [sidecar.filters.httpPolicy], (bytes) => {
          this.inbound.setRequestFilter(bytes);
          observer.inbound();
        }),
      ]).finally(() => cancel());
    });
  }

  async #read(
    { open }: LocalConnection,
    method: typeof deltaClusters,
    names: readonly string[],
    onResource: (bytes: Uint8Array, name: string) => void,
  ): Promise<void> {
    const stream = open(method);
    const versions = (this.#versions[method.path] ??= {});
    const request = { node, resource_names_subscribe: names, initial_resource_versions: versions };
    await stream.send(DeltaDiscoveryRequest.encode(request).finish());
    for await (const bytes of stream.messages) {
      for (const { name, resource, version } of DeltaDiscoveryResponse.decode(bytes).resources) {
        onResource(resource?.value ?? new Uint8Array(), name);
        versions[name] = version;
      }
    }
  }
}

function peersOf(cluster: Uint8Array): readonly string[] {
  const tls = decodeMessage('envoy.config.cluster.v3.Cluster', cluster).transport_socket;
  if (!tls) return [plaintext];
  return JSON.stringify(tls).match(/spiffe:\/\/[^/"]+\/[^"]+/g) ?? [];
}
