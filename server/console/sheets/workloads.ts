import { plainAccessNow } from '../../mesh/report/pod-messages.ts';
import { explainPod } from '../../registrar/report/explain-pod.ts';
import type { Section, Sheet } from '../sheet.ts';
import { toneOfReason, type Survey } from '../survey/survey.ts';
import { badge, identityLink, lines, link, sentence, shell } from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import { callList, historyList, sourceCell, workloadList } from './lists.ts';

export function workloads(survey: Survey, pageQuery: PageQuery): Sheet {
  return {
    title: 'Workloads',
    search: 'Workload, pod, node, SPIFFE ID or state',
    sections: [foundWorkloads(survey, pageQuery)],
    commands: survey.sources.meshes.map(
      ({ name }) => shell`sigil-server mesh status -cluster ${name}`,
    ),
  };
}

export function foundWorkloads({ pods }: Survey, pageQuery: PageQuery): Section {
  const found = pageQuery.search(
    pods,
    ({ workload: { name }, pod, ids, verdict }) =>
      `${name} ${pod.key} ${pod.node} ${ids.join(' ')} ${verdict.state}`,
  );
  return workloadList(
    pageQuery,
    'Workloads',
    found,
    'This server knows no pods. Workloads outside Kubernetes appear under Identities.',
  );
}

export function workload(survey: Survey, pageQuery: PageQuery): Sheet | undefined {
  const pods = survey.pods.filter((pod) => pod.workload.id === pageQuery.id);
  const [worst] = pods;
  if (worst === undefined) return undefined;
  const { cluster, pod, meshPod } = worst;
  const mesh = survey.sources.meshes.find(({ name }) => name === cluster.name);
  const ids = new Set(pods.flatMap((one) => one.ids));
  const calls = survey.calls.filter(({ from, to }) =>
    [from, to].some((end) => typeof end !== 'string' && end.id === pageQuery.id),
  );
  const account = `${cluster.name}/ServiceAccount/${pod.account}`;
  // Hide resources that do not select the pod: they may concern other namespaces. Index 0 is the service account.
  const reasons = explainPod(cluster.registrarState, pod).filter(
    ({ source }, at) => survey.seesAll || at === 0 || worst.sources.includes(source),
  );
  return {
    title: worst.workload.name,
    kind: 'workload',
    verdict: worst.verdict,
    facts: [
      ['Kind', pageQuery.id.split('/').at(-2) ?? ''],
      ['Namespace', link('namespace', worst.namespace, pod.namespace)],
      ['Registered as', lines([...ids].map(identityLink))],
      ['Accepts plaintext on', mesh && meshPod ? plainAccessNow(mesh, meshPod) || 'no port' : ''],
      [
        'Labels',
        lines(
          Object.entries(pod.metadata.labels ?? {}).map(([key, value]) => ({
            code: `${key}=${value}`,
          })),
        ),
      ],
    ],
    sections: [
      pageQuery.list('What gives it an identity?', reasons, {
        columns: {
          Source: ({ source, isOtherClass }) =>
            isOtherClass ? source : sourceCell(`${cluster.name}/${source}`),
          Result: ({ reason }) => ({ tone: toneOfReason(reason), state: reason }),
          Detail: ({ reason, message }) =>
            reason === 'Registered' ? identityLink(message) : sentence(message),
        },
      }),
      pageQuery.list('Pods', pods, {
        columns: {
          Pod: (one) => one.pod.metadata.name,
          State: (one) => badge(one.verdict),
          Agent: (one) => one.agent?.link ?? 'none',
          Created: (one) => (one.meshPod ? { atMs: one.meshPod.createdMs } : ''),
          Why: ({ verdict: { reason } }) => (reason === worst.verdict.reason ? '' : reason),
        },
      }),
      callList(pageQuery, 'Calls', calls),
      historyList(
        pageQuery,
        survey,
        ({ about, source }) => ids.has(about.id) || source === account,
      ),
    ],
    commands: [
      shell`sigil-server entry explain -cluster ${cluster.name} -pod ${pod.key}`,
      shell`sigil-agent explain -pod ${pod.key}  # on node ${pod.node}`,
    ],
  };
}
