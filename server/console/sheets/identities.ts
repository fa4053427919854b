import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import { selectorText, type Selector } from '../../../common/spiffe/selector.ts';
import { hideTokens, hideVariable } from '../hide-tokens.ts';
import type { Cell, Section, Sheet } from '../sheet.ts';
import type { Survey } from '../survey/survey.ts';
import { count, identityLink, lines, link, shell, span, verdict, words } from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import {
  callList,
  historyList,
  identityList,
  sourceCell,
  sourceOf,
  thingColumns,
  workloadList,
} from './lists.ts';

export function identities(survey: Survey, pageQuery: PageQuery): Sheet {
  return {
    title: 'Identities',
    search: 'SPIFFE ID, selector, hint or entry ID',
    sections: [foundIdentities(survey, pageQuery)],
    commands: ['sigil-server entry show'],
  };
}

export function foundIdentities(survey: Survey, pageQuery: PageQuery): Section {
  const textOf = ({ id, hint, selectors }: RegistrationEntry) =>
    `${id} ${hint} ${selectors.map(shownSelector).join(' ')}`;
  const found = pageQuery.search(
    [...survey.identities.keys()],
    (id) => `${id} ${survey.identities.get(id)?.map(textOf).join(' ') ?? ''}`,
  );
  return identityList(pageQuery, 'Identities', survey, found, 'Nothing is registered yet.');
}

export function identity(survey: Survey, pageQuery: PageQuery): Sheet | undefined {
  const { id } = pageQuery;
  const entries = survey.identities.get(id) ?? [];
  const calls = survey.calls.filter(
    ({ newest: { from, to } }) => from.spiffe_id === id || to.spiffe_id === id,
  );
  const history = historyList(pageQuery, survey, ({ about }) => about.id === id);
  const block = survey.blocks.find(({ spiffeId }) => spiffeId === id);
  const hasTraces =
    survey.seesAll &&
    id !== '' &&
    (block !== undefined || calls.length > 0 || history.table !== undefined);
  if (entries.length === 0 && !hasTraces) return undefined;
  const reached = new Set([...new Set(entries.map(survey.reach))].flatMap((some) => [...some]));
  const agents = survey.agents.filter((one) => reached.has(one));
  const isStray = (entry: RegistrationEntry) =>
    entry.origin?.nodes === undefined && survey.reach(entry).size === 0;
  const assess = () => {
    if (block !== undefined)
      return verdict(
        'warn',
        'Blocked',
        'Sidecars refuse it, and the server signs nothing for it. “sigil unblock” lifts that.',
      );
    if (entries.length === 0)
      return verdict('quiet', 'Not registered', 'No entry has this SPIFFE ID now.');
    if (reached.size > 0)
      return verdict('good', 'Registered', `It reaches ${count(reached.size, 'agent')}.`);
    if (entries.every(({ origin }) => origin?.nodes?.length === 0))
      return verdict(
        'quiet',
        'Unused',
        'No pod of its service account is on a node, so no agent gets it.',
      );
    return verdict(
      'warn',
      'Reaches no agent',
      'Its parent is neither an attested agent nor an entry that leads to one.',
    );
  };
  const parentOf = ({ parentId, origin }: RegistrationEntry): Cell => {
    if (origin?.nodes !== undefined) return 'the nodes of its pods';
    const parent = hideTokens(parentId);
    return (
      survey.agents.find((one) => one.link.id === parent)?.link ??
      (survey.identities.has(parent) ? identityLink(parent) : { code: parent })
    );
  };
  return {
    title: id,
    kind: 'identity',
    verdict: assess(),
    sections: [
      pageQuery.list('Who can obtain it?', entries, {
        text: 'Whoever has all the selectors of one entry, below its parent.',
        columns: {
          Selectors: ({ selectors }) =>
            lines(
              selectors.map((one) => ({ code: shownSelector(one) })),
              32,
            ),
          Parent: (entry) =>
            isStray(entry)
              ? lines([parentOf(entry), { tone: 'warn', state: 'Leads to no agent' }])
              : parentOf(entry),
          Entry: (entry) => lines([sourceCell(sourceOf(entry)), { code: entry.id }]),
          Settings: settingsOf,
          Created: ({ createdAtMs: atMs }) => ({ atMs }),
        },
      }),
      workloadList(
        pageQuery,
        'Workloads',
        survey.pods.filter(({ ids }) => ids.includes(id)),
      ),
      pageQuery.list('Agents that get it', agents, { columns: thingColumns('Agent') }),
      callList(pageQuery, 'Calls', calls),
      history,
    ],
    commands: (entries.length > 0 ? ['show', 'explain'] : []).map(
      (verb) => shell`sigil-server entry ${verb} -spiffeID ${id}`,
    ),
  };
}

function settingsOf(entry: RegistrationEntry): Cell {
  const settings: (Cell | false)[] = [
    entry.admin && { tone: 'warn', state: 'Administrator' },
    entry.downstream && { tone: 'warn', state: 'May become a CA' },
    entry.expiresAtMs > 0 && words('Expires ', { atMs: entry.expiresAtMs }),
    entry.x509SvidTtlSeconds > 0 && `X509-SVIDs last ${span(entry.x509SvidTtlSeconds * 1000)}`,
    entry.hint !== '' && `Hint: ${entry.hint}`,
    ...entry.federatesWith.map((name) => words('Trusts ', link('partner', name))),
    ...entry.dnsNames.map((name) => `DNS: ${name}`),
  ];
  return lines(
    settings.filter((one) => one !== false),
    16,
  );
}

const shownSelector = (selector: Selector) => hideVariable(selectorText(selector));
