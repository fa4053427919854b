import { hideTokens } from '../hide-tokens.ts';
import type { Answer, Sheet, Viewer } from '../sheet.ts';
import { narrowSurvey, type Survey } from '../survey/survey.ts';
import { verdict } from '../wording.ts';
import { agent, agents, foundAgents } from './agents.ts';
import { Asked } from './asked.ts';
import { authorities, authority } from './authorities.ts';
import { foundIdentities, identities, identity } from './identities.ts';
import { historyList } from './lists.ts';
import { overview } from './overview.ts';
import { foundPartners, partner, partners } from './partners.ts';
import { foundResources, resource, resources } from './resources.ts';
import { call, namespace, traffic } from './traffic.ts';
import { foundWorkloads, workload, workloads } from './workloads.ts';

type Pages = Record<string, (survey: Survey, asked: Asked) => Sheet | undefined>;

const forAnyViewer: Pages = {
  '': overview,
  traffic,
  namespace,
  call,
  workloads,
  workload,
  identities,
  identity,
  history,
  search,
};
const forViewersOfAll: Pages = {
  ...forAnyViewer,
  agents,
  agent,
  resources,
  resource,
  authorities,
  authority,
  partners,
  partner,
};

/** The `Answer` for a page, as JSON. All that the console learns passes here. */
export function answerJson(whole: Survey, viewer: Viewer, path: string, query: string): string {
  const survey = narrowSurvey(whole, viewer);
  const [pages, name] = [viewer.sees_all ? forViewersOfAll : forAnyViewer, path.slice(1)];
  const asked = new Asked(query);
  const sheet = Object.hasOwn(pages, name)
    ? (pages[name]?.(survey, asked) ?? gone(survey, asked))
    : undefined;
  const answer: Answer = {
    trustDomain: survey.sources.trustDomain,
    atMs: survey.nowMs,
    gaps: survey.gaps,
    sheet,
  };
  return hideTokens(JSON.stringify(answer));
}

function history(survey: Survey, asked: Asked): Sheet {
  return {
    title: 'History',
    search: 'What changed, or who changed it',
    sections: [historyList(asked, survey, () => true)],
  };
}

function search(survey: Survey, asked: Asked): Sheet {
  const sections = [foundWorkloads, foundIdentities, foundAgents, foundResources, foundPartners]
    .map((find) => find(survey, asked))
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

/** The history of a thing outlives it. */
function gone(survey: Survey, asked: Asked): Sheet | undefined {
  const section = historyList(
    asked,
    survey,
    ({ about, source }) => about.id === asked.id || source === asked.id,
  );
  return (
    section.table && {
      title: asked.id,
      verdict: verdict('quiet', 'It no longer exists'),
      sections: [section],
    }
  );
}
