import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import {
  DockerComposeEnvironment,
  Wait,
  type StartedDockerComposeEnvironment,
  type StartedTestContainer,
} from 'testcontainers';
import { versionAbove } from '../common/cli/version.ts';
import { systemClock } from '../common/clock/clock.ts';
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
  /**
   * Replaces the policies, and resolves when every sidecar has accepted the new ones. Rejects with line and key if they are
   * invalid; the earlier ones then stay.
   */
  setPolicies(policies: string): Promise<void>;
  /** Removes the project with its volumes. */
  stop(): Promise<void>;
}

/** Starts an unchanged Compose project with sidecars and policies, and waits as `docker compose up --wait` does. Rejects with line and key if the policies are invalid. */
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
  let validPolicies = options.policies ?? '';
  return {
    container,
    address(service, port) {
      const network = container(networkServiceOf(service));
      return `${network.getHost()}:${network.getMappedPort(port)}`;
    },
    server: (...args) => runServer(started, args),
    async setPolicies(policies) {
      writePolicies(folder, policies);
      const error = await awaitPolicies(started);
      if (error === '') validPolicies = policies;
      else {
        // While the file is invalid, the server's commands fail and no service can join.
        writePolicies(folder, validPolicies);
        await awaitPolicies(started);
        throw new Error(`the policies are invalid: ${error}`);
      }
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

async function up(options: ComposeMeshOptions, images: Required<SigilImages>, folder: string) {
  const [output, policies] = [join(folder, 'compose.sigil.yaml'), join(folder, 'policies')];
  mkdirSync(policies);
  // The server runs as another user.
  chmodSync(policies, 0o755);
  writePolicies(folder, options.policies ?? '');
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
  const environment = new DockerComposeEnvironment(dirname(resolve(options.files[0])), files)
    .withProjectName(`sigil-${randomBytes(6).toString('hex')}`)
    .withEnvironment({ SIGIL_DOCKER_SOCKET: options.dockerSocketPath ?? '/var/run/docker.sock' })
    .withClientOptions({ commandOptions: ['--wait'] })
    // Compose has done the waiting.
    .withDefaultWaitStrategy(Wait.forAll([]));
  if (options.policies) {
    // With invalid policies no sidecar gets ready, and Compose would wait for minutes without saying why.
    const serverOnly = await environment.up(['sigil-server']);
    await runServer(serverOnly, ['mesh', 'status']).catch(async (error: unknown) => {
      await serverOnly.down({ removeVolumes: true });
      throw error;
    });
  }
  return environment.up();
}

async function runServer(started: StartedDockerComposeEnvironment, args: readonly string[]) {
  const server = started.getContainer('sigil-server-1');
  const { exitCode, stdout, output } = await server.exec(['sigil-server', ...args]);
  if (exitCode === 0) return stdout;
  throw new Error(`sigil-server ${args.join(' ')} exited with ${exitCode}: ${output}`);
}

/** Replaces the file in one step. The server skips the hidden one. */
function writePolicies(folder: string, text: string): void {
  const hidden = join(folder, 'policies', '.new');
  writeFileSync(hidden, text);
  chmodSync(hidden, 0o644);
  renameSync(hidden, join(folder, 'policies', 'policies.yaml'));
}

/** Waits until the sidecars have accepted the present file. Resolves with the server's reason if it refuses the file, or else with ''. */
async function awaitPolicies(started: StartedDockerComposeEnvironment): Promise<string> {
  const endMs = systemClock.monotonic() + policyDeadlineMs;
  for (;;) {
    const json = await runServer(started, ['mesh', 'policy', 'status', '-output', 'json']);
    const status = JSON.parse(json) as { enforced: boolean; error: string; waiting: string[] };
    if (status.enforced || status.error !== '') return status.error;
    if (systemClock.monotonic() > endMs)
      throw new Error(`the policies are not enforced: ${status.waiting.join('; ')}`);
    await systemClock.sleep(100);
  }
}

const policyDeadlineMs = 120_000;
