import { errnoText } from '../common/errors/errno-text.ts';
import { messageOf } from '../common/errors/spiffe-error.ts';
import { parseConfigTree, type ConfigNode } from './config-tree.ts';

/** Opens the files that a configuration names, and records what could not be checked. */
export interface ConfigReader {
  readonly readFile: ((path: string) => string) | undefined;
  readonly warn: (node: ConfigNode, message: string) => void;
}

/** Returns the input itself, or the bootstrap in a `/config_dump` response. */
export function bootstrapOf(root: ConfigNode): ConfigNode | undefined {
  return root.get('configs') === undefined ? root : findDump(root, 'Bootstrap')?.get('bootstrap');
}

/** Returns the listeners or the clusters: those of a dump, else the static ones and those of an xDS file. */
export function resourcesOf(
  root: ConfigNode,
  kind: keyof typeof kinds,
  reader: ConfigReader,
): ConfigNode[] {
  const dump = findDump(root, kinds[kind].dump);
  if (dump !== undefined) {
    return dump
      .children()
      .flatMap((list) => list.items())
      .flatMap((item) => [item, item.get('active_state'), item.get('warming_state')])
      .flatMap((state) => state?.get(kind) ?? []);
  }
  const bootstrap = bootstrapOf(root);
  if (bootstrap === undefined) reader.warn(root, `the dump lacks the ${kind}s`);
  const dynamic = bootstrap?.get('dynamic_resources');
  const { service } = kinds[kind];
  const source = dynamic?.get(`${service}_config`) ?? dynamic?.get(`${service}_resources_locator`);
  const own = bootstrap?.at('static_resources', `${kind}s`)?.items() ?? [];
  if (source === undefined || isServedByMesh(source, bootstrap)) return own;
  return [...own, ...(readSource(source, `dynamic ${kind}s`, reader) ?? [])];
}

/** Returns true for the source of `envoy bootstrap -mesh`, whose resources the agent writes. */
function isServedByMesh(source: ConfigNode, bootstrap: ConfigNode | undefined): boolean {
  const [service] = source.at('api_config_source', 'grpc_services')?.items() ?? [];
  return (
    bootstrap?.at('node', 'cluster')?.text() === 'sigil-sidecar' &&
    service?.at('envoy_grpc', 'cluster_name')?.text() === 'sigil_agent'
  );
}

/** Returns the static secret or the secret in a file that an SdsSecretConfig names. Warns if there is none. */
export function findSecret(
  root: ConfigNode,
  slot: ConfigNode,
  reader: ConfigReader,
): ConfigNode | undefined {
  const [name, source] = [slot.get('name')?.text(), slot.get('sds_config')];
  const secrets =
    source === undefined
      ? (bootstrapOf(root)?.at('static_resources', 'secrets')?.items() ?? [])
      : readSource(source, 'validation settings', reader);
  const secret = secrets?.find((one) => one.get('name')?.text() === name);
  if (secrets !== undefined && secret === undefined) reader.warn(slot, 'this secret was not found');
  return secret;
}

const kinds = {
  listener: { dump: 'Listeners', service: 'lds' },
  cluster: { dump: 'Clusters', service: 'cds' },
};

function findDump(root: ConfigNode, kind: string): ConfigNode | undefined {
  return root
    .get('configs')
    ?.items()
    .find((one) => one.get('@type')?.text()?.endsWith(`.${kind}ConfigDump`));
}

function readSource(
  source: ConfigNode,
  what: string,
  { readFile, warn }: ConfigReader,
): ConfigNode[] | undefined {
  const path = (source.at('path_config_source', 'path') ?? source.get('path'))?.text();
  if (path === undefined || readFile === undefined) {
    warn(source, `the ${what} were not checked, because they come from ${path ?? 'a server'}`);
    return undefined;
  }
  try {
    const resources = parseConfigTree(readFile(path), path).get('resources');
    if (resources !== undefined) return resources.items().map((one) => one.get('resource') ?? one);
    warn(source, `${path} has no resources`);
  } catch (error) {
    warn(source, `the ${what} were not checked: ${path}: ${errnoText(error) ?? messageOf(error)}`);
  }
  return undefined;
}
