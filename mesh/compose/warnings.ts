// Says where a project will behave differently in the mesh. Each warning names the service and the way around.
import { meshLabel } from '../webhook/pod-spec.ts';
import { docker, type Environment } from './docker.ts';
import { replicasOf, type ComposeProject } from './project.ts';
import { findExclusion } from './service-workload.ts';

/** Returns the warnings about reverse proxies that ask Docker for the address and port of a service. */
export function proxyWarnings(project: ComposeProject): string[] {
  return meshedServices(project).flatMap(([name, { environment, expose, labels }]) => {
    const keys = Object.keys(labels).filter((key) => key.startsWith('traefik.'));
    const lacksPort =
      keys.length > 0 &&
      labels['traefik.enable'] !== 'false' &&
      !keys.some((key) => /\.loadbalancer\.server\.(port|url)$|\.service$/i.test(key));
    const label = `traefik.http.services.${name}.loadbalancer.server.port=${expose[0] ?? 'PORT'}`;
    return [
      lacksPort && `service ${name}: Traefik will not find its port; add the label ${label}`,
      Object.keys(environment).some((key) => key.startsWith('VIRTUAL_HOST')) &&
        `service ${name}: nginx-proxy will not find its address; add the label sigil/mesh=disabled, or name the service in an nginx configuration of your own`,
    ].filter((warning) => warning !== false);
  });
}

/** Warns of strict services on a network that is external, or that a running container of another project has joined. */
export async function sharedNetworkWarnings(project: ComposeProject, env: Environment) {
  const words = ['ps', '--format={{.Label "com.docker.compose.project"}},{{.Networks}}'];
  const { stdout } = await docker({ words, env });
  const ofOthers = stdout.split(/\r?\n/).flatMap((line) => {
    const [owner, ...networks] = line.split(',');
    return owner === '' || owner === project.name ? [] : networks;
  });
  return Object.entries(project.networks).flatMap(([key, { name = key, external }]) => {
    const strict = meshedServices(project)
      .filter(([, { labels, networks }]) => key in networks && labels[meshLabel] !== 'permissive')
      .map(([service]) => service);
    return strict.length > 0 && (Boolean(external) || ofOthers.includes(name))
      ? `network ${name} is shared, but other projects are outside this mesh, and reach only the published ports of ${strict.join(', ')}; add the label ${meshLabel}=permissive to accept their plaintext, or join the projects with "include"`
      : [];
  });
}

/** Warns if the engine, or the command `docker` itself, is Podman. */
export async function engineWarnings(env: Environment): Promise<string[]> {
  const output = await docker({ words: ['version'], env, timeoutMs: 30_000 }).catch(
    () => undefined,
  );
  return output?.stdout.includes('Podman Engine')
    ? [
        'the engine is Podman, on which the health checks and the agent of the mesh are known to fail; use Docker Engine',
      ]
    : [];
}

/** Returns the warnings that concern only a file that is kept, and used with plain `docker compose`. */
export function keptFileWarnings(project: ComposeProject): string[] {
  return meshedServices(project).flatMap(([name, service]) => {
    const template = project.templates[name];
    const ports = Array.isArray(template?.['ports']) ? (template['ports'] as unknown[]) : [];
    return [
      ports.some(hasVariableTarget) &&
        `service ${name}: a variable sets its container port, and only the present value is open to the host; generate again when it changes`,
      service.profiles !== undefined &&
        `service ${name}: its sidecar outlives "run" and a plain "down"; use "docker compose --profile ${service.profiles[0]} down"`,
      template === undefined &&
        replicasOf(service) > 1 &&
        `service ${name}: the file holds the present values of its variables, secrets included; keep it private`,
    ].flatMap((warning) => (warning === false ? [] : `${warning}, or use "sigil compose"`));
  });
}

/**
 * Sets the redirect rules in a container without a network, and returns what the kernel under Docker lacks. Returns undefined
 * if that container cannot run, as before the image is built.
 */
export async function findKernelWarnings(agentImage: string, env: Environment) {
  const variables = ['SIGIL_PLAINTEXT_PORTS=0', 'SIGIL_PROBE_PORTS=0', 'SIGIL_PEER_TIMEOUT=30'];
  const words = [
    ...['run', '--rm', '--pull=never', '--network=none', '--cap-drop=ALL', '--cap-add=NET_ADMIN'],
    ...variables.map((variable) => `--env=${variable}`),
    ...['--entrypoint=sh', agentImage, '-c'],
    'sigil-redirect 2>&1 || echo "sigil-redirect: the kernel refused even the basic rules, so no service can start"',
  ];
  const output = await docker({ words, env, timeoutMs: 30_000 }).catch(() => undefined);
  return output && (output.stdout.match(/(?<=^sigil-redirect: ).*/gm) ?? []);
}

/**
 * Returns the socket of DOCKER_HOST if it differs from the one that the agent will mount. With Docker in a virtual machine the
 * default is still right, because mounts use the paths in there.
 */
export function findOtherSocket(env: Environment): string | undefined {
  const socket = /^unix:\/\/(.+)/.exec(env['DOCKER_HOST'] ?? '')?.[1];
  if (socket === undefined || env['SIGIL_DOCKER_SOCKET']) return undefined;
  return ['/var/run/docker.sock', '/run/docker.sock'].includes(socket) ? undefined : socket;
}

function meshedServices({ services }: ComposeProject) {
  return Object.entries(services).filter(([, service]) => findExclusion(service) === undefined);
}

function hasVariableTarget(port: unknown): boolean {
  const target = typeof port === 'string' ? port : (port as { target?: unknown }).target;
  return typeof target === 'string' && /\$[^:]*$/.test(target.replaceAll(/\$\{[^}]*\}/g, '$'));
}
