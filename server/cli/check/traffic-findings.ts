import {
  findingsAbout,
  type CheckHost,
  type ClusterReader,
  type Finding,
} from '../../../common/catalog/finding.ts';
import { withRpcClient } from '../../../common/cli/rpc-client.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import type { ServerConfig } from '../../config.ts';
import { clientFor } from '../../publication/config-map.ts';
import { warningRatio } from '../../state/state-format.ts';
import { trafficUse } from '../../state/stored-traffic.ts';

const shortenRetention =
  'shorten mesh_observation_retention (policy check then overlooks callers that call less often)';

/** Checks the traffic Secret of a server that has one, and a mesh. */
export async function checkStoredTraffic(
  config: ServerConfig,
  host: CheckHost,
): Promise<Finding[]> {
  const { stateSecret, registration } = config;
  if (stateSecret === undefined || registration.every(({ mesh }) => mesh === undefined)) return [];
  const { namespace, name, kubeconfig_path: kubeConfigFile } = stateSecret;
  const api: ClusterReader = {
    get: async (...request) => clientFor(kubeConfigFile, host).get(...request),
  };
  return trafficFindings(api, namespace, `${name}-traffic`, host.signal);
}

/** Warns if the observed calls nearly fill their Secret, or no longer fit. */
export async function trafficFindings(
  api: ClusterReader,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<Finding[]> {
  const { ok, warning } = findingsAbout(`The Secret ${namespace}/${name}`);
  const what = 'space for all observed calls';
  const fix = `move to a volume or PostgreSQL, or ${shortenRetention}; see docs/storage.md`;
  try {
    const secret = (await api.get(`/api/v1/namespaces/${namespace}/secrets/${name}`, signal)) as {
      readonly data?: { readonly traffic?: string };
    };
    const value = secret.data?.traffic;
    if (value === undefined) return [];
    const { usedRatio, dropped } = trafficUse(Buffer.from(value, 'base64'));
    if (dropped > 0)
      return [
        warning(what, `${dropped} rows do not fit, and a new server pod would lack them`, fix),
      ];
    if (usedRatio < warningRatio) return [ok(what)];
    return [warning(what, `it is ${Math.floor(usedRatio * 100)} % full`, fix)];
  } catch (error) {
    return [warning(what, `not checked: ${messageOf(error)}`, 'let the server get that Secret')];
  }
}

/**
 * Returns the number of observations that the server in this pod holds, and a warning for each
 * quota that they nearly fill. `checkRunningServer` reports a server that does not answer.
 */
export async function checkObservedRows(
  { socketPath }: ServerConfig,
  cluster: string,
): Promise<{ rows: number; findings: Finding[] }> {
  const answer = await withRpcClient({ socketPath, peer: 'server' }, (client) =>
    client.call(meshService.CheckCluster, { cluster }),
  ).catch(() => undefined);
  if (answer === undefined) return { rows: 0, findings: [] };
  const { warning } = findingsAbout(`The mesh of cluster ${JSON.stringify(cluster)}`);
  const what = 'observed calls within their quota';
  const fix = `${shortenRetention}; see docs/mesh-tenants.md`;
  return {
    rows: answer.observed_rows,
    findings: answer.quota_warnings.map((detail) => warning(what, detail, fix)),
  };
}
