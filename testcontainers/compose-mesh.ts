import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import {
  DockerComposeEnvironment,
  Wait,
  type StartedDockerComposeEnvironment,
  type StartedTestContainer,
} from 'testcontainers';
import { versionAbove } from '../common/cli/version.ts';
import { generateCompose } from '../mesh/compose/generate.ts';
import { networkServiceOf } from '../mesh/compose/override.ts';
import { defaultImages, type SigilImages } from './containers.ts';
import { provideImages } from './images.ts';

export interface ComposeMeshOptions {
  /** The project's Compose files. */
  readonly files: readonly [string, ...string[]];
  /** MeshPolicy documents as YAML. */
  readonly policies?: string;
  /** The project's name unless given. */
  readonly namespace?: string;
  /** `test.sigil` unless given. */
  readonly trustDomain?: string;
  readonly images?: SigilImages;
  /** Of the Docker engine, on its own machine; `/var/run/docker.sock` unless given. */
  readonly dockerSocketPath?: string;
}

/** A Compose project that runs in a mesh. */
export interface ComposeMesh extends AsyncDisposable {
  /** Returns the container of a service, for `exec` and `logs`. If the service has a `container_name`, pass that. */
  container(service: string): StartedTestContainer;
  /** Returns `HOST:PORT` of a port that a service publishes. */
  address(service: string, port: number): string;
  /** Runs a command of `sigil-server`, such as `mesh prove`, and resolves with its output. Rejects if it fails. */
  server(...args: readonly string[]): Promise<string>;
  /** Removes the project with its volumes. */
  stop(): Promise<void>;
}

/** Starts an unchanged Compose project with sidecars and policies, and waits as `docker compose up --wait` does. */
export async function startComposeMesh(options: ComposeMeshOptions): Promise<ComposeMesh> {
  const images = { ...defaultImages, ...options.images };
  await provideImages(images);
  const folder = mkdtempSync(join(tmpdir(), 'sigil-compose-'));
  const removeFolder = () => rmSync(folder, { recursive: true, force: true });
  let started: StartedDockerComposeEnvironment;
  try {
    started = await up(options, images, folder);
  } catch (error) {
    removeFolder();
    throw error;
  }
  const container = (name: string) => {
    try {
      return started.getContainer(`${name}-1`);
    } catch {
      return started.getContainer(name);
    }
  };
  const stop = async () => {
    await started.down({ removeVolumes: true }).finally(removeFolder);
  };
  return {
    container,
    address(service, port) {
      const network = container(networkServiceOf(service));
      return `${network.getHost()}:${network.getMappedPort(port)}`;
    },
    async server(...args) {
      const { exitCode, stdout, output } = await container('sigil-server').exec([
        'sigil-server',
        ...args,
      ]);
      if (exitCode === 0) return stdout;
      throw new Error(`sigil-server ${args.join(' ')} exited with ${exitCode}: ${output}`);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

async function up(options: ComposeMeshOptions, images: Required<SigilImages>, folder: string) {
  const [output, policies] = [join(folder, 'compose.sigil.yaml'), join(folder, 'policies')];
  const policyFile = join(policies, 'policies.yaml');
  mkdirSync(policies);
  writeFileSync(policyFile, options.policies ?? '');
  // The server runs as another user.
  chmodSync(policies, 0o755);
  chmodSync(policyFile, 0o644);
  await generateCompose({
    files: options.files,
    envFiles: [],
    env: process.env,
    output,
    policies,
    namespace: options.namespace ?? '',
    trustDomain: options.trustDomain ?? 'test.sigil',
    images,
    version: versionAbove(import.meta.url),
  });
  const files = [...options.files.map((file) => resolve(file)), output];
  return (
    new DockerComposeEnvironment(dirname(resolve(options.files[0])), files)
      .withEnvironment({ SIGIL_DOCKER_SOCKET: options.dockerSocketPath ?? '/var/run/docker.sock' })
      .withClientOptions({ commandOptions: ['--wait'] })
      // Compose has done the waiting.
      .withDefaultWaitStrategy(Wait.forAll([]))
      .up()
  );
}
