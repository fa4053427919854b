import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { activateAtMs, prepareAtMs } from '../../ca/schedule.ts';
import type { Cell, Link, Step, Verdict } from '../sheet.ts';
import type { SurveyedAgent } from '../survey/agents.ts';
import type { Survey } from '../survey/survey.ts';
import { count, identityLink, lines, sentence, shell, span, verdict } from '../wording.ts';

interface Holder {
  readonly link: Link;
  readonly what: Cell;
}

interface Rotation {
  readonly verdict: Verdict;
  /** The index of the step that comes next. */
  readonly step: number;
  readonly question: string;
  readonly awaited: readonly Holder[];
  /** The command for the next step; absent while that step would break a workload. */
  readonly command?: string | undefined;
}

/** Returns this server's stage in the rotation of its X.509 CA. An agent without a report counts as not ready. */
export function rotationOf(survey: Survey): Rotation {
  const { failure } = survey.sources.ca;
  const found = phaseOf(survey);
  return failure === undefined
    ? found
    : { ...found, verdict: verdict('bad', 'The rotation fails', sentence(messageOf(failure))) };
}

export function stepsOf({ step }: Rotation): Step[] {
  return Object.entries({
    Prepare: 'The new root enters the bundle.',
    Activate: 'It starts to sign.',
    Replace: 'X509-SVIDs of the old root are renewed.',
    Remove: 'The old root leaves the bundle.',
  }).map(([name, text], at) => ({
    name,
    text,
    place: at < step ? 'done' : at === step ? 'now' : 'later',
  }));
}

/** Returns the agents that use, or may use, X509-SVIDs signed by an authority, for workloads or for themselves. */
export function usersOf({ agents }: Survey, authorityId: string): Holder[] {
  return holders(agents, ({ signers, own_signers: own }) => {
    const signer = signers.find((one) => one.authority_id === authorityId);
    if (signer !== undefined)
      return lines([
        `${count(signer.svids, 'X509-SVID')} in use${signer.svids > signer.spiffe_ids.length ? ', such as' : ''}`,
        ...signer.spiffe_ids.map(identityLink),
      ]);
    if (own.length === 0) return 'Unknown: it does not say who signed its own X509-SVID.';
    return own.includes(authorityId) ? 'Its own X509-SVID' : undefined;
  });
}

function phaseOf(survey: Survey): Rotation {
  const { agents, authorities, nowMs } = survey;
  const {
    x509: { current, next },
    hasUpstream,
  } = survey.sources.ca;
  const roots = authorities.filter(({ type }) => type === 'X.509 root');
  const local = (verb: string, id: string) =>
    shell`sigil-server localauthority x509 ${verb} -authorityID ${id}`;
  const question = 'Who still holds the old root?';
  if (current === undefined)
    return { verdict: verdict('bad', 'No CA signs'), step: 0, question, awaited: [] };

  if (next?.status === 'prepared') {
    const needed = hasUpstream ? roots.map(({ link }) => link.id) : [next.authorityId];
    const awaited = holders(agents, (report) =>
      needed.every((id) => report.roots.includes(id))
        ? findBehind(report)
        : 'Its bundle lacks the new root.',
    );
    const state =
      awaited.length === 0
        ? 'Every agent has the new root'
        : `The new root has yet to reach ${count(awaited.length, 'agent')}`;
    const reason = `It takes over by itself in ${span(activateAtMs(current) - nowMs)}. Federated trust domains need one refresh of the bundle, which cannot be seen from here.`;
    return {
      verdict: verdict(awaited.length === 0 ? 'good' : 'warn', state, reason),
      step: 1,
      question: 'Who lacks the new root?',
      awaited,
      command: awaited.length === 0 ? local('activate', next.authorityId) : undefined,
    };
  }

  const old =
    (hasUpstream ? roots.find(({ isTainted }) => isTainted) : undefined) ??
    authorities.find(({ link }) => link.id === next?.authorityId);
  if (old !== undefined) {
    const { id } = old.link;
    const users = usersOf(survey, id);
    const awaited = users.length > 0 ? users : holders(agents, (report) => report.envoy_faults[0]);
    const taint = old.isTainted || hasUpstream ? undefined : local('taint', id);
    const revoke = hasUpstream
      ? shell`sigil-server upstreamauthority revoke -subjectKeyID ${id}`
      : local('revoke', id);
    if (awaited.length > 0) {
      const reason = old.isTainted
        ? 'Do not revoke it yet: they or their workloads would be refused.'
        : 'The new CA signs. X509-SVIDs move to it as they are renewed; nothing needs doing.';
      return {
        verdict: verdict(
          old.isTainted ? 'warn' : 'good',
          `${count(awaited.length, 'agent')} may still depend on the old CA`,
          reason,
        ),
        step: 2,
        question,
        awaited,
        command: taint,
      };
    }
    const reason = old.isTainted
      ? 'You may revoke it. X509-SVIDs minted by hand, and nested servers, cannot be seen from here.'
      : 'It goes by itself after it has expired.';
    return {
      verdict: verdict('good', 'No agent serves an X509-SVID of the old CA', reason),
      step: 3,
      question,
      awaited,
      command: old.isTainted ? revoke : taint,
    };
  }

  const trustsRemoved = (report: Report | undefined) =>
    report?.roots.some((id) => !roots.some(({ link }) => link.id === id)) === true;
  const awaited = holders(agents, (report) =>
    trustsRemoved(report) ? 'It still trusts a root that has left the bundle.' : findBehind(report),
  );
  const stale = agents.filter(
    ({ isAdmitted, isReporting, report }) => isAdmitted && isReporting && trustsRemoved(report),
  );
  const reason = `The next one starts by itself in ${span(prepareAtMs(current) - nowMs)}.`;
  return {
    verdict:
      stale.length === 0
        ? verdict('good', 'No rotation is under way', reason)
        : verdict(
            'warn',
            `A removed root has yet to leave ${count(stale.length, 'agent')}`,
            'Workloads there still accept what it signed.',
          ),
    step: stale.length === 0 ? 0 : 3,
    question,
    awaited,
    command: stale.length === 0 ? 'sigil-server localauthority x509 prepare' : undefined,
  };
}

type Report = NonNullable<SurveyedAgent['report']>;

function holders(
  agents: readonly SurveyedAgent[],
  find: (report: Report) => Cell | undefined,
): Holder[] {
  return agents
    .filter(({ isAdmitted }) => isAdmitted)
    .flatMap(({ link, report, isReporting }) => {
      const what =
        isReporting && report ? find(report) : 'Unknown: it does not report to this server.';
      return what === undefined ? [] : { link, what };
    });
}

function findBehind({ envoys_behind: behind }: Report): Cell | undefined {
  return behind.length === 0
    ? undefined
    : lines(behind.map((name) => `Envoy ${name} has not acknowledged the bundle.`));
}
