import { hideTokens } from '../hide-tokens.ts';
import type { Section, Sheet } from '../sheet.ts';
import type { Survey } from '../survey/survey.ts';
import { lines, shell } from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import { historyList, identityList, thingColumns, verdictOf } from './lists.ts';

export function partners(survey: Survey, pageQuery: PageQuery): Sheet {
  return {
    title: 'Federation',
    search: 'Trust domain or state',
    sections: [foundFederatedDomains(survey, pageQuery)],
    commands: ['sigil-server federation list', 'sigil-server bundle list'],
  };
}

export function foundFederatedDomains(survey: Survey, pageQuery: PageQuery): Section {
  return pageQuery.list(
    'Federated trust domains',
    pageQuery.search(survey.partners, ({ name, state }) => `${name} ${state}`),
    {
      empty: 'This trust domain federates with no other.',
      columns: {
        ...thingColumns('Trust domain'),
        'Last root ends': ({ expiresAtMs: atMs }) => (atMs > 0 ? { atMs } : ''),
      },
    },
  );
}

export function partner(survey: Survey, pageQuery: PageQuery): Sheet | undefined {
  const found = survey.partners.find(({ name }) => name === pageQuery.id);
  if (found === undefined) return undefined;
  const { name, relationship, endpoint, roots } = found;
  const trusting = new Set(
    [...survey.sources.entries.federatingWith(name)].map(({ spiffeId }) => hideTokens(spiffeId)),
  );
  const resources = survey.resources.filter(
    ({ resource }) => resource.federation?.relationship.trustDomain === name,
  );
  return {
    title: name,
    kind: 'partner',
    verdict: verdictOf(found),
    facts: [
      ['Bundle endpoint', endpoint && { code: endpoint }],
      ['Profile', relationship?.bundleEndpointProfile.name ?? ''],
      ['Comes from', lines(resources.map(({ link }) => link))],
    ],
    sections: [
      pageQuery.list('Roots', roots, {
        empty: 'None, so no X509-SVID of this trust domain is accepted.',
        columns: {
          Subject: ({ subject }) => subject,
          'Key ID': ({ subjectKeyId: code }) => ({ code }),
          Expires: ({ notAfterMs: atMs }) => ({ atMs }),
        },
      }),
      identityList(
        pageQuery,
        'Who trusts it?',
        survey,
        [...trusting],
        'No entry federates with it.',
      ),
      historyList(pageQuery, survey, ({ about }) => about.id === name),
    ],
    scope: 'Each server fetches the bundle itself; this is how it went here.',
    commands: roots.length > 0 ? [shell`sigil-server bundle list -id spiffe://${name}`] : [],
  };
}
