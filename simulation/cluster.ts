import { Groups } from '../common/collections/groups.ts';
import { collections, type Kind } from '../server/cluster/kinds.ts';
import { meshPod, meshService } from '../testkit/mesh/mesh-world.ts';
import { nameLabel } from '../testkit/mesh/random-policy.ts';
import { objectOf, putAll, type TestObject } from '../testkit/server/registrar.ts';
import type { ClusterApi } from './cluster-api.ts';
import { accounts, idOf, namespaces, plaintext, podAddresses, serviceAddresses } from './names.ts';
import type { Operator } from './operator.ts';
import { httpPort, Policies } from './policies.ts';
import type { Timeline } from './timeline.ts';
import type { Workload } from './workload.ts';

export interface Pod {
  readonly namespace: string;
  readonly account: string;
  /** The Service of each namespace selects the app `web`. */
  readonly app: 'web' | 'job';
  /** `none` for a pod without a sidecar. */
  readonly mode: 'strict' | 'permissive' | 'none';
  readonly address: string;
}

/** What becomes of a replaced pod. The API server lists a terminating or completed pod with its address. */
type Departure = 'deleted' | 'terminating' | 'completed';

interface Environment {
  readonly seed: number;
  readonly operator: Operator;
  readonly timeline: Timeline;
  pick<const T>(items: readonly T[]): T;
}

type StoredPod = Pod & { readonly key: string; readonly object: TestObject };

/**
 * A Kubernetes cluster that the servers register and build a mesh for. It keeps its own record of the identity that
 * each pod must have, and of the peers that may answer at each address.
 */
export class Cluster {
  readonly api: ClusterApi;
  readonly policies: Policies;
  /** Each runs one pod after another. */
  readonly workloads: readonly Workload[];
  readonly #world: Environment;
  readonly #running = new Map<Workload, StoredPod>();
  /** The last replaced pod. It stays listed until the next one is replaced. */
  #former: (StoredPod & { readonly departure: Departure }) | undefined;
  /** The namespace of the Service at each address. */
  readonly #services = new Map<string, string>();
  readonly #unregistered = new Set<string>();
  /** Since the last passed recovery check: the peers by address or by a Service's namespace, and the Services by address. */
  #recent = { peers: new Groups<string>(), services: new Groups<string>() };
  #podsStarted = 0;

  constructor(world: Environment, api: ClusterApi, workloads: readonly Workload[]) {
    this.api = api;
    this.policies = new Policies(world, api);
    this.workloads = workloads;
    this.#world = world;
    for (const { node } of workloads) this.#put(objectOf('Node', node.name));
    for (const namespace of namespaces) {
      this.setRegistered(namespace, true);
      this.moveService(namespace);
      for (const account of accounts)
        this.#put(objectOf('ServiceAccount', `${namespace}/${account}`));
    }
  }

  podOf(workload: Workload): Pod | undefined {
    return this.#running.get(workload);
  }

  addressOfService(namespace: string): string {
    return serviceAddresses.find((address) => this.#services.get(address) === namespace) ?? '';
  }

  /** Replaces a workload's pod with one that has the `given` fields, and random others. */
  startPod(
    workload: Workload,
    given: Partial<Pod> = {},
    departure: Departure = this.#world.pick(['deleted', 'terminating', 'completed']),
  ): void {
    const world = this.#world;
    const taken = Array.from(this.#running.values(), ({ address }) => address);
    const pod = {
      namespace: world.pick(namespaces),
      account: world.pick(accounts),
      app: world.pick(['web', 'web', 'web', 'job']),
      mode: world.pick(['strict', 'permissive', 'none']),
      address: world.pick(podAddresses.filter((address) => !taken.includes(address))),
      ...given,
    };
    world.timeline.record(`${workload.name} is ${departure}, and becomes ${JSON.stringify(pod)}`);
    this.#replacePod(workload, pod, departure);
  }

  #replacePod(workload: Workload, pod: Pod, departure: Departure): void {
    const [former, current] = [this.#former, this.#running.get(workload)];
    this.#former = undefined;
    if (former !== undefined) this.#delete('Pod', former.key);
    const key = `${pod.namespace}/${pod.app}-${++this.#podsStarted}`;
    const spec = { nodeName: workload.node.name };
    const record = { identity: idOf(pod), httpPorts: [httpPort] };
    const object = meshPod(key, { ...pod, spec, record });
    // As in a rolling update, both pods run for a moment.
    this.#former = current && { ...current, departure: 'terminating' };
    this.#running.set(workload, { ...pod, key, object });
    // Sidecars may call a new pod before they have its row.
    this.#recent.peers.add(pod.address, plaintext);
    this.#put(object);
    workload.replacePod({ ...pod, container: 'app' });
    const grants = [undefined, grantOf(pod)];
    this.#world.operator.expect(workload, this.isRegistered(pod) ? grants : grants.reverse());
    if (current === undefined) return;
    this.#former = { ...current, departure };
    const { metadata } = current.object;
    const changes = {
      terminating: { metadata: { ...metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } },
      completed: { status: { ...current.object.status, phase: 'Succeeded' } },
    };
    if (departure === 'deleted') this.#delete('Pod', current.key);
    else this.#put({ ...current.object, ...changes[departure] });
  }

  /** Deletes the Service of a namespace, and creates it again at the address that was free. */
  moveService(namespace: string): void {
    const free = serviceAddresses.find((address) => !this.#services.has(address)) ?? '';
    this.#services.delete(this.addressOfService(namespace));
    this.#delete('Service', `${namespace}/web`);
    this.#services.set(free, namespace);
    this.#put(meshService(`${namespace}/web`, free, { ports: [{ port: 8080 }] }));
  }

  isRegistered({ namespace = '' }: { readonly namespace?: string }): boolean {
    return !this.#unregistered.has(namespace);
  }

  /** Sets the label `sigil/register` of a namespace. */
  setRegistered(namespace: string, isRegistered: boolean): void {
    const { operator } = this.#world;
    this.#unregistered[isRegistered ? 'delete' : 'add'](namespace);
    const labels = { 'sigil/register': String(isRegistered), [nameLabel]: namespace };
    this.#put(objectOf('Namespace', namespace, {}, { labels }));
    for (const [workload, pod] of this.#running) {
      if (pod.namespace !== namespace) continue;
      const grant = isRegistered ? grantOf(pod) : undefined;
      operator.expect(workload, [...operator.recentGrants(workload), grant]);
    }
  }

  /** Returns the sorted SPIFFE IDs of the service accounts that have a pod on a node. */
  identitiesOn(node: Workload['node']): readonly string[] {
    const pods = this.#livePods.filter(({ object }) => object.spec?.['nodeName'] === node.name);
    return idsOf(pods.filter((pod) => this.isRegistered(pod)));
  }

  /** Returns the sorted SPIFFE IDs that may answer at an address now, or only `plaintext`. */
  peersAt(address: string): readonly string[] {
    const call = { caller: { id: plaintext }, port: httpPort };
    return this.#peersAt(address, (pod) => this.policies.decide(pod, call) === 'denied');
  }

  #peersAt(address: string, deniesPlaintext: (pod: Pod) => boolean): readonly string[] {
    const pods = this.#podsAt(address);
    const needsMtls = (pod: Pod) =>
      pod.mode === 'strict' || (pod.mode === 'permissive' && deniesPlaintext(pod));
    const takesMtls = pods.some(needsMtls) || pods.every(({ mode }) => mode !== 'none');
    const ids = idsOf(pods.filter((pod) => pod.mode !== 'none' && this.isRegistered(pod)));
    return takesMtls && ids.length > 0 ? ids : [plaintext];
  }

  /**
   * Checks the peers that a sidecar has just received for an address. It must pass whatever fails. The watches of a
   * server lag independently, so the sidecar may combine any recent state of a Service with any recent state of the pods.
   */
  findPeerViolation(address: string, received: readonly string[]): string | undefined {
    const { peers, services } = this.#recent;
    const keys = [address, ...services.of(address)];
    const wrong = received.find((peer) => !keys.some((key) => peers.of(key).has(peer)));
    if (wrong === plaintext) return `falls back to plaintext at ${address}`;
    return wrong && `accepts ${wrong} at ${address}, which it did not own`;
  }

  /** Call it when the world has passed a recovery check. */
  forgetOldStates(): void {
    this.policies.forgetOldPolicies();
    this.#recent = { peers: new Groups(), services: new Groups() };
    this.#remember();
  }

  get #livePods(): readonly StoredPod[] {
    const former = this.#former?.departure === 'terminating' ? [this.#former] : [];
    return [...this.#running.values(), ...former];
  }

  /** Returns the pods that a Service selects, or the newest pod with the address. */
  #podsAt(address: string): readonly Pod[] {
    const owner = this.#services.get(address);
    return owner === undefined
      ? this.#livePods.filter((pod) => pod.address === address).slice(0, 1)
      : this.#livePods.filter(({ app, namespace }) => namespace === owner && app === 'web');
  }

  #put(object: TestObject): void {
    putAll(this.api.objects, object);
    this.#remember();
  }

  #delete(kind: Kind, key: string): void {
    this.api.objects.delete(collections[kind].path, key);
    this.#remember();
  }

  #remember(): void {
    const { peers, services } = this.#recent;
    for (const address of [...podAddresses, ...serviceAddresses]) {
      const owner = this.#services.get(address);
      const meshed = this.#podsAt(address).filter(({ mode }) => mode !== 'none');
      if (owner !== undefined) services.add(address, owner);
      // The watch of policies lags too, so a sidecar may see these pods without any.
      for (const peer of [...this.#peersAt(address, () => false), ...idsOf(meshed)])
        peers.add(owner ?? address, peer);
    }
  }
}

function grantOf(pod: Pod) {
  return { path: new URL(idOf(pod)).pathname, dnsNames: [], federates: false };
}

function idsOf(pods: readonly Pod[]): string[] {
  return [...new Set(pods.map(idOf))].sort();
}
