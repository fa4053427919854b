import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Labels } from '../../common/kube/kube-object.ts';
import { injected } from '../../testkit/mesh/mesh.ts';
import type { ClusterApi, Draft } from './cluster-api.ts';

export interface Node {
  readonly name: string;
  readonly index: number;
  readonly pods: Set<Pod>;
  addressesUsed: number;
  onChange?: () => void;
}

export interface Workload {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Labels;
  readonly template: Buffer;
  readonly pods: Pod[];
  callers: readonly Workload[];
}

export interface Pod {
  readonly name: string;
  readonly workload: Workload;
  readonly node: Node;
  readonly address: string;
}

/** Fills a cluster. A namespace has ten workloads, and each has ten pods, an account, a Service and a MeshPolicy for three callers. */
export class Workloads {
  readonly nodes: readonly Node[];
  readonly all: readonly Workload[];
  readonly #api: ClusterApi;
  readonly #namespaces = new Set<string>();
  #podCount = 0;
  #serviceCount = 0;

  constructor(api: ClusterApi, nodes: number, pods: number) {
    this.#api = api;
    this.addAccount('sigil', 'sigil-agent');
    this.nodes = Array.from({ length: nodes }, (_, index) => this.addNode(index));
    this.all = Array.from({ length: Math.ceil(pods / 10) }, (_, at) =>
      this.add(`team-${Math.floor(at / 10)}`, `service-${at}`, 10),
    );
    for (const [at, workload] of this.all.entries()) {
      workload.callers = [1, 2, 17].map((step) => cyclic(this.all, at + step));
      this.putPolicy(workload);
    }
  }

  addNode(index: number): Node {
    const name = `node-${index}`;
    const status = { nodeInfo: { kubeletVersion: 'v1.34.0' } };
    this.#api.put('nodes', { metadata: { name }, spec: {}, status });
    const containers = [{ name: 'agent', image: 'agent' }];
    this.#api.put('pods', {
      metadata: { namespace: 'sigil', name: `agent-${name}` },
      spec: { nodeName: name, hostNetwork: true, serviceAccountName: 'sigil-agent', containers },
    });
    return { name, index, pods: new Set(), addressesUsed: 0 };
  }

  addAccount(namespace: string, name: string): void {
    const labels = namespace === 'sigil' ? {} : { 'sigil/mesh': 'strict' };
    if (!this.#namespaces.has(namespace))
      this.#api.put('namespaces', { metadata: { name: namespace, labels } });
    this.#namespaces.add(namespace);
    this.#api.put('serviceaccounts', { metadata: { namespace, name } });
  }

  add(namespace: string, name: string, replicas: number, isHeadless = false): Workload {
    const at = this.#serviceCount++;
    const text = cyclic(templates, at).replaceAll('any-namespace', namespace);
    const template = Buffer.from(text.replaceAll('any-account', name));
    const labels = { app: name, 'pod-template-hash': revision };
    const workload: Workload = { namespace, name, labels, template, pods: [], callers: [] };
    this.addAccount(namespace, name);
    const clusterIP = isHeadless ? 'None' : `10.96.${1 + (at % 250)}.${1 + Math.floor(at / 250)}`;
    const ports = [{ port: 80, targetPort: 8080 }];
    const spec = { selector: { app: name }, clusterIP, clusterIPs: [clusterIP], ports };
    this.#api.put('services', { metadata: { namespace, name }, spec });
    while (workload.pods.length < replicas) this.addPod(workload);
    for (let first = 0; first < replicas; first += podsPerSlice) this.#putSlice(workload, first);
    return workload;
  }

  /** Adds a pod that is ready at once. */
  addPod(workload: Workload): Pod {
    const pod = this.#createPod(workload);
    workload.pods.push(pod);
    this.#api.put('pods', objectOf(pod));
    pod.node.pods.add(pod);
    return pod;
  }

  /** Replaces one pod, in the six events that a rollout causes. */
  async replacePod(workload: Workload, turn: number): Promise<void> {
    const at = turn % workload.pods.length;
    const [old, fresh] = [cyclic(workload.pods, at), this.#createPod(workload)];
    const [leaving, coming] = [objectOf(old), objectOf(fresh)];
    const put = async (object: Draft) => {
      this.#api.put('pods', object);
      await sleep(230);
    };
    workload.pods[at] = fresh;
    await put({ ...coming, spec: { nodeName: '' }, status: { phase: 'Pending' } });
    await put({ ...coming, status: { phase: 'Pending' } });
    fresh.node.pods.add(fresh);
    fresh.node.onChange?.();
    await put({ ...coming, status: { phase: 'Pending', ...addressOf(fresh) } });
    await put(coming);
    this.#putSlice(workload, at - (at % podsPerSlice));
    const deletionTimestamp = new Date().toISOString();
    await put({ ...leaving, metadata: { ...leaving.metadata, deletionTimestamp } });
    this.#api.remove('pods', leaving);
    old.node.pods.delete(old);
    old.node.onChange?.();
  }

  putPolicy({ namespace, name, callers }: Workload, ...more: readonly object[]): void {
    const from = callers.map((one) => ({ namespace: one.namespace, serviceAccount: one.name }));
    const rules = [{ from: [...from, ...more], ports: [8080] }];
    const spec = { mode: 'Enforce', podSelector: { matchLabels: { app: name } }, rules };
    this.#api.put('meshpolicies', { metadata: { namespace, name }, spec });
  }

  /** Writes the ClusterMeshPolicy, which opens one port of every pod. */
  putBaseline(...from: readonly object[]): void {
    const rules = [{ from, ports: [9090] }];
    const spec = { mode: 'Enforce', namespaceSelector: {}, podSelector: {}, rules };
    this.#api.put('clustermeshpolicies', { metadata: { name: 'baseline' }, spec });
  }

  /** No address is the start of another, so each can be searched for in a message. */
  #createPod(workload: Workload): Pod {
    const node = cyclic(this.nodes, this.#podCount);
    const host = 100 + (node.addressesUsed++ % 150);
    const address = `10.${128 + (node.index >> 8)}.${node.index & 255}.${host}`;
    const suffix = `${randomName(workload.name, 10)}-${randomName(`${this.#podCount++}`, 6)}`;
    return { name: `${workload.name}-${suffix}`, workload, node, address };
  }

  #putSlice({ namespace, name, pods }: Workload, first: number): void {
    const labels = { 'kubernetes.io/service-name': name };
    const endpoints = pods.slice(first, first + podsPerSlice).map((pod) => ({
      addresses: [pod.address],
      targetRef: { kind: 'Pod', uid: `uid-${pod.name}` },
    }));
    const metadata = { namespace, name: `${name}-${first}`, labels };
    this.#api.put('endpointslices', { metadata, addressType: 'IPv4', endpoints });
  }
}

export function cyclic<T>(items: readonly T[], index: number): T {
  const item = items[index % items.length];
  if (item === undefined) throw new Error('the list is empty');
  return item;
}

/** Returns a part of a name as Kubernetes generates it, which does not compress. */
export function randomName(seed: string, length: number): string {
  return BigInt(`0x${hash('sha1', seed)}`)
    .toString(27)
    .slice(-length);
}

function objectOf(pod: Pod): Draft {
  const { namespace, name, labels, template } = pod.workload;
  const owner = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    name: `${name}-${revision}`,
    uid: name,
  };
  return {
    metadata: {
      namespace,
      name: pod.name,
      labels,
      ownerReferences: [{ ...owner, controller: true }],
    },
    spec: { nodeName: pod.node.name },
    template,
    status: { ...readyStatus, ...addressOf(pod) },
  };
}

function addressOf({ address }: Pod) {
  return { podIP: address, podIPs: [{ ip: address }] };
}

const revision = '6d4cf56db6';
const podsPerSlice = 100;
const vector = '../../testkit/vectors/kubernetes/v1.37.2/pod-agent-api.json';
const recorded = JSON.parse(readFileSync(new URL(vector, import.meta.url), 'utf8')) as {
  spec: { containers: [object]; volumes: { name: string }[]; tolerations: object[] };
  status: { containerStatuses: [object] };
};
const statusOf = (name: string) => ({ ...recorded.status.containerStatuses[0], name });
const readyStatus = {
  ...recorded.status,
  qosClass: undefined,
  containerStatuses: [statusOf('app')],
  initContainerStatuses: ['sigil-redirect', 'sigil-proxy'].map(statusOf),
};

/** A pod of a real cluster, injected by the real webhook. Every third workload has an HTTP port. */
const templates = [{}, {}, { 'sigil/http-ports': '8080' }].map((annotations) => {
  const { containers, volumes, tolerations } = recorded.spec;
  const probe = { httpGet: { path: '/healthz', port: 8080 } };
  const ports = [8080, 9090].map((port) => ({ name: `p${port}`, containerPort: port }));
  const app = { ...containers[0], name: 'app', ports, readinessProbe: probe, livenessProbe: probe };
  const spec = { containers: [app], volumes, tolerations, serviceAccountName: 'any-account' };
  const namespace = { name: 'any-namespace', place: { isSelectedByPolicy: true } };
  const pod = injected({ metadata: { name: 'pod', annotations }, spec }, 'strict', namespace);
  return JSON.stringify(pod.spec).slice(1, -1);
});
