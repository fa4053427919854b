// This folder models a cluster's namespaces, pods and Services, and derives the mesh destination table from them. It does no
// I/O, and a change recomputes only the rows that it affects.
import { isDeepStrictEqual } from 'node:util';
import { Groups } from '../../../common/collections/groups.ts';
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import { matchesRequirements, type LabelRequirement } from '../../../common/kube/label-selector.ts';
import { findOldNode } from '../../../mesh/webhook/old-nodes.ts';
import type { Kind } from '../../cluster/kinds.ts';
import { findRarestLabels } from '../../cluster/label-index.ts';
import { EndedPods } from './ended-pods.ts';
import {
  readNamespace,
  readPod,
  readService,
  type MeshNamespace,
  type Pod,
  type Service,
} from './facts.ts';

export type ObjectsView = Omit<MeshObjects, 'set' | 'setIds' | 'stale'>;

/** The objects as a report reads them. For a team, they are only a part of the cluster. */
export interface ReportObjects extends Pick<
  MeshObjects,
  | 'hasLegacySidecars'
  | 'supportsLegacySidecars'
  | 'idsOf'
  | 'podsOf'
  | 'podsMatching'
  | 'servicesOf'
  | 'findOwner'
> {
  readonly namespaces: ReadonlyMap<string, MeshNamespace>;
  readonly pods: ReadonlyMap<string, Pod>;
  readonly podsByNamespace: Pick<Groups<Pod>, 'of'>;
  readonly services: ReadonlyMap<string, Service>;
  readonly servicesByNamespace: Pick<Groups<Service>, 'of'>;
}

/** The namespaces, pods and Services of a cluster, indexed to find the table rows that a change affects. */
export class MeshObjects {
  readonly namespaces = new Map<string, MeshNamespace>();
  readonly pods = new Map<string, Pod>();
  readonly podsByNamespace = new Groups<Pod>();
  readonly services = new Map<string, Service>();
  readonly servicesByNamespace = new Groups<Service>();
  readonly nodeUids = new Map<string, string>();
  /** The nodes whose kubelet has no native sidecars. */
  readonly oldNodes = new Set<string>();
  /** The keys whose table rows may be out of date. `TableBuilder` drains them. */
  readonly stale = {
    namespaces: new Set<string>(),
    services: new Set<string>(),
    /** By the key of a headless Service: the pods that have joined it, left it or changed. */
    members: new Map<string, Set<string>>(),
    addresses: new Set<string>(),
    workloads: new Set<string>(),
  };
  readonly #ended = new EndedPods();
  readonly #ids = new Map<string, readonly string[]>();
  readonly #subjectsById = new Groups<string>();
  readonly #byAddress = new Groups<Pod | Service>();
  /** Services by node port, and by external address. */
  readonly #exposed = new Groups<Service>();
  readonly #podsByLabel = new Groups<Pod>();
  readonly #sidecarsByAccount = new Groups<Pod>();
  /** Each Service, indexed by one label of its selector. */
  readonly #servicesByLabel = new Groups<Service>();

  readonly supportsLegacySidecars: boolean;
  #legacySidecars = 0;

  constructor(supportsLegacySidecars = true) {
    this.supportsLegacySidecars = supportsLegacySidecars;
  }

  /** True while other pods adapt to a sidecar of version 0.2, whose mTLS connections carry no mark. */
  get hasLegacySidecars(): boolean {
    return this.supportsLegacySidecars && this.#legacySidecars > 0;
  }

  /** Stores the current version of an object; undefined means that it was deleted. */
  set(kind: Kind, key: string, object: KubeObject | undefined): void {
    if (kind === 'Pod') this.#setPod(key, object && readPod(key, object));
    else if (kind === 'Service')
      replace(this.services, key, object && readService(key, object), (verb, service) =>
        this.#indexService(verb, service),
      );
    else if (kind === 'Namespace')
      replace(this.namespaces, key, object && readNamespace(object), () =>
        this.stale.namespaces.add(key),
      );
    else if (kind === 'Node') replace(this.nodeUids, key, object?.metadata.uid);
    if (kind === 'Node') this.oldNodes[object && findOldNode(object) ? 'add' : 'delete'](key);
  }

  /** Stores the SPIFFE IDs that registration gives to `Pod/KEY` or `ServiceAccount/KEY`. */
  setIds(subject: string, ids: readonly string[]): void {
    replace(this.#ids, subject, ids.length > 0 ? ids : undefined, (verb, changed) => {
      for (const id of changed) this.#subjectsById[verb](id, subject);
      for (const pod of this.#podsOfSubject(subject)) {
        this.#touchServicesOf(pod);
        for (const address of pod.addresses) this.stale.addresses.add(address);
      }
    });
  }

  /** Returns the SPIFFE IDs that a pod's sidecar may present. The pod can only choose among its registered IDs. */
  idsOf({ key, account, sidecar }: Pod): string[] {
    return [`Pod/${key}`, `ServiceAccount/${account}`]
      .flatMap((subject) => this.#ids.get(subject) ?? [])
      .filter((id) => sidecar?.identity === 'default' || sidecar?.identity === id);
  }

  /** Returns true if registration gives a SPIFFE ID to other namespaces, and not to this one. */
  isOfOtherNamespace(id: string, namespace: string): boolean {
    const subjects = this.#subjectsById.of(id);
    return subjects.size > 0 && !subjects.values().some((one) => one.split('/')[1] === namespace);
  }

  /** Returns the MeshWorkload that has a SPIFFE ID, unless another MeshWorkload or a pod has it too. */
  findWorkloadById(id: string): Pod | undefined {
    let found: Pod | undefined;
    for (const subject of this.#subjectsById.of(id)) {
      for (const pod of this.#podsOfSubject(subject)) {
        if (!pod.isExternal || (found ?? pod) !== pod) return undefined;
        found = pod;
      }
    }
    return found;
  }

  podsOf(service: Service): Pod[] {
    const rarest = rarestLabel(service, this.#podsByLabel);
    // Kubernetes routes no Service to a MeshWorkload by its labels.
    return [...this.#podsByLabel.of(rarest)].filter(
      (pod) => !pod.isExternal && selects(service, pod),
    );
  }

  /** Returns the pods and MeshWorkloads of a namespace that a selector matches. */
  podsMatching(namespace: string, selector: readonly LabelRequirement[]): Pod[] {
    const podsWith = (label: string) => this.#podsByLabel.of(`${namespace} ${label}`);
    const labels = findRarestLabels(selector, (label) => podsWith(label).size);
    const candidates = labels?.flatMap((label) => [...podsWith(label)]) ?? [
      ...this.podsByNamespace.of(namespace),
    ];
    return candidates.filter((pod) => matchesRequirements(selector, pod.labels));
  }

  /** Returns the pod with this key, if the Service selects it. */
  findMember(service: Service, key: string): Pod | undefined {
    const pod = this.pods.get(key);
    return pod?.isExternal === false && selects(service, pod) ? pod : undefined;
  }

  servicesOf(pod: Pod): Service[] {
    if (pod.isExternal) return [];
    return labelKeys(pod.namespace, pod.labels)
      .flatMap((label) => [...this.#servicesByLabel.of(label)])
      .filter((service) => selects(service, pod));
  }

  /** Returns the Service or pod that has an address. A terminating pod may still list an address that a newer pod has. */
  findOwner(address: string): Pod | Service | undefined {
    const rank = (owner: Pod | Service) =>
      owner.kind === 'service' ? Number.MAX_VALUE : owner.isTerminating ? -1 : owner.createdMs;
    return [...this.#byAddress.of(address)].sort((a, b) => rank(a) - rank(b)).at(-1);
  }

  /** Returns the ended pod that had this address and this SPIFFE ID. */
  findEnded(address: string, id: string): Pod | undefined {
    const pod = this.#ended.find(address);
    return pod && this.idsOf(pod).includes(id) ? pod : undefined;
  }

  /** Returns the Service that a call reaches through an external address or, at any address, a node port. */
  findExposed(address: string, port: number): Service | undefined {
    const [atNodePort] = this.#exposed.of(String(port));
    const hasPort = ({ ports }: Service) => ports.some((one) => one.port === port);
    return this.#exposed.of(address).values().find(hasPort) ?? atNodePort;
  }

  #setPod(key: string, pod: Pod | undefined): void {
    const before = this.pods.get(key);
    if (before !== undefined && pod === undefined) this.#ended.add(before);
    replace(this.pods, key, pod, (verb, changed) => this.#indexPod(verb, changed));
  }

  #podsOfSubject(subject: string): Iterable<Pod> {
    const key = subject.slice(subject.indexOf('/') + 1);
    if (!subject.startsWith('Pod/')) return this.#sidecarsByAccount.of(key);
    const pod = this.pods.get(key);
    return pod === undefined ? [] : [pod];
  }

  #indexPod(verb: Verb, pod: Pod): void {
    this.podsByNamespace[verb](pod.namespace, pod);
    if (pod.isExternal) this.stale.workloads.add(pod.key);
    for (const label of labelKeys(pod.namespace, pod.labels)) this.#podsByLabel[verb](label, pod);
    if (pod.sidecar !== undefined) this.#sidecarsByAccount[verb](pod.account, pod);
    if (pod.sidecar?.protocol === 1) this.#legacySidecars += verb === 'add' ? 1 : -1;
    this.#indexAddresses(verb, pod);
    this.#touchServicesOf(pod);
  }

  #indexService(verb: Verb, service: Service): void {
    const all = labelKeys(service.namespace, service.selector);
    const labels =
      verb === 'add' && all.length > 0 ? [rarestLabel(service, this.#servicesByLabel)] : all;
    for (const label of labels) this.#servicesByLabel[verb](label, service);
    for (const port of service.nodePorts) this.#exposed[verb](String(port), service);
    for (const address of service.externalAddresses) this.#exposed[verb](address, service);
    this.servicesByNamespace[verb](service.namespace, service);
    this.#indexAddresses(verb, service);
    this.stale.services.add(service.key);
  }

  #indexAddresses(verb: Verb, owner: Pod | Service): void {
    for (const address of owner.addresses) {
      this.#byAddress[verb](address, owner);
      this.stale.addresses.add(address);
    }
  }

  #touchServicesOf(pod: Pod): void {
    const { services, members } = this.stale;
    for (const { key, addresses } of this.servicesOf(pod)) {
      if (addresses.length > 0) services.add(key);
      else members.set(key, (members.get(key) ?? new Set<string>()).add(pod.key));
    }
  }
}

type Verb = 'add' | 'delete';

function replace<T>(
  map: Map<string, T>,
  key: string,
  value: T | undefined,
  index?: (verb: Verb, value: T) => void,
): void {
  const before = map.get(key);
  if (isDeepStrictEqual(before, value)) return;
  if (value === undefined) map.delete(key);
  else map.set(key, value);
  if (before !== undefined) index?.('delete', before);
  if (value !== undefined) index?.('add', value);
}

function labelKeys(namespace: string, labels: Labels): string[] {
  return Object.entries(labels).map(([name, value]) => `${namespace} ${name}=${value}`);
}

function rarestLabel({ namespace, selector }: Service, among: Groups<unknown>): string {
  return (
    labelKeys(namespace, selector).sort((a, b) => among.of(a).size - among.of(b).size)[0] ?? ''
  );
}

function selects({ selector }: Service, { labels }: Pod): boolean {
  return Object.entries(selector).every(([name, value]) => labels[name] === value);
}
