// The rows that a server has stored after a month in a cluster in which things come and go.
import { hash, randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type {
  ObservationStore,
  ObservationUpdate,
} from '../../server/datastore/observation-store.ts';
import { keyOf, subjectOf, type Fact } from '../../server/mesh/observations/fact.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { cyclic, randomName, type Workloads } from './workloads.ts';

/** What comes and goes on one day, for each 1,000 nodes. */
const perDay = { previews: 127, jobs: 200, barePods: 200, nodes: 100 };
const dayMs = 86_400_000;

/** Stores the history, and returns the number of its rows. */
export async function storeHistory(
  store: ObservationStore,
  workloads: Workloads,
  days: number,
): Promise<number> {
  const kinds = [
    [perDay.previews, previewFacts],
    [perDay.jobs, (at: number) => runFacts(workloads, 'Job', at)],
    [perDay.barePods, (at: number) => runFacts(workloads, 'Pod', at)],
    [perDay.nodes, nodeFacts],
  ] as const;
  const page: ObservationUpdate[] = [];
  let rows = 0;
  for (const [rate, factsOf] of kinds) {
    const count = Math.ceil((rate * days * workloads.nodes.length) / 1_000);
    for (let at = 0; at < count; at++) {
      const lastMs = Math.floor(Date.now() - dayMs / 12 - ((days - 0.25) * dayMs * at) / count);
      for (const fact of factsOf(at, workloads)) {
        const key = keyOf(fact.kind, subjectOf(fact));
        page.push({
          key,
          added: 1 + (rows++ % 977),
          minCount: 0,
          firstMs: lastMs - 600_000,
          lastMs,
          data: JSON.stringify(fact),
        });
      }
      if (page.length < 1_000 && at < count - 1) continue;
      await store.merge('prod', page.splice(0), Date.now());
      // This process is also the API server and all agents.
      await nextTurn();
    }
  }
  return rows;
}

/** A deleted namespace of 20 workloads with five callers each. One called a lasting workload. */
function previewFacts(at: number, { all }: Workloads): Fact[] {
  const apps = Array.from({ length: 20 }, (_, app) =>
    endOf(`preview-${at}`, 'Deployment', `app-${app}`),
  );
  const shared = cyclic(all, at % 20);
  return [
    callOf(cyclic(apps, 0), endOf(shared.namespace, 'Deployment', shared.name)),
    ...apps.flatMap((called, app): Fact[] => [
      { kind: 'workload', workload: called.workload, labels: { app: `app-${app}` }, httpPorts: [] },
      ...[1, 2, 3, 4, 5].map((step) => callOf(cyclic(apps, app + step), called)),
    ]),
  ];
}

/** A run in one of five lasting namespaces, which a workload there has called. */
function runFacts({ all }: Workloads, kind: 'Job' | 'Pod', at: number): Fact[] {
  const { namespace, name: caller } = cyclic(all, 10 * (at % 5));
  const name = `batch-${randomName(`${kind} ${at}`, 8)}`;
  const run = endOf(namespace, kind, name, 'batch');
  const labels = {
    app: `batch-${kind}`,
    ...(kind === 'Job' && { 'job-name': name, 'controller-uid': randomUUID() }),
  };
  return [
    callOf(endOf(namespace, 'Deployment', caller), run),
    { kind: 'workload', workload: run.workload, labels, httpPorts: [] },
  ];
}

function nodeFacts(at: number, { all }: Workloads): Fact[] {
  const sidecars = Array.from({ length: 30 }, (_, pod) => {
    const { namespace, name } = cyclic(all, at * 30 + pod);
    const digest = hash('sha256', name, 'base64url').slice(0, 16);
    return {
      pod: `${namespace}/${name}-${randomName(`${at} ${pod}`, 15)}`,
      envoy_version: '1.40.2',
      accepted_policies: digest,
      rejection: '',
    };
  });
  return [
    { kind: 'node', node: `spot-${randomName(`${at}`, 12)}` },
    { kind: 'sidecars', node: randomUUID(), sidecars, is_table_stale: false },
  ];
}

function endOf(namespace: string, kind: string, name: string, account = name) {
  const pod = kind === 'Pod' ? name : `${name}-${randomName(`${namespace} ${name}`, 15)}`;
  return {
    kind: 'pod',
    name: `${namespace}/${pod}`,
    workload: `${namespace}/${kind}/${name}`,
    spiffe_id: idOf(account, namespace),
  } as const;
}

function callOf(from: ReturnType<typeof endOf>, to: typeof from): Fact {
  return {
    kind: 'connection',
    from,
    to,
    port: 8080,
    outcome: 'mtls',
    detail: 'TLSv1.3',
    hides_client_address: false,
  };
}
