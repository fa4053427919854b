// Builds the content of each console page from a survey, without I/O. Every page goes through `answerJson`, which
// restricts the survey to what the viewer may see and hides join tokens.
import { runReport } from '../../mesh/report/run-report.ts';
import type { Steps } from '../../mesh/report/steps.ts';
import { hideTokens } from '../hide-tokens.ts';
import { pageNames, pathOf, type PageName } from '../pages.ts';
import type { Answer, Link, Sheet, Viewer } from '../sheet.ts';
import { narrowSurvey, type Survey } from '../survey/survey.ts';
import { verdict } from '../wording.ts';
import { agent, agents, foundAgents } from './agents.ts';
import { PageQuery } from './page-query.ts';
import { authorities, authority } from './authorities.ts';
import { withCommands } from './commands.ts';
import { foundIdentities, identities, identity } from './identities.ts';
import { historyList } from './lists.ts';
import { overview } from './overview.ts';
import { foundFederatedDomains, partner, partners } from './partners.ts';
import { policies } from './policies.ts';
import { foundResources, resource, resources } from './resources.ts';
import { call, namespace, traffic } from './traffic.ts';
import { foundWorkloads, workload, workloads } from './workloads.ts';

/** A page that may take long is computed in steps. */
type Page = (survey: Survey, pageQuery: PageQuery) => Sheet | undefined | Steps<Sheet | undefined>;
type Pages = Record<PageName, Page>;

const forAnyViewer = {
  overview,
  traffic,
  namespace,
  call,
  policies,
  workloads,
  workload,
  identities,
  identity,
  history,
  search,
};
const forFullViewers: Pages = {
  ...forAnyViewer,
  agents,
  agent,
  resources,
  resource,
  rotation: authorities,
  authority,
  partners,
  partner,
};

/** Returns the `Answer` for a page as JSON. Throws as `runReport` does. */
export function answerJson(
  whole: Survey,
  viewer: Viewer,
  path: string,
  query: string,
): Promise<string> {
  const name = pageNames.find((one) => pathOf(one) === path);
  const request = {
    method: `page ${name}`,
    namespace: viewer.sees_all ? '' : viewer.namespaces.slice(0, 8).join(),
    advice: 'search for less, or show fewer rows',
  };
  return runReport(whole.sources, request, answerSteps(whole, viewer, name, query));
}

function* answerSteps(
  whole: Survey,
  viewer: Viewer,
  name: PageName | undefined,
  query: string,
): Steps<string> {
  const survey = narrowSurvey(whole, viewer);
  const answer: Answer = {
    trustDomain: survey.sources.trustDomain,
    atMs: survey.nowMs,
    gaps: survey.gaps,
    sheet: name && (yield* findSheet(survey, name, query)),
  };
  return hideTokens(JSON.stringify(answer));
}

function* findSheet(survey: Survey, name: PageName, query: string): Steps<Sheet | undefined> {
  if (!survey.seesAll && !(name in forAnyViewer)) return undefined;
  const pageQuery = new PageQuery(query, linksOf(survey, name));
  const page = forFullViewers[name](survey, pageQuery);
  const sheet =
    (page && Symbol.iterator in page ? yield* page : page) ??
    deletedObjectSheet(survey, name, pageQuery);
  return sheet && withCommands(sheet, name, pageQuery, survey.sources.socketPath);
}

/** Returns the objects of a page's kind that can be looked up by name as well as by ID. */
function linksOf(survey: Survey, name: PageName): Link[] {
  if (name === 'workload') return survey.pods.map((pod) => pod.workload);
  return [...survey.namespaces, ...survey.agents, ...survey.resources, ...survey.authorities]
    .map(({ link }) => link)
    .filter(({ kind }) => kind === name);
}

function history(survey: Survey, pageQuery: PageQuery): Sheet {
  return {
    title: 'History',
    search: 'What changed, or who changed it',
    sections: [historyList(pageQuery, survey, () => true)],
    scope:
      'All servers of the database share this history. A change that is made while no server with a console runs is missing.',
  };
}

function search(survey: Survey, pageQuery: PageQuery): Sheet {
  const sections = [
    foundWorkloads,
    foundIdentities,
    foundAgents,
    foundResources,
    foundFederatedDomains,
  ]
    .map((find) => find(survey, pageQuery))
    .filter(({ table }) => table);
  return {
    title: 'Search',
    sections,
    ...(sections.length === 0 && {
      verdict: verdict(
        'quiet',
        'Nothing matches',
        'Try a part of a pod’s name, a node, a SPIFFE ID or a selector.',
      ),
    }),
  };
}

/** Returns a page with only the history of an object that no longer exists. */
function deletedObjectSheet(
  survey: Survey,
  name: PageName,
  pageQuery: PageQuery,
): Sheet | undefined {
  const section = historyList(pageQuery, survey, ({ about, source }) =>
    name === 'resource'
      ? source === pageQuery.id
      : about.kind === name && about.id === pageQuery.id,
  );
  return (
    section.table && {
      title: pageQuery.id,
      verdict: verdict(
        'quiet',
        name === 'resource' && survey.gaps.length > 0
          ? 'It cannot be seen now'
          : 'It no longer exists',
      ),
      sections: [section],
    }
  );
}
