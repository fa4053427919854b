import type { MeshView } from '../../mesh/mesh-view.ts';
import type { Policy } from '../../mesh/policy/resolve-policy.ts';
import { statusIn, type PolicyStatus } from '../../mesh/policy-report/policy-status.ts';
import { flowText } from '../../mesh/policy-report/policy-text.ts';
import type { Steps } from '../../mesh/report/steps.ts';
import type { Cell, Sheet, Verdict } from '../sheet.ts';
import { assessEnforce } from '../survey/enforce.ts';
import type { Survey } from '../survey/survey.ts';
import { badge, identityLink, lines, sentence, shell, verdict } from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import { callList } from './lists.ts';

export function* policies(survey: Survey, pageQuery: PageQuery): Steps<Sheet> {
  const namespaces = pageQuery
    .search(survey.namespaces, ({ link }) => link.id)
    .flatMap(({ cluster: { mesh }, name, mode, link }) =>
      mesh === undefined || (mode === undefined && mesh.policies.of(name).length === 0)
        ? []
        : { mesh, name, link, answer: verdict('quiet', '') },
    );
  for (const row of pageQuery.pageOf(enforceTitle, namespaces, enforceRows).shown)
    row.answer = yield* assessEnforce(row.mesh, row.name, survey.nowMs);
  const all = namespaces.flatMap(({ mesh, name, link }) =>
    mesh.policies.of(name).map((policy) => ({
      link,
      policy,
      rules: () => rulesOf(mesh, name, policy),
      status: once(() => statusIn(mesh, name, policy)),
    })),
  );
  const shown = new Set(namespaces.map(({ link }) => link.id));
  const denied = survey.calls.filter(
    ({ newest, policyOutcome, namespaces: [, called = ''] }) =>
      shown.has(called) &&
      (policyOutcome === 'would_deny' ||
        (newest.outcome === 'denied' && policyOutcome === 'denied')),
  );
  return {
    title: 'Policies',
    search: 'Namespace',
    sections: [
      pageQuery.list(enforceTitle, namespaces, {
        empty: 'No namespace with pods has the label sigil/mesh.',
        size: enforceRows,
        columns: {
          Namespace: ({ link }) => link,
          Answer: ({ answer }) => badge(answer),
          Why: ({ answer }) => answer.reason,
        },
      }),
      pageQuery.list('Which policies are there?', all, {
        empty: 'No namespace with pods has a MeshPolicy. See docs/mesh-policy.md.',
        columns: {
          Namespace: ({ link }) => link,
          Policy: ({ policy }) =>
            policy.isClusterWide ? lines([policy.name, 'ClusterMeshPolicy']) : policy.name,
          State: ({ status }) => badge(stateOf(status())),
          Workloads: ({ status }) => lines(status().workloads),
          Allows: ({ rules }) => rules(),
          Warnings: ({ policy, status }) =>
            lines(
              [...policy.errors, ...findMissingProof(status()), ...status().warnings].map(sentence),
            ),
        },
      }),
      pageQuery.list('Which identities are blocked?', survey.blocks, {
        columns: {
          'SPIFFE ID': ({ spiffeId }) => identityLink(spiffeId),
          Since: ({ createdAtMs: atMs }) => ({ atMs }),
          'Last X509-SVID expires': ({ x509ExpiryMs: atMs }) => (atMs === 0 ? 'Unknown' : { atMs }),
        },
      }),
      callList(pageQuery, 'Calls that are or would be denied', denied),
    ],
    commands: namespaces
      .slice(0, 1)
      .map(
        ({ mesh, name }) =>
          shell`sigil-server mesh policy suggest -cluster ${mesh.name} -namespace ${name}`,
      ),
  };
}

/** Shows the rules as they were written. */
function rulesOf(mesh: MeshView, namespace: string, { name, isClusterWide }: Policy): Cell {
  const rules: unknown = mesh.policies.findObject(isClusterWide ? '' : namespace, name)?.spec?.[
    'rules'
  ];
  if (!Array.isArray(rules) || rules.length === 0) return 'Nobody';
  const shortened = (text: string) => (text.length > 1_000 ? `${text.slice(0, 1_000)}…` : text);
  return lines(
    rules.map((rule) => ({ code: shortened(flowText(rule)) })),
    16,
  );
}

function stateOf({ conditions: [enforced, valid] }: PolicyStatus): Verdict {
  if (valid.status === 'False') return verdict('bad', 'Invalid');
  if (enforced.status === 'True') return verdict('good', 'Enforced');
  if (enforced.reason === 'Audit') return verdict('quiet', 'Audit');
  if (enforced.reason === 'NoPods') return verdict('quiet', 'Selects no pod');
  return verdict('warn', 'Not enforced on every pod');
}

/** The warnings already name the pods that cannot enforce policies at all. */
function findMissingProof({ conditions: [{ reason, message }] }: PolicyStatus): string[] {
  return ['Enforced', 'Audit', 'NoPods', 'NotEnforced'].includes(reason) ? [] : [message];
}

/** Memoizes `compute`, so that only the rows of the requested page are computed. */
function once<T>(compute: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= compute());
}

const enforceTitle = 'May I enforce?';
const enforceRows = 10;
