// Builds the Compose file that puts an unchanged project into the mesh. Each container of a service becomes three that share one
// network namespace, as in a pod: a network container, which takes over the service's networks, names and ports and sets the redirect rules; the
// sidecar; and the service itself. The service starts only after the network container is healthy, and the network container is never restarted by Docker,
// so the service never runs in a namespace without rules.
import { Scalar, stringify } from 'yaml';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { checkArgumentSizes } from '../webhook/argument-sizes.ts';
import { sidecarOf } from '../workload/workload-sidecar.ts';
import {
  agentIdOf,
  agentSocketMount,
  confined,
  controlPlane,
  pacedHealthcheck,
  workloadsMount,
  type ControlPlaneOptions,
} from './control-plane.ts';
import {
  keyMounts,
  networksForTokens,
  tokenBlocks,
  usesApis,
  withoutApis,
} from './outside-apis.ts';
import { overrideHeader } from './project-files.ts';
import { replicasOf, type ComposeProject, type ComposeService } from './project.ts';
import {
  findExclusion,
  projectVariable,
  sidecarServiceOf,
  workloadOf,
  type Replica,
} from './service-workload.ts';

export interface OverrideOptions extends ControlPlaneOptions {
  readonly version: string;
  /** True if no registry has the images of server and agent. */
  readonly hasLocalImages?: boolean;
  /** Puts the console on a published port. Under Docker Desktop, the host's network is that of a virtual machine. */
  readonly publishesConsole?: boolean;
  /** More labels for the server's container. */
  readonly serverLabels?: Readonly<Record<string, string>>;
  /** Takes sidecars and network containers out of their profiles, so that `down` removes them all. */
  readonly isForTeardown?: boolean;
  /** The container of `docker compose run`, to which this file gives a network namespace and a sidecar of its own. */
  readonly oneOff?: OneOff | undefined;
}

export interface OneOff extends Replica {
  /** The values of `--publish`. */
  readonly publish: readonly string[];
}

export interface Override {
  readonly text: string;
  /** For each service, its SPIFFE ID or why it has none. */
  readonly services: readonly ({ readonly name: string } & (
    { readonly spiffeId: string; readonly plaintextPorts: string } | { readonly exclusion: string }
  ))[];
}

/** The label of the server's container that holds the default namespace. */
export const namespaceLabel = 'sigil/namespace';

export function networkServiceOf(copy: string): string {
  return `${copy}-sigil-network`;
}

/** Throws INVALID_ARGUMENT, which names the service. */
export function createOverride(project: ComposeProject, options: OverrideOptions): Override {
  const base = controlPlaneOf(project, options);
  const services = new Map<string, object>();
  const report: Override['services'][number][] = [];
  const workloadNames = new Set<string>();
  const add = (name: string, service: object) => {
    if (services.has(name) || Object.hasOwn(project.services, name))
      throw new SpiffeError('INVALID_ARGUMENT', `the mesh needs the service name ${name}`);
    services.set(name, service);
  };
  for (const [name, service] of Object.entries(base.services)) add(name, service);

  for (const [name, service] of Object.entries(project.services)) {
    const exclusion = findExclusion(service);
    if (exclusion !== undefined) {
      if (service.labels['sigil/plaintext-networks'])
        throw new SpiffeError(
          'INVALID_ARGUMENT',
          `service ${name}: label sigil/plaintext-networks needs a sidecar, but ${exclusion}`,
        );
      report.push({ name, exclusion });
      continue;
    }
    try {
      const { oneOff } = options;
      for (const copy of copiesOf(name, service)) {
        const pod = podOf({ name, copy, service }, project, options);
        if (workloadNames.has(pod.workloadName))
          throw new Error(`another service is also named ${pod.workloadName} in the mesh`);
        workloadNames.add(pod.workloadName);
        if (copy === name) {
          const host = oneOff?.name === name ? oneOff.copy : copy;
          services.set(name, { ...joinSettings(host, service, project), ...resets(service) });
          report.push({ name, spiffeId: pod.spiffeId, plaintextPorts: pod.plaintextPorts });
        } else
          add(copy, {
            ...copyOf(project.templates[name] ?? service, service),
            ...joinSettings(copy, service, project),
          });
        add(networkServiceOf(copy), pod.network);
        add(sidecarServiceOf(copy), pod.sidecar);
      }
      if (oneOff?.name === name) {
        const pod = podOf(oneOff, project, options);
        const ports = [...oneOff.service.ports, ...oneOff.publish];
        add(networkServiceOf(oneOff.copy), { ...pod.network, ports });
        add(sidecarServiceOf(oneOff.copy), pod.sidecar);
      }
    } catch (cause) {
      throw new SpiffeError('INVALID_ARGUMENT', `service ${name}: ${messageOf(cause)}`, { cause });
    }
  }
  const document = { ...base, services: Object.fromEntries(services) };
  const body = stringify(document, {
    lineWidth: 0,
    aliasDuplicateObjects: false,
    compat: 'yaml-1.1',
  });
  return {
    text: `${overrideHeader} Run it again when the project changes.\n${body}`,
    services: report,
  };
}

/** Replicas cannot share a network container, so each after the first becomes a service of its own. */
export function copiesOf(name: string, service: ComposeService): string[] {
  const length = Math.max(1, replicasOf(service));
  return Array.from({ length }, (_, index) =>
    index === 0 ? name : `${name}-replica-${index + 1}`,
  );
}

function controlPlaneOf(project: ComposeProject, options: OverrideOptions) {
  const base = controlPlane(options, tokenBlocks(project.settings.apis ?? {}));
  const { 'sigil-server': server, 'sigil-agent': agent, 'sigil-console': web } = base.services;
  const pull = pullPolicyOf(options);
  let network = 'sigil';
  while (network in project.networks) network += '-mesh';
  // Docker chooses a free port, because a fixed one that is in use would fail the start.
  const published = {
    network_mode: 'bridge',
    ports: ['127.0.0.1:${SIGIL_CONSOLE_PORT:-}:8090'],
    command: [
      ...web.command.filter((word) => !/^-(port|orFreePort)\b/.test(word)),
      ...['-address=0.0.0.0', '-url=http://127.0.0.1:8090'],
    ],
  };
  const services = {
    ...base.services,
    'sigil-server': {
      ...server,
      ...pull,
      networks: [network],
      labels: { [namespaceLabel]: options.namespace, ...options.serverLabels },
    },
    'sigil-agent': {
      ...agent,
      ...pull,
      networks: [network, ...networksForTokens(project)],
    },
    'sigil-console': { ...web, ...pull, ...(options.publishesConsole && published) },
  };
  return { ...base, services, networks: { [network]: base.networks.sigil } };
}

function pullPolicyOf({ hasLocalImages }: OverrideOptions) {
  return hasLocalImages ? { pull_policy: 'never' } : {};
}

function podOf(replica: Replica, project: ComposeProject, options: OverrideOptions) {
  const { copy, service } = replica;
  const { images, namespace, trustDomain, version } = options;
  const workload = workloadOf(replica, { namespace, agent: agentIdOf(trustDomain) });
  const hasIpv6 = Object.keys(service.networks).some((one) => project.networks[one]?.enable_ipv6);
  const { metadata, spec } = workload;
  const spiffeId = `spiffe://${trustDomain}/ns/${metadata.namespace}/sa/${spec.serviceAccount}`;
  const { apis = {} } = project.settings;
  const settings = { trustDomain, version, hasIpv6, ...(usesApis(workload) && { apis, spiffeId }) };
  const { envoyArguments, redirect } = sidecarOf(workload, settings);
  checkArgumentSizes(envoyArguments);
  const profiles = options.isForTeardown ? undefined : service.profiles;
  const common = { ...confined, read_only: true, profiles };
  return {
    workloadName: metadata.name,
    spiffeId,
    plaintextPorts: redirect.variables['SIGIL_PLAINTEXT_PORTS'] ?? '0',
    network: {
      image: images.agent,
      ...pullPolicyOf(options),
      ...common,
      ...Object.fromEntries(
        networkKeys.flatMap((key) =>
          isSet(service[key]) ? [[key, settingOf(replica, project, key)]] : [],
        ),
      ),
      networks: networksOf(replica, project),
      cap_add: ['NET_ADMIN'],
      entrypoint: ['sigil-compose-network', 'hold', ...redirect.arguments],
      environment: {
        ...redirect.variables,
        SIGIL_CLIENT_ADDRESS: String(redirect.keepsClientAddress),
        SIGIL_WORKLOAD: JSON.stringify(withoutApis(workload)),
      },
      tmpfs: ['/tmp'],
      volumes: [workloadsMount],
      healthcheck: {
        ...pacedHealthcheck('sigil-compose-network', 'check'),
        // After `restart`, the sidecar waits for server and agent to start again.
        start_period: '120s',
        retries: 6,
      },
      depends_on: { 'sigil-agent': { condition: 'service_healthy' } },
    },
    sidecar: {
      image: images.envoy,
      ...common,
      restart: 'on-failure',
      user: `${sidecar.uid}:${sidecar.uid}`,
      network_mode: `service:${networkServiceOf(copy)}`,
      volumes: [`${agentSocketMount}:ro`, ...keyMounts(workload, apis)],
      entrypoint: ['envoy'],
      command: envoyArguments.map((argument) => argument.replaceAll('$', () => '$$')),
    },
  };
}

/** Gives the network container every name by which other containers would find the service. */
function networksOf(replica: Replica, project: ComposeProject) {
  const [{ name, copy, service }, { services }] = [replica, project];
  const number = copiesOf(name, service).indexOf(copy) + 1;
  const links = Object.values(services).flatMap((other) =>
    other.links.map((one) => one.split(':')),
  );
  const names = [
    name,
    settingOf(replica, project, 'container_name') ?? `${projectVariable}-${name}-${number}`,
    ...links.flatMap(([target, alias]) => (target === name ? (alias ?? []) : [])),
  ];
  return Object.fromEntries(
    Object.entries(service.networks).map(([network, given]) => [
      network,
      {
        ...given,
        aliases: replica.isUnnamed ? [] : [...new Set([...names, ...(given?.aliases ?? [])])],
      },
    ]),
  );
}

/** Returns the settings that put a service into its network container's namespace. A dependency on a service covers all its replicas. */
function joinSettings(copy: string, service: ComposeService, { services }: ComposeProject) {
  const dependencies = Object.entries(service.depends_on).flatMap(([name, condition]) => {
    const other = services[name];
    const copies = other && findExclusion(other) === undefined ? copiesOf(name, other) : [name];
    return copies.map((one) => [one, condition] as const);
  });
  return {
    network_mode: `service:${networkServiceOf(copy)}`,
    depends_on: {
      ...Object.fromEntries(dependencies),
      [networkServiceOf(copy)]: { condition: 'service_healthy', restart: true },
      [sidecarServiceOf(copy)]: { condition: 'service_started' },
    },
    ...(replicasOf(service) > 1 && service.scale !== undefined && { scale: 1 }),
  };
}

function resets(service: ComposeService) {
  const reset = Object.assign(new Scalar(null), { tag: '!reset' });
  return {
    ...Object.fromEntries(movedKeys.flatMap((key) => (isSet(service[key]) ? [[key, reset]] : []))),
    ...((service.deploy?.replicas ?? 1) > 1 && { deploy: { replicas: 1 } }),
  };
}

function copyOf(template: Readonly<Record<string, unknown>>, service: ComposeService) {
  const { deploy } = template as Pick<ComposeService, 'deploy'>;
  const entries = Object.entries(template).filter(([key]) => !movedKeys.includes(key));
  // Compose mistakes a path that is still a variable for a named volume, or for a relative path.
  const paths = ['volumes', 'devices', 'env_file'].filter(
    (key) => key in service && JSON.stringify(template[key] ?? '').includes('$'),
  );
  const [build, resolvedBuild] = [template['build'], service['build']] as Build[];
  return {
    ...Object.fromEntries([...entries, ...paths.map((key) => [key, service[key]] as const)]),
    ...(build?.context?.includes('$') && { build: { ...build, context: resolvedBuild?.context } }),
    ...(deploy?.replicas !== undefined && { deploy: { ...deploy, replicas: 1 } }),
  };
}

type Build = { readonly context?: string } | undefined;

function settingOf({ name, service }: Replica, project: ComposeProject, key: string): unknown {
  return project.hasIncludes ? service[key] : (project.templates[name]?.[key] ?? service[key]);
}

function isSet(value: unknown): boolean {
  return value !== undefined && !(Array.isArray(value) && value.length === 0);
}

/** Docker allows these only on the container that owns the network namespace. */
const networkKeys = [
  ...['ports', 'expose', 'hostname', 'domainname', 'mac_address', 'extra_hosts'],
  ...['dns', 'dns_opt', 'dns_search', 'external_links'],
];
const movedKeys = [...networkKeys, 'networks', 'links'];
