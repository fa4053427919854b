import type { Cell, Section, Sheet, Tone, Verdict } from '../sheet.ts';
import { nameOfEnd } from '../survey/calls.ts';
import type { SurveyedPod } from '../survey/pods.ts';
import type { Survey } from '../survey/survey.ts';
import {
  badge,
  bySeverity,
  count,
  identityLink,
  isProblem,
  lines,
  sentence,
  verdict,
  words,
} from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import { expiriesOf, horizonSection } from './expiries.ts';
import { ownScope, verdictOf } from './lists.ts';

interface Finding extends Verdict {
  readonly what: Cell;
  readonly pods?: number;
}

/** The start page. */
export function overview(survey: Survey, pageQuery: PageQuery): Sheet {
  const { pods, seesAll, gaps, sources } = survey;
  const lacking = [
    ...byWorkload(pods, ({ identityProblem }) => identityProblem),
    ...unservedOf(survey),
  ];
  const outside = byWorkload(pods, ({ inMesh, identityProblem }) =>
    identityProblem?.tone === 'bad' ? undefined : inMesh,
  );
  const expiries = expiriesOf(survey);
  const others = [...otherFindings(survey), ...orphansOf(survey)];
  const all = [...lacking, ...outside, ...expiries, ...others].sort(bySeverity);

  const tileOf = (
    label: string,
    found: readonly { tone: Tone; pods?: number }[],
    isKnown = true,
  ) => ({
    label,
    figure:
      found.length === 0 && !isKnown
        ? '–'
        : found.reduce((sum, one) => sum + (one.pods ?? 1), 0).toLocaleString('en'),
    tone: found.toSorted(bySeverity)[0]?.tone ?? (isKnown ? 'good' : 'quiet'),
  });
  const list = (title: string, found: readonly Finding[], empty: string, text = '') =>
    pageQuery.list(title, found, {
      empty,
      text,
      size: 8,
      columns: {
        What: ({ what }) => what,
        State: badge,
        Instances: (one) => String(one.pods ?? ''),
        Why: ({ reason }) => reason,
      },
    });
  const unregistered = pods.filter(
    ({ identityProblem }) => identityProblem?.tone === 'quiet',
  ).length;
  const aside =
    unregistered === 0
      ? ''
      : `Registration leaves out ${count(unregistered, 'pod')} on purpose; Workloads says why.`;
  const isWhole = gaps.length === 0;
  const hasMesh = sources.meshes.length > 0;
  const none = isWhole ? 'None.' : 'Unknown while a cluster cannot be read.';
  const sections: Section[] = [
    {
      ...list('Which workloads get no identity?', lacking, `${none} ${aside}`, aside),
      tile: tileOf('without identity', lacking, isWhole),
    },
    {
      ...list(
        'Which workloads should be in the mesh and are not?',
        outside,
        hasMesh ? none : 'This server runs no mesh.',
      ),
      tile: tileOf('missing from the mesh', outside, isWhole && hasMesh),
    },
    {
      ...pageQuery.list('What expires without being renewed?', expiries, {
        empty: 'Nothing.',
        size: 8,
        columns: {
          What: ({ what }) => what,
          Expires: ({ atMs }) => ({ atMs }),
          Why: ({ why }) => why,
        },
      }),
      tile: tileOf('not being renewed', expiries),
    },
    {
      ...list('What else is wrong?', others, 'Nothing.'),
      tile: tileOf(others.length === 1 ? 'other problem' : 'other problems', others),
    },
    ...(seesAll ? [horizonSection(survey)] : []),
  ];
  const headline = all[0]
    ? verdict(all[0].tone, `${count(all.length, 'thing needs', 'things need')} attention`)
    : isWhole
      ? verdict('good', 'Everything is well')
      : verdict('warn', 'Cannot tell whether all is well');
  return {
    title: 'Overview',
    verdict: { ...headline, reason: inventoryOf(survey) },
    sections,
    scope: ownScope(survey, 'Reports'),
    commands: ['sigil-agent status  # on a node: its time without the server'],
  };
}

function inventoryOf({ agents, identities, pods, seesAll, namespaces }: Survey): string {
  const noun = pods.some(({ meshPod }) => meshPod?.isExternal) ? 'workload' : 'pod';
  const admitted = agents.filter(({ isAdmitted }) => isAdmitted);
  return [
    seesAll
      ? `${admitted.filter(({ isReporting }) => isReporting).length} of ${count(admitted.length, 'agent')} reporting`
      : `You see ${count(namespaces.length, 'namespace')}`,
    count(identities.size, 'identity', 'identities'),
    ...(pods.length > 0
      ? [`${count(pods.filter(({ inMesh }) => inMesh?.tone === 'good').length, noun)} in the mesh`]
      : []),
  ].join(' · ');
}

/** Groups problems by workload, so that replicas with the same problem make one finding. */
function byWorkload(
  pods: readonly SurveyedPod[],
  assess: (pod: SurveyedPod) => Verdict | undefined,
): Finding[] {
  const found = new Map<string, Finding>();
  for (const pod of pods) {
    const assessed = assess(pod);
    if (assessed === undefined || !isProblem(assessed)) continue;
    const key = `${pod.workload.id} ${assessed.state}`;
    found.set(key, { ...assessed, what: pod.workload, pods: (found.get(key)?.pods ?? 0) + 1 });
  }
  return [...found.values()];
}

/**
 * Returns callers without an identity that only their agent knows of: plain processes, and pods in unregistered
 * clusters.
 */
function unservedOf({ agents, pods }: Survey): Finding[] {
  const known = new Set(
    pods
      .filter(({ identityProblem }) => identityProblem)
      .map(({ cluster, pod }) => `${cluster.name}/${pod.key}`),
  );
  return agents.flatMap(({ report, link, cluster }) =>
    (report?.unserved ?? [])
      .filter(({ pod }) => !known.has(`${cluster}/${pod}`))
      .map(({ pod, description, reason }) => ({
        ...verdict('bad', 'No identity', sentence(reason)),
        what: lines([pod || { code: description }, words('at agent ', link)]),
      })),
  );
}

/**
 * Returns manual entries that reach no agent, grouped by parent. Skips aliases, whose agents may not have attested
 * yet.
 */
function orphansOf({ identities, reach, sources }: Survey): Finding[] {
  const orphans = identities
    .values()
    .filter((entries) => entries.every((entry) => !entry.origin && reach(entry).size === 0))
    .flatMap((entries) => entries)
    .filter((entry) => !sources.entries.isAlias(entry) && entry.selectors[0]?.type !== 'spiffe_id');
  return [...Map.groupBy(orphans, ({ parentId }) => parentId)].map(([parent, entries]) => ({
    ...verdict('warn', 'Reaches no agent', `The parent ${parent} leads to no attested agent.`),
    what: lines(
      entries.map(({ spiffeId }) => identityLink(spiffeId)),
      3,
    ),
  }));
}

function otherFindings({
  agents,
  authorities,
  partners,
  resources,
  calls,
  pods,
  sources,
  seesAll,
}: Survey): Finding[] {
  const named = (word: string, things: readonly (Verdict & { link: Cell })[]) =>
    things.filter(isProblem).map((one) => ({ ...verdictOf(one), what: words(word, one.link) }));
  const failing = calls
    .filter(({ tone }) => tone === 'bad')
    .map((call) => ({
      ...call,
      link: { ...call.link, name: `${nameOfEnd(call.from)} → ${nameOfEnd(call.to)}` },
    }));
  // A namespace viewer may see that its agent has a problem, but not which Envoy is affected.
  const ownAgents = seesAll
    ? agents
    : [...new Set(pods.flatMap(({ agent }) => agent ?? []))].map((agent) => ({
        ...agent,
        reason: 'Ask those who operate Sigil.',
      }));
  return [
    ...(sources.contact.failure === undefined
      ? []
      : [
          {
            ...verdict(
              'bad',
              'Unreachable',
              'Agents are served from memory, but nothing can change. The server’s log has the cause.',
            ),
            what: 'The database',
          },
        ]),
    ...named('Agent ', ownAgents),
    ...named('', [...failing, ...resources, ...authorities]),
    ...named('Trust domain ', partners),
  ].sort(bySeverity);
}
