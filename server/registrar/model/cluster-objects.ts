import { isDeepStrictEqual } from 'node:util';
import { Groups } from '../../../common/collections/groups.ts';
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import { matchesLabels } from '../../../common/kube/label-selector.ts';
import type { Kind, ResourceKind } from '../../cluster/kinds.ts';
import type { ClusterSettings } from '../registrar-config.ts';
import { membersReadBy, readPod, defaultMembers, type Pod } from './pod.ts';
import { findClassMismatch, readResource, type PodRule, type Resource } from './resource.ts';

interface Slice {
  readonly namespace: string;
  readonly service: string;
  readonly podUids: readonly string[];
}

/** The known objects of a cluster, indexed so that each change marks only the affected subjects as stale. */
export class ClusterObjects {
  readonly settings: ClusterSettings;
  readonly namespaces = new Map<string, Labels>();
  readonly nodes = new Map<string, KubeObject>();
  readonly accountsByNamespace = new Groups<string>();
  readonly pods = new Map<string, Pod>();
  readonly podsByUid = new Map<string, Pod>();
  readonly podsByAccount = new Groups<Pod>();
  readonly slicesByPodUid = new Groups<Slice>();
  /** By kind, then by name. */
  readonly resources: Readonly<Record<ResourceKind, Map<string, Resource>>> = {
    ClusterSPIFFEID: new Map(),
    ClusterStaticEntry: new Map(),
    ClusterFederatedTrustDomain: new Map(),
  };
  /** Why each ClusterSPIFFEID of another class is ignored, by name. Only explanations read this. */
  readonly classMismatches = new Map<string, string>();
  /** Subjects, as `KIND/KEY`, whose desired entries may be out of date. `Model.refresh` drains the set. */
  readonly stale = new Set<string>();
  /** The pod fields that are kept. The set is replaced when a template needs more; pods must then be listed again. */
  podMembers = defaultMembers;
  readonly #slices = new Map<string, Slice>();
  readonly #podsByNamespace = new Groups<Pod>();
  readonly #podsByNode = new Groups<Pod>();

  constructor(settings: ClusterSettings) {
    this.settings = settings;
  }

  /** Stores the current version of an object; undefined means that it was deleted. */
  set(kind: Kind, key: string, object: KubeObject | undefined): void {
    if (kind === 'ClusterSPIFFEID')
      put(this.classMismatches, key, object && findClassMismatch(object, this.settings));
    if (kind === 'Pod') this.#setPod(key, object && readPod(key, object, this.podMembers));
    else if (kind === 'Namespace')
      this.#setNamespace(key, object && (object.metadata.labels ?? {}));
    else if (kind === 'ServiceAccount') this.#setAccount(key, object !== undefined);
    else if (kind === 'Node') this.#setNode(key, object && readNode(object));
    else if (kind === 'EndpointSlice') this.#setSlice(key, object && readSlice(object));
    else if (kind !== 'Service')
      this.#setResource(kind, key, object && readResource(kind, object, this.settings));
  }

  #setPod(key: string, pod: Pod | undefined): void {
    const before = this.pods.get(key);
    if (!replace(this.pods, key, pod)) return;
    if (before !== undefined) this.#indexPod('delete', before);
    if (pod !== undefined) this.#indexPod('add', pod);
  }

  #indexPod(verb: 'add' | 'delete', pod: Pod): void {
    put(this.podsByUid, pod.metadata.uid, verb === 'add' ? pod : undefined);
    if (pod.external === undefined) this.podsByAccount[verb](pod.account, pod);
    this.#podsByNamespace[verb](pod.namespace, pod);
    this.#podsByNode[verb](pod.node, pod);
    this.#touchPods([pod]);
    this.#touchAccount(pod.account);
  }

  #setNamespace(name: string, labels: Labels | undefined): void {
    if (!replace(this.namespaces, name, labels)) return;
    const pods = this.#podsByNamespace.of(name);
    this.#touchPods(pods);
    for (const { account } of pods) this.#touchAccount(account);
    for (const account of this.accountsByNamespace.of(name)) this.#touchAccount(account);
  }

  #setAccount(key: string, exists: boolean): void {
    this.accountsByNamespace[exists ? 'add' : 'delete'](key.slice(0, key.indexOf('/')), key);
    this.#touchAccount(key);
  }

  #setNode(name: string, node: KubeObject | undefined): void {
    if (!replace(this.nodes, name, node)) return;
    this.stale.add(`Node/${name}`);
    this.#touchPods(this.#podsByNode.of(name));
  }

  #setSlice(key: string, slice: Slice | undefined): void {
    const before = this.#slices.get(key);
    if (!replace(this.#slices, key, slice)) return;
    before?.podUids.forEach((uid) => this.slicesByPodUid.delete(uid, before));
    slice?.podUids.forEach((uid) => this.slicesByPodUid.add(uid, slice));
    const [old, fresh] = [new Set(before?.podUids), new Set(slice?.podUids)];
    const affected =
      before?.service === slice?.service ? old.symmetricDifference(fresh) : old.union(fresh);
    this.#touchPods([...affected].flatMap((uid) => this.podsByUid.get(uid) ?? []));
  }

  #setResource(kind: ResourceKind, name: string, resource: Resource | undefined): void {
    const before = this.resources[kind].get(name);
    const formerPods = before?.pods ?? before?.formerPods;
    put(
      this.resources[kind],
      name,
      resource?.error === undefined ? resource : { ...resource, formerPods },
    );
    if (
      before?.rank === resource?.rank &&
      isDeepStrictEqual(before?.object.spec, resource?.object.spec)
    )
      return;
    this.stale.add(`${kind}/${name}`);
    for (const [namespace, labels] of this.namespaces) {
      const selects = (rule?: PodRule) =>
        rule !== undefined && matchesLabels(rule.namespaceSelector, labels);
      if (selects(formerPods) || selects(resource?.pods))
        this.#touchPods(this.#podsByNamespace.of(namespace));
    }
    const needed = resource?.pods && membersReadBy(resource.pods);
    if (needed?.isSubsetOf(this.podMembers) === false)
      this.podMembers = this.podMembers.union(needed);
  }

  #touchPods(pods: Iterable<Pod>): void {
    for (const { key } of pods) this.stale.add(`Pod/${key}`);
  }

  #touchAccount(key: string): void {
    if (key !== '') this.stale.add(`ServiceAccount/${key}`);
  }
}

/** Drops the fields that change with each node heartbeat. */
function readNode({ metadata, spec = {}, external }: KubeObject): KubeObject {
  const stable = { ...metadata, resourceVersion: '', managedFields: undefined };
  return { metadata: stable, spec, ...(external !== undefined && { external }) };
}

function readSlice({
  metadata: { namespace = '', labels },
  endpoints,
}: KubeObject): Slice | undefined {
  const service = labels?.['kubernetes.io/service-name'];
  if (service === undefined || !Array.isArray(endpoints)) return undefined;
  const podUids = (endpoints as { targetRef?: { kind?: string; uid?: string } }[]).flatMap(
    ({ targetRef }) => (targetRef?.kind === 'Pod' ? (targetRef.uid ?? []) : []),
  );
  return { namespace, service, podUids };
}

/** Stores the value and returns true, unless the map already holds an equal one. */
function replace<T>(map: Map<string, T>, key: string, value: T | undefined): boolean {
  if (isDeepStrictEqual(map.get(key), value)) return false;
  put(map, key, value);
  return true;
}

function put<T>(map: Map<string, T>, key: string, value: T | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}
