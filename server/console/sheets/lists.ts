// Tables shared by several pages.
import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { Change } from '../ledger.ts';
import type { Cell, Link, Section, Verdict } from '../sheet.ts';
import type { Call } from '../survey/calls.ts';
import type { SurveyedPod } from '../survey/pods.ts';
import type { Survey } from '../survey/survey.ts';
import { badge, identityLink, isProblem, lines, link, span, verdict } from '../wording.ts';
import type { PageQuery } from './page-query.ts';

/** Copies only the status fields of an object; its other fields must not be sent to the console. */
export const verdictOf = ({ tone, state, reason }: Verdict) => verdict(tone, state, reason);

export function thingColumns(
  name: string,
): Record<string, (thing: Verdict & { readonly link: Link }) => Cell> {
  return { [name]: (thing) => thing.link, State: badge, Why: ({ reason }) => reason };
}

/** Lists workloads, each with the status of its worst pod, which the survey sorts first. */
export function workloadList(
  pageQuery: PageQuery,
  title: string,
  pods: readonly SurveyedPod[],
  empty = '',
): Section {
  const groups = [...Map.groupBy(pods, ({ workload }) => workload.id).values()] as [
    SurveyedPod,
    ...SurveyedPod[],
  ][];
  return pageQuery.list(title, groups, {
    empty,
    columns: {
      Workload: ([pod]) => pod.workload,
      State: ([pod]) => badge(pod.verdict),
      Instances: (group) => String(group.length),
      Identity: (group) =>
        lines([...new Set(group.flatMap(({ ids }) => ids))].map(identityLink), 3),
      Why: ([pod]) => (pod.verdict.tone === 'good' ? '' : pod.verdict.reason),
    },
  });
}

export function callList(
  pageQuery: PageQuery,
  title: string,
  calls: readonly Call[],
  empty = '',
): Section {
  const end = (name: Cell, id: string) => (id === '' ? name : lines([name, identityLink(id)]));
  return pageQuery.list(title, calls, {
    empty,
    columns: {
      Caller: ({ from, newest }) => end(from, newest.from.spiffe_id),
      Called: ({ to, newest }) => end(to, newest.to.spiffe_id),
      Port: ({ newest }) => String(newest.port),
      Security: badge,
      Connections: ({ count }) => count.toLocaleString('en'),
      Last: ({ atMs }) => ({ atMs }),
      Details: (call) => ({ ...call.link, name: isProblem(call) ? 'Why?' : 'Show' }),
    },
  });
}

export function identityList(
  pageQuery: PageQuery,
  title: string,
  survey: Survey,
  ids: readonly string[],
  empty = '',
): Section {
  const distinct = (id: string, textOf: (entry: RegistrationEntry) => string) => [
    ...new Set(survey.identities.get(id)?.map(textOf)),
  ];
  return pageQuery.list(title, ids.toSorted(), {
    empty,
    size: 50,
    columns: {
      'SPIFFE ID': identityLink,
      'Comes from': (id) => lines(distinct(id, sourceOf).map(sourceCell), 3),
      Entries: (id) => String(survey.identities.get(id)?.length ?? 0),
      Hint: (id) => lines(distinct(id, ({ hint }) => hint).filter(Boolean), 3),
    },
  });
}

export function historyList(
  pageQuery: PageQuery,
  survey: Survey,
  matches: (change: Change) => boolean,
): Section {
  const caveat = survey.sources.history.ledger.isShared
    ? ''
    : 'The database does not answer: the newest changes are not saved, and those of other servers are missing.';
  const changes = pageQuery.search(survey.changes.filter(matches), ({ about, what, who, source }) =>
    [about.id, what, who, source].join(' '),
  );
  return pageQuery.list('History', changes, {
    empty: caveat || 'No change is on record.',
    text: caveat,
    columns: {
      When: ({ atMs }) => ({ atMs }),
      Of: ({ about }) =>
        about.id === pageQuery.id
          ? ''
          : (survey.agents.find((one) => one.link.id === about.id)?.link ?? about),
      What: ({ what }) => what,
      By: ({ who, source }) =>
        who ?? (source === undefined ? 'automatic, or not recorded' : sourceCell(source)),
    },
  });
}

/** `CLUSTER/KIND/NAME`; empty for an entry made through the API. */
export const sourceOf = ({ origin }: RegistrationEntry) =>
  origin ? `${origin.owner}/${origin.source}` : '';

export function sourceCell(source: string): Cell {
  const name = source.slice(source.indexOf('/') + 1);
  return name.startsWith('Cluster')
    ? link('resource', source, name)
    : name.replace('/', ' ') || 'Command line or API';
}

/** Returns the scope note for data that is held only in this server's memory. */
export function ownScope({ nowMs, sources }: Survey, what: string): string {
  return `${what} are those that reached this server since its start, ${span(nowMs - sources.startedMs)} ago. Other servers have their own.`;
}
