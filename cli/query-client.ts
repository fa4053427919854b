// Makes the calls of the reading commands by MeshQuery objects, for a user who may not exec in the server's pod.
import { gunzipSync } from 'node:zlib';
import type { RpcClient } from '../common/cli/rpc-client.ts';
import type { Clock } from '../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../common/errors/spiffe-error.ts';
import type { KubeObject } from '../common/kube/kube-object.ts';
import type { UserCluster } from '../common/kube/user-cluster.ts';
import { parseJsonAs } from '../common/text/json-as.ts';
import { policyApiVersion } from '../mesh/policy/resource.ts';
import {
  queriesPath,
  queryNames,
  queryResource,
  querySpecSchema,
  queryStatusSchema,
  type QuerySpec,
} from '../mesh/query/mesh-query.ts';

type Cluster = Pick<UserCluster, 'find' | 'create'>;

/** The fields of the requests that a query can stand for. */
interface Request {
  readonly namespace?: string;
  readonly from?: string;
  readonly to?: string;
  readonly window_ms?: number;
  readonly policies?: readonly string[];
}

/** `refusal` names the right to exec. It is thrown for each call that a query cannot make. */
export function queryClient(cluster: Cluster, clock: Clock, refusal: Error): RpcClient {
  const call: RpcClient['call'] = async ({ path, response }, given) => {
    const request = given as Request;
    const method = querySpecSchema.shape.method.safeParse(path.split('/').at(-1)).data;
    const [namespace, other] = namespacesOf(request);
    if (method === undefined || !namespace || !(await hasQueries(cluster))) throw refusal;
    const fields = {
      ...request,
      method,
      windowMs: request.window_ms,
      policies: request.policies?.join('\n'),
    };
    const spec = parseJsonAs(querySpecSchema, JSON.stringify(fields), 'the query');
    const answer = await ask(cluster, clock, namespace, spec).catch((error: unknown) => {
      if (!other || !hasCode(error, 'PERMISSION_DENIED')) throw error;
      return ask(cluster, clock, other, spec);
    });
    return response.decode(gunzipSync(Buffer.from(answer, 'base64')));
  };
  return {
    call,
    async *stream(method, request) {
      yield await call(method, request);
    },
  };
}

/** Returns where to ask. For a call, the called namespace comes first, because its answer says more. */
function namespacesOf({
  namespace = '',
  from,
  to,
  policies: [policy = '{}'] = [],
}: Request): (string | undefined)[] {
  if (to !== undefined) return [...new Set([to, from].map((key) => key?.split('/')[0]))];
  return [(JSON.parse(policy) as Partial<KubeObject>).metadata?.namespace ?? namespace];
}

/** Every user may read the discovery. A refused query would not tell a missing right from a chart before 0.5. */
async function hasQueries(cluster: Cluster): Promise<boolean> {
  const group = await cluster.find(`/apis/${policyApiVersion}`, 'read the API discovery', '');
  const { resources = [] } = (group ?? {}) as { resources?: { kind: string }[] };
  return resources.some(({ kind }) => kind === 'MeshQuery');
}

async function ask(
  cluster: Cluster,
  clock: Clock,
  namespace: string,
  spec: QuerySpec,
): Promise<string> {
  const path = queriesPath(namespace);
  const endMs = clock.monotonic() + timeoutMs;
  let own: KubeObject['metadata'] | undefined;
  while (clock.monotonic() < endMs) {
    for (const name of queryNames) {
      const query = { apiVersion: policyApiVersion, kind: 'MeshQuery', metadata: { name }, spec };
      own ??= (await cluster.create(path, query, `create ${queryResource}`, namespace))?.metadata;
    }
    await clock.sleep(own ? 200 : 2_000, new AbortController().signal);
    if (own === undefined) continue;
    const now = (await cluster.find(`${path}/${own.name}`, `get ${queryResource}`, namespace)) as
      KubeObject | undefined;
    if (now?.metadata.uid !== own.uid)
      throw new SpiffeError(
        'UNAVAILABLE',
        'the query was deleted before its answer was read; try again',
      );
    const { answer, error } = queryStatusSchema.parse(now.status ?? {});
    if (error !== undefined) throw new SpiffeError('FAILED_PRECONDITION', error);
    if (answer !== undefined) return answer;
  }
  throw new SpiffeError(
    'DEADLINE_EXCEEDED',
    `no answer within ${timeoutMs / 1000} s: the Sigil server is down, has mesh.queries switched off, or is busy with other queries of namespace ${namespace}`,
  );
}

const timeoutMs = 30_000;
