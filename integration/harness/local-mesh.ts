import { mkdirSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import type { BootstrapInput } from '../../envoy/bootstrap-options.ts';
import { policyApiVersion } from '../../mesh/policy/resource.ts';
import { renderMeshBootstrap } from '../../mesh/sidecar/standalone-bootstrap.ts';
import { envoyUnderOwnName, startEnvoy, type RunningEnvoy } from './envoy.ts';
import type { Workspace } from './workspace.ts';

/** A mesh without Kubernetes: a folder of manifests, whose workloads are Envoys of this machine. */
export class LocalMesh {
  readonly #workspace: Workspace;
  readonly #name: string;
  readonly #trustDomain: string;
  readonly #federatesWith: readonly string[];
  readonly folder: string;

  /** `name` is the cluster's name and its only namespace. */
  constructor(
    workspace: Workspace,
    name: string,
    trustDomain: string,
    federatesWith: readonly string[] = [],
  ) {
    this.#workspace = workspace;
    this.#name = name;
    this.#trustDomain = trustDomain;
    this.#federatesWith = federatesWith;
    this.folder = workspace.path('manifests');
    mkdirSync(this.folder);
  }

  /** The block for the `server` section. The agent needs `serve_mesh = true`. */
  get serverSetting(): string {
    return `registration {
    cluster "${this.#name}" {
      kubernetes = false
      federates_with = ${JSON.stringify(this.#federatesWith)}
      account_id_template = "spiffe://{{ .TrustDomain }}/{{ .ServiceAccount }}"
      mesh { manifests = [${JSON.stringify(this.folder)}] }
    }
  }`;
  }

  /**
   * Writes the MeshWorkload of an Envoy that `startAgent`'s default agent serves, and returns the Envoy's binary and SPIFFE
   * ID. `ports` are those of its inbound listeners.
   */
  addWorkload(name: string, ports: readonly number[] = [], httpPorts = ports) {
    const binary = envoyUnderOwnName(this.#workspace, `envoy-${name}`);
    const annotations = { 'sigil/http-ports': httpPorts.join() };
    this.#write(`${name}.yaml`, {
      kind: 'MeshWorkload',
      metadata: { name, labels: { app: name }, ...(httpPorts.length > 0 && { annotations }) },
      spec: {
        serviceAccount: name,
        agent: `spiffe://${this.#trustDomain}/node/agent`,
        selectors: [`unix:path:${binary}`],
        ...(ports.length > 0 && { addresses: ['127.0.0.1'], ports }),
      },
    });
    return { binary, id: `spiffe://${this.#trustDomain}/${name}` };
  }

  /** Writes or replaces the enforcing MeshPolicy of a workload, and returns its YAML. */
  enforce(name: string, rules: readonly object[]): string {
    return this.#write(`${name}-policy.yaml`, {
      kind: 'MeshPolicy',
      metadata: { name },
      spec: { podSelector: { matchLabels: { app: name } }, mode: 'Enforce', rules },
    });
  }

  /** Starts an Envoy with the bootstrap of `envoy bootstrap -mesh`. */
  startEnvoy(
    binary: string,
    options: Omit<BootstrapInput, 'admin_port'>,
    moreFlags: readonly string[] = [],
  ): Promise<RunningEnvoy> {
    const flags = ['--drain-time-s', '1', ...moreFlags];
    return startEnvoy(this.#workspace, binary, options, renderMeshBootstrap, flags);
  }

  #write(file: string, document: object): string {
    const text = stringify({ apiVersion: policyApiVersion, ...document });
    writeFileSync(`${this.folder}/${file}`, text);
    return text;
  }
}
