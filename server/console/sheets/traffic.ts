import { explainWithPolicies } from '../../mesh/policy-report/explain-policies.ts';
import { accessOf, judgeConnection } from '../../mesh/policy-report/verdict.ts';
import { namespaceFindings } from '../../mesh/report/namespace-findings.ts';
import { groupSteps, mapSteps, type Steps } from '../../mesh/report/steps.ts';
import type { Section, Sheet } from '../sheet.ts';
import { nameOfEnd, type Call } from '../survey/calls.ts';
import type { Survey } from '../survey/survey.ts';
import {
  badge,
  count,
  identityLink,
  lines,
  link,
  sentence,
  shell,
  verdict,
  words,
} from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import { callList, verdictOf, workloadList } from './lists.ts';

export function* traffic(survey: Survey, pageQuery: PageQuery): Steps<Sheet> {
  const title = 'Traffic';
  if (survey.sources.meshes.length === 0)
    return {
      title,
      sections: [],
      verdict: verdict(
        'quiet',
        'This server runs no mesh',
        'Only members of a mesh report their connections. See docs/mesh.md for Kubernetes, and docs/mesh-workloads.md for your own Envoy.',
      ),
    };
  const calls = pageQuery.search(
    survey.calls,
    ({ link, state, from, to }) => `${link.id} ${state} ${nameOfEnd(from)} ${nameOfEnd(to)}`,
  );
  const namespaces = pageQuery.search(
    survey.namespaces.filter(({ mode }) => mode !== undefined),
    ({ link }) => link.id,
  );
  return {
    title,
    search: 'Namespace, workload, SPIFFE ID, or “plain”',
    sections: [
      yield* clusterMapOf(calls),
      pageQuery.list('May I switch to strict?', namespaces, {
        empty: 'No namespace with pods has the label sigil/mesh.',
        size: 10,
        columns: {
          Namespace: ({ link }) => link,
          Mode: ({ mode = '' }) => mode,
          Answer: badge,
          Why: ({ reason }) => reason,
        },
      }),
      callList(pageQuery, 'Calls', calls, noCalls),
    ],
    commands: survey.sources.meshes.map(
      ({ name }) => shell`sigil-server mesh connections -cluster ${name}`,
    ),
  };
}

export function* namespace(survey: Survey, pageQuery: PageQuery): Steps<Sheet | undefined> {
  const found = survey.namespaces.find(({ link }) => link.id === pageQuery.id);
  if (found === undefined) return undefined;
  const { name, cluster, mode, tone } = found;
  const calls = survey.calls.filter(({ namespaces }) => namespaces.includes(pageQuery.id));
  const code = shell`kubectl label namespace ${name} sigil/mesh=strict --overwrite\nkubectl -n ${name} rollout restart deployment,statefulset,daemonset`;
  return {
    title: found.link.name,
    kind: 'namespace',
    verdict: {
      ...verdictOf(found),
      ...(mode === 'permissive' && { state: `May I switch to strict? ${found.state}` }),
    },
    sections: [
      { title: 'To switch', ...(mode === 'permissive' && tone === 'good' && { code }) },
      mapOf(yield* pairsOf(calls)),
      callList(pageQuery, 'Calls', calls, noCalls),
      pageQuery.list(
        'What does the mesh label change?',
        cluster.mesh ? yield* namespaceFindings(cluster.mesh, name) : [],
        {
          columns: {
            Breaks: ({ breaks }) => badge(breakages[breaks]),
            Object: ({ subject }) => subject,
            Why: ({ message }) => sentence(message),
            Fix: ({ fix }) => sentence(fix),
          },
        },
      ),
      workloadList(pageQuery, 'Workloads', found.pods),
    ],
    commands: (cluster.mesh ? ['check', 'status', 'connections'] : []).map(
      (what) => shell`sigil-server mesh ${what} -cluster ${cluster.name} -namespace ${name}`,
    ),
  };
}

export function call(survey: Survey, pageQuery: PageQuery): Sheet | undefined {
  const found = survey.calls.find(({ link }) => link.id === pageQuery.id);
  const mesh = found?.cluster.mesh;
  if (found === undefined || mesh === undefined) return undefined;
  const { from, to, port, detail } = found.newest;
  const { pods, services } = mesh.objects;
  const podOf = (end: typeof from) =>
    pods.get(end.name) ?? pods.values().find(({ workload }) => workload === end.workload);
  const [caller, called] = [podOf(from), to.kind === 'service' ? services.get(to.name) : podOf(to)];
  const seesCalled =
    survey.seesAll || survey.namespaces.some(({ link }) => link.id === found.namespaces[1]);
  const policy = judgeConnection(mesh, found.newest);
  const shown = (id: string) => (id === '' ? 'showed no certificate' : identityLink(id));
  return {
    title: `${nameOfEnd(found.from)} → ${nameOfEnd(found.to)}`,
    kind: 'call',
    verdict: verdictOf(found),
    facts: [
      ['Caller', lines([found.from, shown(from.spiffe_id)])],
      ['Called', lines([found.to, shown(to.spiffe_id)])],
      ['Port', String(port)],
      ['Last seen', { atMs: found.atMs }],
      ['Envoy says', detail],
      ['Policy', seesCalled && policy ? sentence(policy.message) : ''],
    ],
    sections: [
      pageQuery.list(
        'What would a new call do?',
        seesCalled && caller && called
          ? explainWithPolicies(mesh, caller, called, accessOf(found.newest))
          : [],
        {
          empty: seesCalled
            ? 'Unknown: one end is not a running pod or a Service of this cluster.'
            : 'That depends on a namespace which you may not see.',
          columns: {
            Through: ({ via }) => via,
            Outcome: ({ outcome }) => badge(forecasts[outcome]),
            Why: ({ message, policies }) =>
              lines(
                [
                  message,
                  ...policies.map(
                    (one) => `policy: ${one.outcome.replace('_', ' ')}, ${one.message}`,
                  ),
                ].map(sentence),
              ),
          },
        },
      ),
    ],
    commands: [
      caller && called
        ? shell`sigil-server mesh explain -cluster ${mesh.name} -from ${caller.key} -to ${called.key}`
        : shell`sigil-server mesh connections -cluster ${mesh.name}`,
    ],
  };
}

/** Groups the workloads by namespace when there are too many pairs to draw. */
function* clusterMapOf(calls: readonly Call[]): Steps<Section> {
  const pairs = yield* pairsOf(calls);
  if (pairs.size <= maxArrows) return mapOf(pairs);
  const endOf = ({ cluster, namespaces, from, to }: Call, side: 0 | 1) => {
    const id = namespaces[side] ?? '';
    const name = id.slice(cluster.name.length + 1);
    return name === '' ? (side === 0 ? from : to) : link('namespace', id, cluster.prefix + name);
  };
  const arrows = yield* mapSteps(calls, (call) => {
    const { tone, state, isPast } = call;
    return { tone, state, isPast, from: endOf(call, 0), to: endOf(call, 1) };
  });
  const grouped = mapOf(yield* pairsOf(arrows));
  return {
    ...grouped,
    text: words('Grouped by namespace; open one to see its workloads. ', grouped.text ?? ''),
  };
}

type Arrow = Pick<Call, 'from' | 'to' | 'tone' | 'state' | 'isPast'>;

function pairsOf(calls: readonly Arrow[]) {
  return groupSteps(
    calls.filter(({ isPast }) => !isPast),
    ({ from, to }) => `${nameOfEnd(from)} ${nameOfEnd(to)}`,
  );
}

/** Draws one arrow per caller and callee pair, with the status of its worst call. */
function mapOf(pairs: ReadonlyMap<string, readonly Arrow[]>): Section {
  const title = 'Who talks to whom?';
  if (pairs.size === 0) return { title };
  return {
    title,
    text:
      pairs.size > maxArrows
        ? `${maxArrows} of ${count(pairs.size, 'pair')}, the worst first. The table has them all.`
        : '',
    map: [...pairs.values().take(maxArrows)]
      .flatMap((group) => group.slice(0, 1))
      .map(({ from, to, tone, state }) => ({ from, to, tone, state })),
  };
}

const maxArrows = 24;
const noCalls = 'No sidecar has reported a connection yet.';
const breakages = {
  permissive: verdict('bad', 'With either label'),
  strict: verdict('warn', 'With strict'),
  note: verdict('quiet', 'Nothing'),
};
const forecasts = {
  mtls: verdict('good', 'mTLS'),
  plain: verdict('warn', 'Plain'),
  refused: verdict('bad', 'Refused'),
  denied: verdict('bad', 'Denied'),
  reset: verdict('bad', 'Reset'),
};
