import { stringify } from 'yaml';
import { hideVariable } from '../hide-tokens.ts';
import type { Section, Sheet } from '../sheet.ts';
import type { Survey } from '../survey/survey.ts';
import { lines, link, shell, words } from '../wording.ts';
import type { PageQuery } from './page-query.ts';
import {
  historyList,
  identityList,
  sourceOf,
  thingColumns,
  verdictOf,
  workloadList,
} from './lists.ts';

interface Managed {
  readonly name: string;
  readonly managedFields?: readonly {
    readonly manager?: string;
    readonly time?: string;
    readonly subresource?: string;
  }[];
}

export function resources(survey: Survey, pageQuery: PageQuery): Sheet {
  return {
    title: 'Resources',
    search: 'Kind, name or state',
    sections: [foundResources(survey, pageQuery)],
    commands: ['kubectl get clusterspiffeids,clusterstaticentries,clusterfederatedtrustdomains'],
  };
}

export function foundResources(survey: Survey, pageQuery: PageQuery): Section {
  return pageQuery.list(
    'Resources',
    pageQuery.search(survey.resources, (one) => `${one.link.id} ${one.state}`),
    {
      empty:
        'There is no ClusterSPIFFEID, ClusterStaticEntry or ClusterFederatedTrustDomain. Service accounts need none.',
      columns: thingColumns('Resource'),
    },
  );
}

export function resource(survey: Survey, pageQuery: PageQuery): Sheet | undefined {
  const found = survey.resources.find((one) => one.link.id === pageQuery.id);
  if (found === undefined) return undefined;
  const { kind, source, object, federation } = found.resource;
  const { name, managedFields = [] }: Managed = object.metadata;
  const writers = managedFields.flatMap(({ manager = '', time, subresource }) =>
    time === undefined || subresource !== undefined
      ? []
      : words(`${manager}, `, { atMs: Date.parse(time) }),
  );
  const ids = [...survey.identities]
    .filter(([, entries]) => entries.some((entry) => sourceOf(entry) === pageQuery.id))
    .map(([id]) => id);
  return {
    title: found.link.name,
    kind: 'resource',
    verdict: verdictOf(found),
    facts: [
      ['Cluster', found.cluster.name],
      ['Written by', lines(writers)],
      [
        'Federated trust domain',
        federation ? link('partner', federation.relationship.trustDomain) : '',
      ],
    ],
    sections: [
      {
        title: 'Spec',
        ...(kind !== 'ClusterFederatedTrustDomain' && {
          code: stringify(object.spec ?? {}, (_, value: unknown) =>
            typeof value === 'string' ? hideVariable(value) : value,
          ).trim(),
        }),
      },
      workloadList(
        pageQuery,
        'Workloads that it selects',
        survey.pods.filter((pod) => pod.cluster === found.cluster && pod.sources.includes(source)),
      ),
      identityList(pageQuery, 'Identities', survey, ids),
      historyList(pageQuery, survey, (change) => change.source === pageQuery.id),
    ],
    commands: [shell`kubectl describe ${kind.toLowerCase()} ${name}`],
  };
}
