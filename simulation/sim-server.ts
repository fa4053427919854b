import { HealthChecks } from '../common/http/health.ts';
import type { ServedMethod } from '../common/rpc/contract.ts';
import { parseSpiffeId } from '../common/spiffe/spiffe-id.ts';
import { noMetrics } from '../common/telemetry/metrics.ts';
import { startServer, type RunningServer } from '../server/server.ts';
import { loadServerConfig, prepareServerPlugins } from '../testkit/load-config.ts';
import type { Endpoint } from './calls.ts';
import type { ClusterApi } from './cluster-api.ts';
import type { Database, DatabaseFault } from './database.ts';
import { Disk } from './disk.ts';
import { folder, putFile } from './files.ts';
import type { ApiServer } from './kubernetes.ts';
import { Machine, type ProgramRun } from './machine.ts';
import type { Network, Port } from './network.ts';
import type { FederatedDomain } from './federated-domain.ts';
import type { Scheduler } from './scheduler.ts';
import { outageLimitMs } from './time.ts';
import type { Upstream } from './upstream.ts';

const configPath = putFile(
  'server.conf',
  `server {
    trust_domain = "sim.test"
    data_dir = ${JSON.stringify(folder)}
    ca_ttl = "168h"
    agent_ttl = "24h"
    datastore_outage_limit = "${outageLimitMs}ms"
    default_x509_svid_ttl = "12h"
    federation {
      federates_with "partner.test" {
        bundle_endpoint_url = "https://partner.test/"
        bundle_endpoint_profile "https_web" {}
      }
    }
    registration { cluster "sim" { resources = [], mesh {} } }
    ratelimit { attestation = false, signing = false }
  }
  plugins {
    DataStore "sql" { plugin_data { database_type = "sqlite3", connection_string = ":memory:" } }
    KeyManager "memory" { plugin_data {} }
  }`,
);
const config = { ...loadServerConfig({ path: configPath }), changePollMs: 20_000 };
const plugins = await prepareServerPlugins(config.plugins);

interface Environment {
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly database: Database;
  readonly apiServer: ApiServer;
  readonly cluster: { readonly api: ClusterApi } | undefined;
  readonly federatedDomain: FederatedDomain;
  readonly upstream: Upstream | undefined;
}

/** A machine that runs the real server with simulated I/O. */
export class SimServer extends Machine {
  readonly disk = new Disk({});
  databaseFault: DatabaseFault | undefined;
  /** The admin socket. */
  admin: Endpoint | undefined;
  port: Port | undefined;
  readonly #environment: Environment;
  #running: { readonly server: RunningServer; readonly health: HealthChecks } | undefined;

  constructor(name: string, environment: Environment) {
    super(name, environment.scheduler);
    this.#environment = environment;
  }

  /** Simulates SIGTERM, and resolves when the program has stopped. Call `kill` afterwards. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.disconnect();
    await running?.server.stop();
  }

  protected async boot({ clock, isAlive, log }: ProgramRun): Promise<void> {
    const { apiServer, cluster, database, network, federatedDomain, upstream } = this.#environment;
    const access = {
      isAlive,
      findFault: () => this.databaseFault,
      // Exact, because a late timeout would outlast the deadline of any call.
      sleep: (ms: number) =>
        new Promise<void>((resolve) => {
          this.#environment.scheduler.after(ms, () => {
            if (isAlive()) resolve();
          });
        }),
      onWrite: () => this.disk.onWrite(),
    };
    const server = await startServer(cluster ? config : { ...config, registration: [] }, {
      ...(cluster && { kubeClient: cluster.api.clientOf(this.name, isAlive) }),
      plugins: {
        ...plugins,
        openDatastore: () => Promise.resolve(database.connect(access)),
        createUpstreamAuthority: () => Promise.resolve(upstream?.pluginFor(this.name)),
        createKeyManager: () => Promise.resolve(this.disk.keyManager(isAlive)),
        createNodeAttestors: async (host) =>
          new Map([...(await plugins.createNodeAttestors(host)), ['sim', attestorAt(apiServer)]]),
      },
      log,
      logControl: { level: () => 'info', setLevel: () => undefined },
      clock,
      metrics: noMetrics,
      version: 'simulated',
      env: {},
      bundleClient: federatedDomain,
      openEndpoints: (options) => {
        if (!isAlive()) return new Promise(() => undefined);
        const { credentials, interceptors, verifyClient } = options;
        const methods = byPath(options.methods);
        const port = {
          name: this.name,
          methods,
          interceptors,
          credentials,
          verifyClient,
          isServing: () => this.#running?.health.serving === true,
          connections: new Set<never>(),
        };
        this.port = port;
        this.admin = {
          methods: byPath([...options.methods, ...options.adminMethods]),
          interceptors,
        };
        network.ports.add(port);
        return Promise.resolve({ host: this.name, port: 8081 });
      },
    });
    if (!isAlive()) return;
    this.#running = { server, health: new HealthChecks({ checks: server.checks, clock, log }) };
    void this.#running.health.run();
  }

  protected disconnect(): void {
    this.#running = undefined;
    if (this.port === undefined) return;
    this.#environment.network.ports.delete(this.port);
    for (const connection of [...this.port.connections]) connection.close();
    this.port = undefined;
    this.admin = undefined;
  }
}

/** Replaces k8s_psat: admits a node any number of times, as long as the API server is up. */
const attestorAt = (apiServer: ApiServer) => ({
  attest(payload: Uint8Array) {
    const node = Buffer.from(payload).toString();
    return apiServer.answer({
      agentId: parseSpiffeId(`spiffe://sim.test/spire/agent/sim/${node}`),
      selectors: ['cluster:sim', `agent_node_uid:uid-${node}`].map((value) => ({
        type: 'k8s_psat',
        value,
      })),
      canReattest: true,
    });
  },
});

export function byPath(methods: readonly ServedMethod[]): ReadonlyMap<string, ServedMethod> {
  return new Map(methods.map((served) => [served.method.path, served]));
}
