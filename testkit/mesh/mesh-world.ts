// This folder builds pods, Services, policies and destination table rows for mesh tests. Pods are
// injected by the real webhook code, and the server's real registrar and mesh run on a fake cluster
// and a fake clock.
import type { TestContext } from 'node:test';
import type { KubeObject, Labels } from '../../common/kube/kube-object.ts';
import { silentLogger } from '../../common/log/logger.ts';
import type { Table } from '../../mesh/destinations/table.ts';
import { meshPoliciesPath } from '../../mesh/policy/resource.ts';
import { findRecord, recordVariable, type SidecarRecord } from '../../mesh/webhook/pod-spec.ts';
import { ClusterMesh, createMeshMetrics } from '../../server/mesh/cluster-mesh.ts';
import { RecordedMetrics } from '../envoy/envoy-service.ts';
import { injected, injectionSettings } from './mesh.ts';
import { objectOf, registrarWorld, settingsOf, type TestObject } from '../server/registrar.ts';

interface PodOptions {
  /** `none` for a pod without a sidecar. */
  readonly mode?: string;
  readonly account?: string;
  readonly address?: string;
  readonly isReady?: boolean;
  readonly annotations?: Labels;
  readonly spec?: object;
  readonly metadata?: object;
  /** Replaces fields of the sidecar's record, as another version of the webhook would have written them. */
  readonly record?: Partial<SidecarRecord>;
}

/**
 * Returns a pod. `shop/orders-1` is on n1, has the label `app=orders` and the service account
 * `orders`, and names port 8080 `http`.
 */
export function meshPod(
  key: string,
  { mode = 'permissive', isReady = true, address, ...options }: PodOptions = {},
): TestObject {
  const [namespace = '', app] = key.split(/[/-]/);
  const containers = [{ name: 'app', ports: [{ name: 'http', containerPort: 8080 }] }];
  const spec = {
    nodeName: 'n1',
    serviceAccountName: options.account ?? app,
    containers,
    ...options.spec,
  };
  const pod = objectOf('Pod', key, spec, {
    uid: `uid-${key}`,
    labels: { app },
    annotations: options.annotations,
    ...options.metadata,
  });
  const status = {
    podIPs: address === undefined ? [] : [{ ip: address }],
    conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
    initContainerStatuses: [{ name: 'sigil-proxy', started: isReady }],
  };
  if (mode === 'none') return { ...pod, status };
  const meshed = injected(pod, mode, { name: namespace });
  for (const variable of meshed.spec?.initContainers?.flatMap(({ env = [] }) => env) ?? []) {
    if (variable.name !== recordVariable) continue;
    const record = { ...findRecord(meshed), ...options.record };
    Object.assign(variable, { value: JSON.stringify(record) });
  }
  return { ...meshed, status };
}

/** A permissive pod whose sidecar was injected by release 0.2. */
export function legacyMeshPod(key: string): TestObject {
  return meshPod(key, { record: { protocol: 1 } });
}

/**
 * Returns a Service. `shop/orders` selects `app=orders` and maps port 80 to the target port `http`.
 */
export function meshService(key: string, clusterIP: string, spec: object = {}): TestObject {
  const ports = [{ port: 80, targetPort: 'http' }];
  return objectOf('Service', key, {
    selector: { app: key.split('/')[1] },
    clusterIPs: [clusterIP],
    ports,
    ...spec,
  });
}

export function meshNamespace(
  name: string,
  mode = 'permissive',
  annotations: Labels = {},
): TestObject {
  return objectOf('Namespace', name, {}, { labels: { 'sigil/mesh': mode }, annotations });
}

/**
 * Returns a MeshPolicy, enforcing unless `spec` overrides the mode. `shop/orders` selects
 * `app=orders`.
 */
export function meshPolicy(key: string, rules: readonly object[], spec: object = {}): KubeObject {
  const [namespace = '', name = ''] = key.split('/');
  return {
    metadata: { namespace, name, uid: `uid-${key}`, generation: 1 },
    spec: { podSelector: { matchLabels: { app: name } }, mode: 'Enforce', rules, ...spec },
  };
}

/** Maps each destination to the last path segments of its SPIFFE IDs. */
function summaryOf(table: Table): Record<string, string> {
  const rows = [...table.keys()].flatMap((key) => {
    const ids = table.get(key)?.destination?.spiffe_ids;
    return ids === undefined ? [] : [[key, ids.map((id) => id.split('/').at(-1)).join()] as const];
  });
  return Object.fromEntries(rows);
}

/** A cluster with node n1 and the permissive namespace shop, and a server with a registrar and a mesh. */
export async function meshWorld(t: TestContext, block: object = {}, keys: object = {}) {
  const world = registrarWorld(t);
  const { clock } = world;
  const settings = settingsOf({ ...keys, mesh: block });
  const metrics = new RecordedMetrics();
  const startServer = async () => {
    const { promise, resolve } = Promise.withResolvers<ClusterMesh>();
    await world.start({
      settings,
      prepare(registrar, signal) {
        const options = {
          registrar,
          store: world.store.observations,
          clock,
          log: silentLogger,
          version: injectionSettings.version,
          metrics: createMeshMetrics(metrics),
        };
        const made = new ClusterMesh({
          ...options,
          settings: settings.mesh ?? { services: new Map() },
        });
        void made.run(signal);
        resolve(made);
      },
    });
    await clock.advance(100);
    return promise;
  };
  world.put(objectOf('Node', 'n1'), meshNamespace('shop'));
  const mesh = await startServer();
  const putPolicy = (policy: KubeObject) => world.cluster.put(meshPoliciesPath(''), policy);
  return {
    ...world,
    mesh,
    metrics,
    startServer,
    putPolicy,
    /** Stores MeshPolicy objects and advances the clock by 100 ms. */
    apply: async (...policies: readonly KubeObject[]) => {
      for (const policy of policies) putPolicy(policy);
      await clock.advance(100);
    },
    /**
     * Stores the objects, advances the clock by 100 ms, and returns a summary of the destination
     * table.
     */
    after: async (...objects: readonly TestObject[]) => {
      world.put(...objects);
      await clock.advance(100);
      return summaryOf(mesh.builder.table);
    },
  };
}
