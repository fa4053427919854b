// A survey is a snapshot of the server's agents, pods, calls, resources and authorities, each with a status. It reads
// only the server's memory, so it works while the database or a cluster is unreachable.
import type { Clock } from '../../../common/clock/clock.ts';
import { hasCode, messageOf } from '../../../common/errors/spiffe-error.ts';
import type { Logger } from '../../../common/log/logger.ts';
import type { AgentIndex } from '../../cache/agent-index.ts';
import type { BlockIndex } from '../../cache/block-index.ts';
import type { EntryIndex } from '../../cache/entry-index.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import { runReport } from '../../mesh/report/run-report.ts';
import { groupSteps, mapSteps, waitFor, type ResultOf } from '../../mesh/report/steps.ts';
import type { ClusterRegistrar } from '../../registrar/cluster-registrar.ts';
import type { RegistrarState } from '../../registrar/plan/registrar-state.ts';
import { resourceReport, type FindFetch } from '../../registrar/report/resource-report.ts';
import { registrationStatusOf } from '../../registrar/report/registration-status.ts';
import type { AgentReports } from '../agent-reports.ts';
import { hideTokens } from '../hide-tokens.ts';
import type { History } from '../history.ts';
import type { Tone, Viewer } from '../sheet.ts';
import { bySeverity, byText, link, sentence, verdict } from '../wording.ts';
import { surveyAgent } from './agents.ts';
import { surveyCalls, type Call } from './calls.ts';
import { manualEntryFinder, surveyPod, type Cluster, type SurveyedPod } from './pods.ts';
import { createReach } from './reach.ts';
import { assessStrict, watchedSinceMs } from './strict.ts';
import { surveyAuthorities, surveyPartners, withoutQueries, type TrustSources } from './trust.ts';

export interface Sources extends TrustSources {
  readonly version: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** The path of the admin socket. */
  readonly socketPath: string;
  readonly startedMs: number;
  readonly entries: EntryIndex;
  readonly agents: AgentIndex;
  readonly blocks: Pick<BlockIndex, 'all'>;
  readonly contact: { readonly failure: string | undefined };
  readonly registrars: readonly ClusterRegistrar[];
  readonly meshes: readonly MeshView[];
  readonly reports: AgentReports;
  readonly history: History;
}

export type Survey = ResultOf<ReturnType<typeof surveySteps>>;

/** Takes a survey of everything that the server has in memory. Throws as `runReport` does. */
export function takeSurvey(sources: Sources, nowMs: number): Promise<Survey> {
  const advice = 'give the server more memory or CPU, or use the "mesh" commands for one namespace';
  return runReport(
    sources,
    { method: 'survey', namespace: '', advice },
    surveySteps(sources, nowMs),
  );
}

function* surveySteps(sources: Sources, nowMs: number) {
  const { registrarStates, gaps } = yield* waitFor(readClusters(sources.registrars));
  const nodeUids = new Map(
    registrarStates.map(({ settings, model }) => [
      settings.name,
      new Set(model.objects.nodes.values().map(({ metadata }) => metadata.uid)),
    ]),
  );
  // `token generate -spiffeID` creates such an entry as an alias for the agent.
  const aliases = new Map(
    Iterator.from(sources.entries.values())
      .filter(({ selectors }) => selectors[0]?.type === 'spiffe_id')
      .map(({ parentId, spiffeId }) => [parentId, spiffeId]),
  );
  const agents = yield* mapSteps(sources.agents.values(), (agent) =>
    surveyAgent(
      agent,
      sources.reports.find(agent.spiffeId),
      aliases.get(agent.spiffeId),
      nodeUids,
      nowMs,
    ),
  );
  const clusters = registrarStates.map((registrarState): Cluster => {
    const { name } = registrarState.settings;
    return {
      name,
      registrarState,
      prefix: sources.registrars.length > 1 ? `${name}: ` : '',
      mesh: sources.meshes.find((mesh) => mesh.name === name),
      agents: new Map(
        agents
          .filter((one) => one.cluster === name && one.isAdmitted)
          .map((one) => [one.node, one]),
      ),
    };
  });
  const reach = createReach(sources.entries, agents);
  const manual = manualEntryFinder(clusters.length > 0 ? sources.entries.values() : []);
  const pods: SurveyedPod[] = [];
  const calls: Call[] = [];
  const resources = [];
  for (const cluster of clusters) {
    const { objects } = cluster.registrarState.model;
    yield* mapSteps(objects.pods.values(), (pod) => {
      if (pod.account !== '') pods.push(surveyPod(cluster, pod, manual(pod), reach));
    });
    for (const call of yield* surveyCalls(cluster, nowMs)) calls.push(call);
    for (const resource of Object.values(objects.resources).flatMap((kind) => [...kind.values()]))
      resources.push(yield* surveyResource(cluster, resource, sources.findFetch));
  }
  yield;
  pods.sort((a, b) => bySeverity(a.verdict, b.verdict) || byText(a.pod.key, b.pod.key));
  return {
    sources,
    nowMs,
    gaps,
    pods,
    calls,
    reach,
    seesAll: true,
    agents: agents.sort((a, b) => bySeverity(a, b) || byText(a.link.name, b.link.name)),
    namespaces: yield* surveyNamespaces(pods, calls, sources, nowMs),
    identities: yield* groupSteps(sources.entries.values(), ({ spiffeId }) => hideTokens(spiffeId)),
    resources: resources.sort(bySeverity),
    authorities: surveyAuthorities(sources),
    partners: surveyPartners(sources, nowMs),
    blocks: [...sources.blocks.all.values()],
    changes: sources.history.ledger.newestFirst(),
  };
}

/** Restricts a survey to what a viewer may see: the pods in their namespaces, and those pods' calls and identities. */
export function narrowSurvey(survey: Survey, viewer: Viewer): Survey {
  if (viewer.sees_all) return survey;
  const own = new Set(viewer.namespaces);
  const pods = survey.pods.filter(({ namespace }) => own.has(namespace));
  const ids = new Set(pods.flatMap((pod) => pod.ids));
  return {
    sources: survey.sources,
    nowMs: survey.nowMs,
    reach: survey.reach,
    seesAll: false,
    gaps: survey.gaps
      .slice(0, 1)
      .map(() => 'A cluster cannot be read, so pods may be missing here.'),
    pods,
    calls: survey.calls.filter(({ namespaces }) => namespaces.some((one) => own.has(one))),
    namespaces: survey.namespaces.filter((one) => own.has(one.link.id)),
    identities: new Map(ids.values().map((id) => [id, survey.identities.get(id) ?? []])),
    blocks: survey.blocks.filter(({ spiffeId }) => ids.has(spiffeId)),
    changes: survey.changes.filter(({ about }) => ids.has(about.id)),
    agents: [],
    resources: [],
    authorities: [],
    partners: [],
  };
}

async function readClusters(registrars: readonly ClusterRegistrar[]) {
  const registrarStates: RegistrarState[] = [];
  const gaps: string[] = [];
  for (const registrar of registrars) {
    try {
      registrarStates.push(await registrar.currentState());
    } catch (error) {
      if (!hasCode(error, 'UNAVAILABLE')) throw error;
      gaps.push(`${sentence(messageOf(error))} Its pods and calls are missing here.`);
    }
  }
  return { registrarStates, gaps };
}

function* surveyNamespaces(
  pods: readonly SurveyedPod[],
  calls: readonly Call[],
  { startedMs }: Sources,
  nowMs: number,
) {
  const inbound = yield* groupSteps(calls, ({ namespaces }) => namespaces[1] ?? '');
  const byNamespace = yield* groupSteps(pods, ({ namespace }) => namespace);
  const namespaces = yield* mapSteps(byNamespace, ([id, members]) => {
    const {
      cluster,
      pod: { namespace: name },
    } = members[0] as SurveyedPod;
    const { mode, labelError } = cluster.mesh?.objects.namespaces.get(name) ?? {};
    const observations = cluster.mesh?.observations;
    const recordedSinceMs = Math.max(
      Math.min(startedMs, observations?.recordingSinceMs(name, nowMs) ?? startedMs),
      observations?.lostUntilMs(name) ?? -Infinity,
    );
    const strict =
      labelError !== undefined
        ? verdict('bad', 'Wrong label', sentence(labelError))
        : assessStrict(
            mode,
            members,
            inbound.get(id) ?? [],
            nowMs - Math.max(recordedSinceMs, watchedSinceMs(members, inbound.get(id) ?? [])),
          );
    return {
      ...strict,
      link: link('namespace', id, cluster.prefix + name),
      cluster,
      name,
      mode,
      pods: members,
    };
  });
  return namespaces.sort(bySeverity);
}

function* surveyResource(
  cluster: Cluster,
  resource: Parameters<typeof resourceReport>[1],
  findFetch: FindFetch,
) {
  const { registrarState } = cluster;
  const verdicts = yield* mapSteps(
    registrarState.model.results.ofSource(resource.source),
    (result) => ({
      subject: result.subject,
      ...registrationStatusOf(registrarState, result),
    }),
  );
  const { reason, message } = resourceReport(registrarState, resource, verdicts, findFetch);
  return {
    ...verdict(toneOfReason(reason), reason, sentence(withoutQueries(message))),
    link: link('resource', `${cluster.name}/${resource.source}`, cluster.prefix + resource.source),
    cluster,
    resource,
  };
}

/** Returns the tone for a registration reason. */
export function toneOfReason(reason: string): Tone {
  if (reason === 'Registered') return 'good';
  return ['Pending', 'Masked', 'Unscheduled', 'NotSelected'].includes(reason) ? 'quiet' : 'bad';
}
