import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveStream, serveUnary } from '../../../common/rpc/serve.ts';
import { registrarService } from '../../../common/rpc/services/server-registrar.ts';
import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { Selector } from '../../../common/spiffe/selector.ts';
import type { SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import { trustDomainId } from '../../../common/spiffe/trust-domain.ts';
import { callerIdOf } from '../../authorization/caller.ts';
import type { ClusterRegistrar } from '../../registrar/cluster-registrar.ts';
import { wholePlan, type WholePlan } from '../../registrar/plan/whole-plan.ts';
import { explainPod } from '../../registrar/report/explain-pod.ts';
import { pagesOf } from '../pages-of.ts';

interface RegistrarApiOptions {
  readonly registrars: readonly ClusterRegistrar[];
  readonly entries: { values(): Iterable<RegistrationEntry> };
  readonly blocks: { readonly all: ReadonlyMap<string, unknown> };
  readonly agents: { selectorsOf(agentId: SpiffeId): readonly Selector[] };
}

/** Serves `sigil.server.v1.Registrar`: plans, adoption, entry origins and pod explanations. */
export function registrarApi({
  registrars,
  entries,
  blocks,
  agents,
}: RegistrarApiOptions): readonly ServedMethod[] {
  return [
    serveStream(registrarService.Plan, async (stream) => {
      for await (const { cluster } of stream.messages) {
        const registrar = choose(registrars, cluster);
        const plan = wholePlan(await registrar.currentState());
        for (const steps of pagesOf(stepMessages(plan))) {
          await stream.send({ cluster: registrar.name, steps, confirmation: plan.confirmation });
        }
      }
    }),
    serveUnary(registrarService.Adopt, async ({ cluster, confirmation }) => ({
      adopted: await choose(registrars, cluster).adopt(confirmation),
    })),
    serveStream(registrarService.ListOrigins, async (stream) => {
      for (const origins of pagesOf([...entries.values()].flatMap(originMessage)))
        await stream.send({ origins });
    }),
    serveUnary(registrarService.ExplainPod, async ({ cluster, pod }) =>
      explain(choose(registrars, cluster), blocks, pod, () => true),
    ),
    serveUnary(registrarService.ExplainOwnPod, async ({ pod }, call) => {
      const selectors = agents.selectorsOf(callerIdOf(call));
      const has = (wanted: string) =>
        selectors.some(({ type, value }) => type === 'k8s_psat' && value === wanted);
      const registrar = registrars.find(({ name }) => has(`cluster:${name}`));
      if (registrar === undefined) return { verdicts: [] };
      return explain(registrar, blocks, pod, (nodeUid) => has(`agent_node_uid:${nodeUid}`));
    }),
  ];
}

function choose(registrars: readonly ClusterRegistrar[], cluster: string): ClusterRegistrar {
  if (registrars.length === 0) {
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      'the configuration has no cluster in server.registration',
    );
  }
  const found = registrars.find(
    ({ name }) => name === cluster || (cluster === '' && registrars.length === 1),
  );
  if (found !== undefined) return found;
  throw new SpiffeError(
    'INVALID_ARGUMENT',
    `cluster must be one of: ${registrars.map(({ name }) => name).join(', ')}`,
  );
}

async function explain(
  registrar: ClusterRegistrar,
  blocks: RegistrarApiOptions['blocks'],
  key: string,
  maySee: (nodeUid: string) => boolean,
) {
  if (!/^[^/]{1,63}\/[^/]{1,253}$/.test(key))
    throw new SpiffeError('INVALID_ARGUMENT', 'pod must be NAMESPACE/NAME');
  const situation = await registrar.currentState();
  const { pods, nodes } = situation.model.objects;
  const pod = pods.get(key);
  if (pod === undefined || !maySee(nodes.get(pod.node)?.metadata.uid ?? '')) {
    throw new SpiffeError('NOT_FOUND', `pod ${JSON.stringify(key)} is not known`);
  }
  const verdicts = explainPod(situation, pod);
  // The message of a registered identity is its SPIFFE ID.
  const blocked = new Set(
    verdicts.map(({ message }) => message).filter((id) => blocks.all.has(id)),
  );
  return {
    verdicts: [
      ...verdicts,
      ...[...blocked].map((id) => ({
        source: 'Block',
        reason: 'Blocked',
        message: `the server signs nothing for ${id}; "sigil unblock" lifts that`,
      })),
      ...registrar.podExplainers.flatMap((explainer) => explainer(key)),
    ],
  };
}

function stepMessages({ entries, federation }: WholePlan) {
  return [
    ...entries.map(({ action, entry, reason }) => ({
      action,
      reason,
      spiffe_id: entry.spiffeId,
      entry_id: 'id' in entry ? entry.id : '',
      source: entry.origin?.source ?? '',
    })),
    ...federation.map(({ action, relationship, source, reason }) => ({
      action,
      reason,
      spiffe_id: trustDomainId(relationship.trustDomain),
      source,
    })),
  ];
}

function originMessage({ id, origin }: RegistrationEntry) {
  if (origin === undefined) return [];
  const { owner, source, nodes } = origin;
  return [
    { entry_id: id, cluster: owner, source, placed: nodes !== undefined, nodes: nodes ?? [] },
  ];
}
