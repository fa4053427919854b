import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import { stableName } from '../../mesh/observations/fact.ts';
import { findMeshStatus, type PodMeshStatus } from '../../mesh/report/pod-mesh-status.ts';
import type { Pod } from '../../registrar/model/pod.ts';
import type { RegistrarState } from '../../registrar/plan/registrar-state.ts';
import { explainPod } from '../../registrar/report/explain-pod.ts';
import type { Link, Verdict } from '../sheet.ts';
import { isProblem, link, sentence, verdict } from '../wording.ts';
import type { SurveyedAgent } from './agents.ts';
import type { Reach } from './reach.ts';

export interface Cluster {
  readonly name: string;
  /** The prefix for display names when several clusters are registered. */
  readonly prefix: string;
  readonly registrarState: RegistrarState;
  readonly mesh: MeshView | undefined;
  /** The admitted agents, by node name. */
  readonly agents: ReadonlyMap<string, SurveyedAgent>;
}

export type SurveyedPod = ReturnType<typeof surveyPod>;

/** Determines the status of a pod. `manual` holds the manually created entries that select it. */
export function surveyPod(
  cluster: Cluster,
  pod: Pod,
  manual: readonly RegistrationEntry[],
  reach: Reach,
) {
  const { registrarState, mesh } = cluster;
  const meshPod = mesh?.objects.pods.get(pod.key);
  const meshStatus = mesh && meshPod && findMeshStatus(mesh, meshPod);
  const reasons = explainPod(registrarState, pod);
  const parentId = pod.external?.agent;
  const [agent] =
    parentId === undefined ? [cluster.agents.get(pod.node)] : reach.below(parentId as SpiffeId);
  const ids = [
    ...reasons.filter(({ reason }) => reason === 'Registered').map(({ message }) => message),
    ...manual
      .filter((entry) => agent === undefined || reach(entry).has(agent))
      .map(({ spiffeId }) => spiffeId),
  ];

  const findIdentityProblem = (): Verdict | undefined => {
    if (pod.node === '' || meshPod?.isTerminating === true) return undefined;
    const asking = agent?.report?.unserved.find((one) => one.pod === pod.key);
    const failure = reasons.find(({ reason }) =>
      ['RenderFailed', 'EntryRefused', 'NotOwned', 'Pending'].includes(reason),
    );
    if (ids.length === 0) {
      // An entry that reaches other agents may be meant for the pods of another node or cluster.
      const orphan = manual.find((entry) => reach(entry).size === 0);
      const near = orphan ?? manual[0];
      const cause = near
        ? `the entry of ${near.spiffeId} selects it, but its parent ${near.parentId} does not lead to the agent of node ${pod.node}`
        : (reasons[0]?.message ?? '');
      const why = sentence(failure ? `${failure.source}: ${failure.message}` : cause);
      if (failure?.reason === 'Pending') return verdict('warn', 'Pending', why);
      return (failure ?? orphan ?? asking ?? meshPod?.sidecar)
        ? verdict('bad', 'No identity', why)
        : verdict('quiet', 'Not registered', why);
    }
    if (mesh && ids.every((id) => mesh.callers.blocked.has(id)))
      return verdict('bad', 'Blocked', 'Its identity is blocked. “sigil unblock” lifts that.');
    if (meshStatus?.reason === 'NoIdentity')
      return verdict('bad', 'No identity', sentence(meshStatus.message.replace(/; see .*/, '')));
    if (agent === undefined)
      return verdict(
        meshPod?.sidecar ? 'bad' : 'warn',
        'No agent',
        `Node ${pod.node} has no attested agent.`,
      );
    return asking && verdict('bad', 'No identity', sentence(`its agent says: ${asking.reason}`));
  };

  const identityProblem = findIdentityProblem();
  const inMesh =
    meshStatus &&
    verdict(
      ...(meshPod.isTerminating ? leaving : meshStates[meshStatus.reason]),
      sentence(meshStatus.message),
    );
  const usual = pod.node === '' ? verdict('quiet', 'Not scheduled') : verdict('good', 'Registered');
  return {
    verdict:
      identityProblem && isProblem(identityProblem)
        ? identityProblem
        : (inMesh ?? identityProblem ?? usual),
    // Only the mesh keeps the owners of pods.
    workload: workloadLink(
      cluster,
      meshPod?.workload ?? pod.account.replace('/', '/ServiceAccount/'),
    ),
    namespace: `${cluster.name}/${pod.namespace}`,
    sources: reasons
      .filter(({ reason }) => reason !== 'NotSelected' && reason !== 'InvalidSpec')
      .map(({ source }) => source),
    cluster,
    pod,
    meshPod,
    ids,
    agent,
    identityProblem,
    inMesh,
  };
}

/** `workload` is `NAMESPACE/KIND/NAME`. The Jobs of a CronJob are one workload. */
export function workloadLink({ name, prefix }: Cluster, workload: string): Link {
  const key = stableName(workload);
  return link('workload', `${name}/${key}`, prefix + key.replace(/\/[^/]+/, ''));
}

/**
 * Returns a function that finds the manual entries that select a pod. Container selectors are ignored, because the
 * server cannot see containers.
 */
export function manualEntryFinder(
  entries: Iterable<RegistrationEntry>,
): (pod: Pod) => RegistrationEntry[] {
  const candidates = [...entries].flatMap((entry) => {
    const needs = entry.origin
      ? []
      : entry.selectors.filter(
          ({ type, value }) =>
            type === 'k8s' && /^(ns|sa|node-name|pod-(name|uid|label)):/.test(value),
        );
    return needs.length === 0 ? [] : { entry, needs: needs.map(({ value }) => value) };
  });
  const shares = new Map<string, number>();
  for (const { needs } of candidates)
    for (const need of needs) shares.set(need, (shares.get(need) ?? 0) + 1);
  // Index each entry by its rarest selector. With a common one such as `sa:default`, every pod would be compared with
  // every entry.
  const byNeed = Map.groupBy(candidates, ({ needs }) =>
    needs.reduce((a, b) => ((shares.get(a) ?? 0) <= (shares.get(b) ?? 0) ? a : b)),
  );
  if (byNeed.size === 0) return () => [];
  return ({ namespace, account, node, metadata: { name, uid, labels = {} } }) => {
    const has = [
      `ns:${namespace}`,
      `sa:${account.slice(namespace.length + 1)}`,
      `node-name:${node}`,
      `pod-name:${name}`,
      `pod-uid:${uid}`,
      ...Object.entries(labels).map(([key, value]) => `pod-label:${key}:${value}`),
    ];
    return has
      .flatMap((one) => byNeed.get(one) ?? [])
      .filter(({ needs }) => needs.every((need) => has.includes(need)))
      .map(({ entry }) => entry);
  };
}

type State = readonly [Verdict['tone'], string];
const leaving: State = ['quiet', 'Ending'];
const meshStates: Readonly<Record<PodMeshStatus['reason'], State>> = {
  InMesh: ['good', 'In the mesh'],
  OldSidecar: ['good', 'In the mesh'],
  LeftOut: ['quiet', 'Left out'],
  WrongLabel: ['bad', 'Wrong label'],
  NotInjected: ['warn', 'No sidecar'],
  OtherMode: ['warn', 'Needs a restart'],
  Waiting: ['warn', 'Waiting'],
  NoIdentity: ['bad', 'No identity'],
};
