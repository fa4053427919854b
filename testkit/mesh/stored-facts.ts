import type { Labels } from '../../common/kube/kube-object.ts';
import type { ObservationStore } from '../../server/datastore/observation-store.ts';
import { keyOf, subjectOf, type Fact } from '../../server/mesh/observations/fact.ts';
import { idOf } from './mesh.ts';

interface Storage {
  readonly store: { readonly observations: ObservationStore };
  readonly clock: { now(): number };
}

/** Returns an mTLS call to port 8080. Both workloads are `NAMESPACE/KIND/NAME`. */
export function callFact(
  from: string,
  to: string,
  account?: string,
): Extract<Fact, { kind: 'connection' }> {
  const endOf = (workload: string, given?: string) => {
    const [namespace = '', , name = ''] = workload.split('/');
    return {
      kind: 'pod',
      name: `${namespace}/${name}-1`,
      workload,
      spiffe_id: idOf(given ?? name, namespace),
    } as const;
  };
  return {
    kind: 'connection',
    from: endOf(from),
    to: endOf(to, account),
    port: 8080,
    outcome: 'mtls',
    detail: '',
  };
}

/** Returns what a server stores when shop/web has called a bare pod or a Job with the account `batch`. */
export function runFacts(workload: string, labels: Labels, caller = 'shop/Deployment/web'): Fact[] {
  return [
    callFact(caller, workload, 'batch'),
    { kind: 'workload', workload, labels, httpPorts: [] },
  ];
}

/** Stores facts for the cluster `prod`, as last seen `ageMs` ago. */
export function storeFacts(
  { store, clock }: Storage,
  facts: readonly Fact[],
  ageMs = 0,
): Promise<void> {
  const seen = { added: 1, minCount: 0, firstMs: clock.now() - ageMs, lastMs: clock.now() - ageMs };
  const updates = facts.map((fact) => ({
    key: keyOf(fact.kind, subjectOf(fact)),
    data: JSON.stringify(fact),
    ...seen,
  }));
  return store.observations.merge('prod', updates, clock.now());
}
