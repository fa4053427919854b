// The sidecar's requests, judged by a real API server and the real autoscaler. No pod runs: the test
// supplies their metrics, through a custom resource that has the path of the metrics API.
import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { after, before, suite, test } from 'node:test';
import { systemClock as clock } from '../../common/clock/clock.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { kubeConfigAccess } from '../../common/kube/kube-config.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import type { PodObject } from '../../mesh/webhook/pod-spec.ts';
import { injected } from '../../testkit/mesh/mesh.ts';
import { eventually } from '../harness/poll.ts';
import { reasonToSkip, startCluster, type Cluster } from './cluster/cluster.ts';

const metricsApi = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: 'pods.metrics.k8s.io',
    annotations: { 'api-approved.kubernetes.io': 'unapproved' },
  },
  spec: {
    group: 'metrics.k8s.io',
    scope: 'Namespaced',
    names: { kind: 'PodMetrics', plural: 'pods' },
    versions: [
      {
        name: 'v1beta1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
        },
      },
    ],
  },
};
const podWith = (resources: object, annotations = {}) => ({
  metadata: { name: 'app', annotations },
  spec: { containers: [{ name: 'app', image: 'app', resources }] },
});

void suite("a sidecar's requests", { skip: reasonToSkip({ like: 'kubeadm' }) }, () => {
  const { signal } = new AbortController();
  let cluster: Cluster, client: KubeClient, controller: ChildProcess | undefined;
  let namespaces = 0;
  const create = (path: string, object: object) =>
    client.post(path, object, signal) as Promise<KubeObject>;

  async function createNamespace(): Promise<string> {
    const name = `test-${++namespaces}`;
    await create('/api/v1/namespaces', { metadata: { name } });
    return name;
  }

  /** Returns how many pods the autoscaler wants at a target of 80 %, if each sidecar uses 10m. */
  async function autoscale(pod: PodObject, replicas: number, usage: string): Promise<number> {
    const namespace = await createNamespace();
    const [at, labels, longAgo] = [
      `namespaces/${namespace}`,
      { app: 'app' },
      '2020-01-01T00:00:00Z',
    ];
    const containers = [{ name: 'app', usage: { cpu: usage } }];
    if (pod.spec?.initContainers) containers.push({ name: 'sigil-proxy', usage: { cpu: '10m' } });
    for (let replica = 0; replica < replicas; replica++) {
      const metadata = { name: `app-${replica}`, labels };
      await create(`/api/v1/${at}/pods`, { ...pod, metadata });
      const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: longAgo }];
      const status = { phase: 'Running', startTime: longAgo, conditions };
      await client.mergePatch(`/api/v1/${at}/pods/${metadata.name}/status`, { status }, signal);
      await create(`/apis/metrics.k8s.io/v1beta1/${at}/pods`, {
        apiVersion: 'metrics.k8s.io/v1beta1',
        kind: 'PodMetrics',
        metadata,
        timestamp: new Date().toISOString(),
        window: '30s',
        containers,
      });
    }
    const metadata = { name: 'app' };
    const template = { ...pod, metadata: { labels } };
    await create(`/apis/apps/v1/${at}/deployments`, {
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    });
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'app' };
    await create(`/apis/autoscaling/v1/${at}/horizontalpodautoscalers`, {
      metadata,
      spec: { scaleTargetRef, maxReplicas: 10, targetCPUUtilizationPercentage: 80 },
    });
    return eventually('the autoscaler has decided', async () => {
      const status = await cluster.kubectl(
        '-n',
        namespace,
        'get',
        'hpa/app',
        '-ojsonpath={.status}',
      );
      assert.match(status, /ValidMetricFound/);
      return (JSON.parse(status) as { desiredReplicas: number }).desiredReplicas;
    });
  }

  before(async () => {
    cluster = await startCluster(1, { like: 'kubeadm' });
    client = new KubeClient({
      access: kubeConfigAccess(cluster.kubeconfig),
      clock,
      timeoutMs: 60_000,
    });
    await cluster.apply(metricsApi);
    await cluster.kubectl('wait', '--for=condition=Established', 'crd', '--all');
    const build = new URL('cluster/build.sh', import.meta.url).pathname;
    const programs = execFileSync(build, ['--like', 'kubeadm'], { encoding: 'utf8' }).trim();
    controller = spawn(
      `${programs}/kube-controller-manager`,
      [
        `--kubeconfig=${cluster.kubeconfig}`,
        '--controllers=horizontalpodautoscaling',
        '--horizontal-pod-autoscaler-downscale-stabilization=1ns',
        '--horizontal-pod-autoscaler-sync-period=2s',
        '--kube-api-content-type=application/json',
        '--leader-elect=false',
        '--secure-port=0',
      ],
      { stdio: 'ignore' },
    );
  });
  after(() => {
    controller?.kill('SIGKILL');
    return cluster.stop();
  });

  for (const { replicas, request, usage, wanted, withFixedRequest } of [
    { replicas: 4, request: '250m', usage: '250m', wanted: 5, withFixedRequest: 4 },
    { replicas: 5, request: '100m', usage: '80m', wanted: 5, withFixedRequest: 3 },
    { replicas: 5, request: '2', usage: '500m', wanted: 2, withFixedRequest: 2 },
  ])
    test(`the autoscaler decides as without the mesh for ${replicas} pods that use ${usage} of ${request}`, async () => {
      const resources = { requests: { cpu: request } };
      const pods = [
        podWith(resources),
        injected(podWith(resources), 'strict'),
        injected(podWith(resources, { 'sigil/proxy-cpu': '100m' }), 'strict'),
      ];
      const decisions = await Promise.all(pods.map((pod) => autoscale(pod, replicas, usage)));
      assert.deepEqual(decisions, [wanted, wanted, withFixedRequest]);
    });

  const defaultLimit = (cpu: string) => ({ type: 'Container', default: { cpu, memory: '48Mi' } });
  for (const [rule, qosClass, ...limits] of [
    ['a default limit of 100m', 'Guaranteed', defaultLimit('100m')],
    ['a default limit of 50m', 'Guaranteed', defaultLimit('50m')],
    ['a default limit of 200m', 'Burstable', defaultLimit('200m')],
    ['a minimum for containers', 'Burstable', { type: 'Container', min: { cpu: '50m' } }],
    [
      'a ratio for containers',
      'Burstable',
      { type: 'Container', maxLimitRequestRatio: { cpu: '10' } },
    ],
    ['a minimum for pods', 'Burstable', defaultLimit('1'), { type: 'Pod', min: { cpu: '300m' } }],
    [
      'a ratio for pods',
      'Burstable',
      defaultLimit('1'),
      { type: 'Pod', maxLimitRequestRatio: { cpu: '4' } },
    ],
  ] as const)
    test(`a LimitRange with ${rule} admits an injected pod as ${qosClass}`, async () => {
      const at = `/api/v1/namespaces/${await createNamespace()}`;
      const range = await create(`${at}/limitranges`, {
        metadata: { name: 'all' },
        spec: { limits },
      });
      const amounts = { cpu: '200m', memory: '64Mi' };
      const pod = injected(podWith({ requests: amounts, limits: amounts }), 'strict', {
        place: { limitRanges: [range] },
      });
      assert.equal((await create(`${at}/pods`, pod)).status?.['qosClass'], qosClass);
    });
});
