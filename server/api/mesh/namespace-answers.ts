/**
 * Answers a MeshQuery. Kubernetes has authorized its sender for the object's namespace only, so no field of the query chooses a
 * namespace, and the answer says nothing of another one beyond the observed calls between the two.
 */
import { runInNewContext } from 'node:vm';
import { hasCode, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import type { QuerySpec } from '../../../mesh/query/mesh-query.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import { blocksAround, blockText } from '../../mesh/policy/blocks.ts';
import { checkDrafts } from '../../mesh/policy/check-drafts.ts';
import { enforcementReport } from '../../mesh/policy/enforcement-report.ts';
import { podMessages } from '../../mesh/report/pod-messages.ts';
import { checkNamespaceExists, chooseMesh } from './choose-mesh.ts';
import { explain, listConnections } from './operator-methods.ts';
import { check, parseDraft, suggest } from './policy-methods.ts';

/** Returns the encoded response of the query's method. Throws PERMISSION_DENIED for a question about another namespace. */
export async function answerNamespace(
  mesh: MeshView,
  namespace: string,
  spec: QuerySpec,
  signal: AbortSignal,
): Promise<Uint8Array> {
  checkNamespaceExists(await chooseMesh([mesh], spec.cluster), namespace);
  const { method, windowMs } = spec;
  switch (method) {
    case 'ListPods':
      return meshService[method].response
        .encode({
          pods: await podMessages(mesh, namespace),
          blocked_ids: blocksAround(mesh, namespace),
        })
        .finish();
    case 'ListConnections': {
      const connections = forNamespace(listConnections(mesh, namespace, spec.workloads), namespace);
      return meshService[method].response.encode({ connections }).finish();
    }
    case 'ExplainCall':
      return meshService[method].response.encode(explainFor(mesh, namespace, spec)).finish();
    case 'SuggestPolicies':
      return meshService[method].response
        .encode(await suggest(mesh, windowMs, { namespace, keepsPublishedPorts: false, signal }))
        .finish();
    case 'CheckPolicies':
      return meshService[method].response.encode(await checkFor(mesh, namespace, spec)).finish();
    case 'GetPolicyStatus':
      return meshService[method].response.encode(await statusFor(mesh, namespace)).finish();
  }
}

/** Keeps the calls to and from the namespace, without the names and rules of other namespaces' policies. */
function forNamespace(connections: ReturnType<typeof listConnections>, namespace: string) {
  return connections.flatMap((one) => {
    if (isIn(one.to.name, namespace)) return one;
    const isBlock = [one.from, one.to].some(
      (end) => one.policy?.message === blockText(end.spiffe_id),
    );
    const policy = isBlock
      ? one.policy
      : one.policy && {
          ...one.policy,
          message: "the called namespace's team can see why",
        };
    return isIn(one.from.name, namespace) ? { ...one, policy } : [];
  });
}

function explainFor(mesh: MeshView, namespace: string, { from, to }: QuerySpec) {
  const [isFromOwn, isToOwn] = [isIn(from, namespace), isIn(to, namespace)];
  if (isFromOwn && isToOwn) return explain(mesh, from, to);
  // The same refusal whether or not the other end exists.
  const refusal = new SpiffeError(
    'PERMISSION_DENIED',
    `with the rights of namespace ${namespace}, one end must be in it, and a call between the running pods of ${from} and ${to} must have been observed; see "sigil connections"`,
  );
  if (!isFromOwn && !isToOwn) throw refusal;
  let answer;
  try {
    answer = explain(mesh, from, to);
  } catch (error) {
    throw hasCode(error, 'NOT_FOUND', 'INVALID_ARGUMENT') ? refusal : error;
  }
  const seen = forNamespace(answer.seen, namespace).filter(
    (one) => one.from.name !== '' && one.to.name !== '',
  );
  if (seen.length === 0) throw refusal;
  if (isToOwn) return { verdicts: answer.verdicts, seen };
  // The routes would list the other namespace's Services, pods and ports.
  const newest = new Map(seen.toReversed().map(({ port, outcome }) => [port, outcome]));
  const message = 'this was observed last; a prediction needs rights in the called namespace';
  return {
    verdicts: [...newest].map(([port, outcome]) => ({
      via: `port ${port} of ${to}`,
      outcome,
      message,
    })),
    seen,
  };
}

async function checkFor(mesh: MeshView, namespace: string, { policies, windowMs }: QuerySpec) {
  const drafts = policies.split('\n').map((json, index) => parseDraft(json, index, namespace));
  const other = drafts.find((draft) => draft.namespace !== namespace);
  if (other !== undefined)
    throw new SpiffeError(
      'PERMISSION_DENIED',
      other.namespace === ''
        ? `the check of ClusterMeshPolicy ${other.name} needs the right to get and create pods/exec in Sigil's namespace`
        : `policy ${other.name} is for namespace ${other.namespace}; with the rights of a namespace, check one at a time`,
    );
  // One such caller can stand for every account of the cluster.
  const callers = drafts.flatMap(({ rules }) => rules.flatMap(({ from }) => from));
  const wide = callers.filter(
    (one) =>
      one.serviceAccount === undefined && (one.namespace ?? one.namespaceSelector) !== undefined,
  );
  if (drafts.length > maxDrafts || wide.length > maxWideCallers)
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      `a query takes at most ${maxDrafts} policies, with ${maxWideCallers} callers that are whole namespaces; check fewer at a time`,
    );
  const answer = await check(mesh, windowMs, drafts, checkInTime);
  const namesOthers = callers.some(
    (one) => (one.namespaceSelector ?? one.spiffeID ?? one.namespace ?? namespace) !== namespace,
  );
  return namesOthers
    ? { ...answer, warnings: withoutOtherAccounts(answer.warnings, namespace) }
    : answer;
}

/** The work grows with pods times calls times rules, and blocks the server. It only reads, so V8 can end it anywhere. */
const checkInTime: typeof checkDrafts = (...given) => {
  try {
    return runInNewContext(
      'run()',
      { run: () => checkDrafts(...given) },
      { timeout: maxCheckMs },
    ) as ReturnType<typeof checkDrafts>;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      `the check takes over ${maxCheckMs / 1000} s; check fewer policies at a time`,
    );
  }
};

async function statusFor(mesh: MeshView, namespace: string) {
  const { error, policies = [], ...rest } = await enforcementReport(mesh, namespace);
  if (error !== undefined) throw new SpiffeError('FAILED_PRECONDITION', error);
  // The user can read the status of the namespace's own policies, but not a ClusterMeshPolicy.
  const hidden = (lines: readonly string[]) =>
    lines.slice(0, 1).map(() => "an administrator can see the details in this policy's status");
  return {
    ...rest,
    policies: policies.map((one) =>
      one.namespace === namespace
        ? one
        : { ...one, errors: hidden(one.errors), warnings: hidden(one.warnings) },
    ),
  };
}

/** Otherwise a draft could test which accounts, namespaces and labels exist. */
function withoutOtherAccounts(warnings: readonly string[], namespace: string): string[] {
  const ofOwn = new RegExp(
    `^policy \\S+: service account ${namespace}/\\S+ has no registered identity and allows nobody$`,
  );
  return [
    ...warnings.filter(
      (line) =>
        !/has no registered identity|no rule lets other workloads/.test(line) || ofOwn.test(line),
    ),
    'with the rights of one namespace, neither the callers of others nor closed ports were checked for mistakes',
  ];
}

function isIn(key: string, namespace: string): boolean {
  return key.startsWith(`${namespace}/`);
}

const maxDrafts = 1_000;
const maxWideCallers = 256;
const maxCheckMs = 2_000;
