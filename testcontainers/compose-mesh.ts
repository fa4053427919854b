import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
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
import { listPolicyFiles } from '../mesh/compose/policy-files.ts';
import { defaultImages, type SigilImages } from './containers.ts';
import { provideImages } from './images.ts';
import {
  policyFilesOf,
  readPolicyFiles,
  writePolicyFiles,
  type PolicyFiles,
} from './policy-files.ts';

export interface ComposeMeshOptions {
  /** The project's Compose files. */
  readonly files: readonly [string, ...string[]];
  /**
   * Starts the mesh that `sigil compose up` would: with a copy of the project's policies, its trust
   * domain, and the variables `SIGIL_DOCKER_SOCKET` and `SIGIL_*_IMAGE`. Other options still win.
   */
  readonly useProjectSettings?: boolean;
  /** MeshPolicy documents as YAML, instead of the project's. */
  readonly policies?: string;
  /** The project's name unless given. */
  readonly namespace?: string;
  /** By default `test.sigil`, or the project's with `useProjectSettings`. */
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
   * Replaces all policies, and resolves when every sidecar has accepted the new ones. Rejects with line and key if they are
   * invalid; the earlier ones then stay.
   */
  setPolicies(policies: string): Promise<void>;
  /** Removes the project with its volumes. */
  stop(): Promise<void>;
}

/** Starts an unchanged Compose project with sidecars and policies, and waits as `docker compose up --wait` does. Rejects with line and key if the policies are invalid. */
export async function startComposeMesh(given: ComposeMeshOptions): Promise<ComposeMesh> {
  const options = given.useProjectSettings ? withVariables(given, process.env) : given;
  const images = { ...defaultImages, ...options.images };
  await provideImages(images);
  const folder = mkdtempSync(join(tmpdir(), 'sigil-compose-'));
  const [output, policyFolder] = [join(folder, 'compose.sigil.yaml'), join(folder, 'policies')];
  const removeFolder = () => rmSync(folder, { recursive: true, force: true });
  let started: StartedDockerComposeEnvironment;
  let validPolicies: PolicyFiles;
  try {
    const { projectPolicies } = await generateCompose({
      files: options.files,
      envFiles: [],
      env: process.env,
      output,
      policies: policyFolder,
      namespace: options.namespace ?? '',
      trustDomain: options.trustDomain ?? (options.useProjectSettings ? '' : 'test.sigil'),
      images,
      version: versionAbove(import.meta.url),
    });
    validPolicies = choosePolicies(options, projectPolicies);
    writePolicyFiles(policyFolder, validPolicies);
    started = await up(options, output, validPolicies.size > 0);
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
    server: (...args) => runServer(started, args),
    async setPolicies(policies) {
      const files = policyFilesOf(policies);
      writePolicyFiles(policyFolder, files);
      const error = await awaitPolicies(started);
      if (error === '') validPolicies = files;
      else {
        // While the file is invalid, the server's commands fail and no service can join.
        writePolicyFiles(policyFolder, validPolicies);
        await awaitPolicies(started);
        throw new Error(`the policies are invalid: ${error}`);
      }
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** Fills in the options for which `sigil compose` reads a variable. */
function withVariables(options: ComposeMeshOptions, env: NodeJS.ProcessEnv): ComposeMeshOptions {
  const images = {
    server: env['SIGIL_SERVER_IMAGE'] || defaultImages.server,
    agent: env['SIGIL_AGENT_IMAGE'] || defaultImages.agent,
    envoy: env['SIGIL_ENVOY_IMAGE'] || defaultImages.envoy,
    ...options.images,
  };
  const dockerSocketPath = options.dockerSocketPath ?? env['SIGIL_DOCKER_SOCKET'];
  return { ...options, images, ...(dockerSocketPath && { dockerSocketPath }) };
}

/** Returns the policies to start with. Warns if there are none, but the test may expect some. */
function choosePolicies(options: ComposeMeshOptions, projectFolder: string): PolicyFiles {
  if (options.policies !== undefined) return policyFilesOf(options.policies);
  const warn = (reason: string) =>
    process.emitWarning(`startComposeMesh applies no policy: ${reason}`, 'SigilWarning');
  if (options.useProjectSettings) {
    const files = readPolicyFiles(projectFolder);
    if (files.size === 0) warn(`${projectFolder} has none`);
    return files;
  }
  if (mayHavePolicies(projectFolder))
    warn(`it ignores ${projectFolder}; pass useProjectSettings: true, or policies: '' for none`);
  return new Map();
}

/** A folder that cannot be read must not fail a test that does not use it. */
function mayHavePolicies(folder: string): boolean {
  try {
    return listPolicyFiles(folder).length > 0;
  } catch {
    return true;
  }
}

async function up(options: ComposeMeshOptions, output: string, hasPolicies: boolean) {
  const files = [...options.files.map((file) => resolve(file)), output];
  const environment = new DockerComposeEnvironment(dirname(resolve(options.files[0])), files)
    .withProjectName(`sigil-${randomBytes(6).toString('hex')}`)
    .withEnvironment({ SIGIL_DOCKER_SOCKET: options.dockerSocketPath ?? '/var/run/docker.sock' })
    .withClientOptions({ commandOptions: ['--wait'] })
    // Compose has done the waiting.
    .withDefaultWaitStrategy(Wait.forAll([]));
  if (hasPolicies) {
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

/** Waits until the sidecars have accepted the present files. Resolves with the server's reason if it refuses them, or else with ''. */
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
