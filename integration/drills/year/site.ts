import { writeFileSync } from 'node:fs';
import { dialUnix } from '../../../common/rpc/client/rpc-channel.ts';
import type { Init, Method } from '../../../common/rpc/contract.ts';
import { agentService } from '../../../common/rpc/services/agent.ts';
import { bundleService } from '../../../common/rpc/services/bundle.ts';
import { parseCertificate, type Certificate } from '../../../common/x509/certificate.ts';
import { pkcs8Of } from '../../../common/x509/keys.ts';
import { certificatesToPem, encodePem } from '../../../common/x509/pem.ts';
import { certificateFingerprint } from '../../../common/x509/proof-of-possession.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { issueNodeIdentity, type NodeIdentity } from '../../../testkit/pki/node-pki.ts';
import { RunningAgent, type AgentOptions } from '../../harness/agent.ts';
import type { Programs } from '../../harness/programs.ts';
import { RunningServer } from '../../harness/server.ts';
import type { Workspace } from '../../harness/workspace.ts';
import type { ChartSettings } from './chart-settings.ts';
import { dayMs, type ShiftedTime } from './shifted-time.ts';

/** The programs of a release, with the settings of its chart. */
export interface Version {
  readonly programs: Programs;
  readonly settings: ChartSettings;
}

interface SiteOptions {
  readonly workspace: Workspace;
  readonly time: ShiftedTime;
  readonly trustDomain: string;
  readonly version: Version;
  /** More lines for the block `server`. */
  readonly settings?: readonly string[];
}

/** An agent that `upgrade` replaces with one of another version, on the same data. */
export interface Host {
  readonly agentId: string;
  agent: RunningAgent;
  readonly create: () => RunningAgent;
}

const nodeLifetimeMs = 20 * 365 * dayMs;

/** Starts the server of a trust domain, with a bundle endpoint. */
export async function startSite(options: SiteOptions): Promise<Site> {
  const nodeCa = await issueNodeIdentity(undefined, {
    isCa: true,
    name: [{ type: 'CN', value: 'nodes' }],
    notAfterMs: Date.now() + nodeLifetimeMs,
  });
  const site = new Site(options, nodeCa, { api: await freePort(), bundle: await freePort() });
  await site.server.start();
  return site;
}

/** A server and its agents, each with a clock of its own. */
export class Site {
  readonly trustDomain: string;
  readonly ports: { readonly api: number; readonly bundle: number };
  readonly hosts: Host[] = [];
  server: RunningServer;
  readonly #options: SiteOptions;
  readonly #nodeCa: NodeIdentity;
  readonly #serverClock: readonly string[];
  #version: Version;

  constructor(options: SiteOptions, nodeCa: NodeIdentity, ports: Site['ports']) {
    this.trustDomain = options.trustDomain;
    this.ports = ports;
    this.#options = options;
    this.#nodeCa = nodeCa;
    this.#version = options.version;
    this.#serverClock = options.time.addClock({ skewMs: 0, firesTimers: true });
    this.server = this.#createServer();
  }

  /** The words that run `sigil-server` with the server's clock. */
  get serverCommand(): string[] {
    return [...this.#serverClock, ...this.#version.programs.server];
  }

  /**
   * Starts an agent that stands for a Kubernetes node: it has the chart's settings, keeps its key
   * in memory, and can attest again. Its bundle file follows the server's, as the ConfigMap does.
   */
  async addNode(name: string, skewMs = 0): Promise<Host> {
    const { workspace } = this.#options;
    const identity = await issueNodeIdentity(this.#nodeCa, {
      name: [{ type: 'CN', value: name }],
      notAfterMs: Date.now() + nodeLifetimeMs,
    });
    const [certificate, key] = [workspace.path(`${name}.crt`), workspace.path(`${name}.key`)];
    writeFileSync(certificate, certificatesToPem([identity.der]));
    writeFileSync(key, encodePem('PRIVATE KEY', pkcs8Of(identity.keyPair.privateKey)));
    const nodeAttestor = `"x509pop" { plugin_data { certificate_path = "${certificate}" private_key_path = "${key}" } }`;
    const path = `x509pop/${certificateFingerprint(identity)}`;
    const host = await this.#addHost(path, skewMs, () => ({
      name,
      nodeAttestor,
      keyManager: 'memory',
      settings: this.#version.settings.agent,
    }));
    const publish = () => this.#copyBundle(host).catch(() => undefined);
    const timer = setInterval(() => void publish(), 1_000);
    workspace.defer(() => clearInterval(timer));
    await host.agent.start();
    return host;
  }

  /** Starts an agent as the manual does for a virtual machine: with a token, and a copied bundle. */
  async addMachine(name: string, skewMs = 0): Promise<Host> {
    const token = await this.server.joinToken(`spiffe://${this.trustDomain}/node/${name}`);
    const settings = ['serve_mesh = true'];
    const host = await this.#addHost(`join_token/${token}`, skewMs, () => ({ name, settings }));
    await host.agent.start(token);
    return host;
  }

  /** Restarts the server, and then each agent, as another version. */
  async upgrade(version: Version): Promise<void> {
    this.#version = version;
    await this.server.process.stop();
    this.server = this.#createServer();
    await this.server.start();
    for (const host of this.hosts) {
      await host.agent.process.stop();
      host.agent = host.create();
      await host.agent.start();
    }
  }

  /** Calls the server's API from this process, which is far quicker than a command. */
  async call<Request, Response>(method: Method<Request, Response>, request: Init<Request>) {
    const channel = dialUnix(this.server.socketPath);
    try {
      return await channel.unary(method, request, { timeoutMs: 30_000 });
    } finally {
      channel.close();
    }
  }

  /** Returns the roots that the server has of its own trust domain, or of another. */
  async roots(trustDomain = this.trustDomain): Promise<Certificate[]> {
    const bundle = await (trustDomain === this.trustDomain
      ? this.call(bundleService.GetBundle, {})
      : this.call(bundleService.GetFederatedBundle, { trust_domain: trustDomain }));
    return bundle.x509_authorities.map(({ asn1 }) => parseCertificate(asn1));
  }

  /** Returns how long the agent's own X509-SVID is still valid. Throws NOT_FOUND. */
  async leftMsOf({ agentId }: Host): Promise<number> {
    const id = { trust_domain: this.trustDomain, path: new URL(agentId).pathname };
    const agent = await this.call(agentService.GetAgent, { id });
    return agent.x509svid_expires_at * 1000 - this.#options.time.now();
  }

  async #addHost(path: string, skewMs: number, optionsOf: () => AgentOptions): Promise<Host> {
    const { time, workspace } = this.#options;
    const clock = time.addClock({ skewMs, firesTimers: true });
    const create = () => {
      const programs = { server: [], agent: [...clock, ...this.#version.programs.agent] };
      return new RunningAgent(workspace, this.server, {
        ...optionsOf(),
        programs,
        logLevel: 'INFO',
      });
    };
    const agentId = `spiffe://${this.trustDomain}/spire/agent/${path}`;
    const host = { agentId, agent: create(), create };
    this.hosts.push(host);
    await this.#copyBundle(host);
    return host;
  }

  async #copyBundle({ agent }: Host): Promise<void> {
    const roots = await this.roots();
    writeFileSync(agent.bundlePath, certificatesToPem(roots.map(({ der }) => der)));
  }

  #createServer(): RunningServer {
    const { settings = [], trustDomain, workspace } = this.#options;
    const nodeCaPath = workspace.path(`${trustDomain}-nodes.pem`);
    writeFileSync(nodeCaPath, certificatesToPem([this.#nodeCa.der]));
    const endpoint = `address = "127.0.0.1" port = ${this.ports.bundle} profile "https_spiffe" {}`;
    const options = {
      name: trustDomain,
      trustDomain,
      programs: { server: this.serverCommand, agent: [] },
      logLevel: 'INFO',
      nodeAttestors: [`"x509pop" { plugin_data { ca_bundle_path = "${nodeCaPath}" } }`],
      settings: [
        ...this.#version.settings.server,
        ...settings,
        `federation { bundle_endpoint { ${endpoint} } }`,
      ],
    };
    return new RunningServer(workspace, options, this.ports.api);
  }
}
