// This folder builds the reports behind the `mesh` commands, the console and pod events. Reports only read the mesh's state, and
// an agent can report connections only for the pods on its own node.
import {
  isOutbound,
  isPlausible,
  joinsReplicas,
  keyOfTotal,
  keepTotal,
  outcomes,
  takeReplicas,
  type ConnectionTotal,
} from '../../../mesh/connections/connection-total.ts';
import { RecentPods } from '../../../mesh/connections/recent-pods.ts';
import type { Pod, Service } from '../model/facts.ts';
import type { ObjectsView } from '../model/mesh-objects.ts';
import { resetsPlaintext } from '../model/plaintext-networks.ts';
import { SharedEnds, type End } from './shared-ends.ts';

export interface Connection extends Pick<
  ConnectionTotal,
  'port' | 'outcome' | 'detail' | 'count' | 'last_seen_ms' | 'hides_client_address'
> {
  readonly from: End;
  readonly to: End;
  /** Of a stored plaintext connection: when it last came from other addresses or networks. The empty one was not kept. */
  readonly earlierNetworks?: Readonly<Record<string, number>> | undefined;
  /** Of a stored connection to an HTTP port: the digest of the rules that its requests were judged by. */
  readonly requestRules?: string | undefined;
  /** When it was last seen under other rules, or none. */
  readonly otherRulesUntilMs?: number | undefined;
}

/** `mesh.proto` explains the fields. */
export type ReportedTotal = ConnectionTotal & {
  readonly added?: number;
  readonly overflowed?: boolean;
};

/** A total that was accepted. */
export interface Report {
  /** The pod whose sidecar saw the connections. */
  readonly pod: Pod;
  readonly connection: Connection;
  /** How many of them were not reported before. */
  readonly added: number;
  readonly isOverflowed: boolean;
}

/** The newest connections that agents reported to this server, pod by pod, with names in place of addresses. */
export class ConnectionLog {
  readonly #objects: ObjectsView;
  readonly #ends: SharedEnds;
  /** By pod, so that one busy pod cannot push out the others. */
  readonly #pods = new RecentPods<Map<string, Connection>>(maxBytes);

  constructor(objects: ObjectsView, ends = new SharedEnds()) {
    this.#ends = ends;
    this.#objects = objects;
  }

  /** Records a total. Returns undefined if it is malformed, or its pod is not on the reporting node. */
  add(nodeUid: string, total: ReportedTotal): Report | undefined {
    const { pods, nodeUids } = this.#objects;
    const pod = pods.get(total.pod);
    if (pod === undefined || nodeUids.get(pod.node) !== nodeUid || !isWellFormed(total))
      return undefined;
    const { port, outcome, count, added = 0, overflowed = false } = total;
    const ofPod = this.#pods.get(pod.key) ?? new Map<string, Connection>();
    const isJoined = joinsReplicas(total, ofPod);
    const key = keyOfTotal({ ...total, all_replicas: isJoined });
    const before = ofPod.get(key) ?? (isJoined ? sumOf(takeReplicas(total, ofPod)) : undefined);
    const isStolen = this.#objects.isOfOtherNamespace(total.own_id, pod.namespace);
    const own = endOf(pod, isStolen ? '' : total.own_id);
    const owner = this.#findOwner(total);
    const known = owner === undefined ? before?.[isOutbound(outcome) ? 'to' : 'from'] : undefined;
    const other =
      known !== undefined && known.kind !== 'unknown'
        ? known
        : endOf(owner ?? this.#findByIdentity(total), total.peer_id);
    const [from, to] = isOutbound(outcome) ? [own, other] : [withAddress(other, total), own];
    const connection = {
      from: this.#ends.share(from),
      to: this.#ends.share(to),
      port,
      outcome,
      detail: detailOf(pod, total),
      count,
      last_seen_ms: total.last_seen_ms,
      hides_client_address: total.hides_client_address === true,
    };
    // An agent before 0.6 counts each replica apart, so only its increments can be added up.
    const isPart = isJoined && total.all_replicas !== true && before !== undefined;
    const kept = isPart
      ? { ...connection, count: Math.max(count, before.count + added) }
      : connection;
    keepTotal(ofPod, key, kept);
    this.#pods.set(pod.key, ofPod, bytesOf(ofPod));
    // An agent that missed the answer to a report sends its increments again. One that restarted counts from zero.
    const unseen =
      isPart || before === undefined || before.count > count ? count : count - before.count;
    return { pod, connection, added: Math.min(added, unseen), isOverflowed: overflowed };
  }

  /** Returns the connections that the pods of a namespace reported; for the empty one, all. */
  reportedIn(namespace: string): Connection[] {
    return [...this.#pods.values(namespace).flatMap((ofPod) => ofPod.values())];
  }

  /** Returns the MeshWorkload with the peer's SPIFFE ID, or else the ended pod that made the call. */
  #findByIdentity({
    address,
    peer_id: id,
    last_seen_ms: lastMs,
  }: ConnectionTotal): Pod | undefined {
    const ended = this.#objects.findEnded(address, id);
    const hasExisted = ended !== undefined && ended.createdMs <= lastMs;
    return this.#objects.findWorkloadById(id) ?? (hasExisted ? ended : undefined);
  }

  /**
   * Returns the owner of the address, unless it is a pod created after the connection. The programs of one machine share
   * an address, so a MeshWorkload also does not count if the peer was verified with another ID.
   */
  #findOwner({
    address,
    port,
    outcome,
    peer_id: peerId,
    last_seen_ms: lastSeenMs,
  }: ConnectionTotal): Pod | Service | undefined {
    const owner = this.#objects.findOwner(address);
    if (owner === undefined && isOutbound(outcome)) return this.#objects.findExposed(address, port);
    if (owner?.kind !== 'pod') return owner;
    const isOther =
      owner.isExternal && peerId !== '' && !this.#objects.idsOf(owner).includes(peerId);
    return isOther || owner.createdMs > lastSeenMs ? undefined : owner;
  }
}

/** A sidecar reports a call as sent, although the pod's rules reset it afterwards. */
function detailOf(pod: Pod, { outcome, address, port, detail }: ConnectionTotal): string {
  return outcome === 'sent_plain' && detail === '' && resetsPlaintext(pod, address, port)
    ? 'reset by sigil/plaintext-networks, unless it was TLS'
    : detail;
}

function sumOf(replicas: readonly Connection[]): Connection | undefined {
  const newest = replicas.at(-1);
  return newest && { ...newest, count: replicas.reduce((sum, { count }) => sum + count, 0) };
}

function withAddress(caller: End, { address, peer_id: peerId }: ConnectionTotal): End {
  return peerId === '' && address !== '' ? { ...caller, address } : caller;
}

function endOf(owner: Pod | Service | undefined, spiffeId: string): End {
  return {
    kind: owner?.kind ?? 'unknown',
    name: owner?.key ?? '',
    workload: owner?.kind === 'pod' ? owner.workload : '',
    spiffe_id: spiffeId,
  };
}

/** An agent of version 0.3 passes on whatever its sidecars log. */
function isWellFormed(total: ConnectionTotal): boolean {
  return (
    outcomes.some((known) => known === total.outcome) &&
    total.address.length <= 45 &&
    isPlausible([total.own_id, total.peer_id], total) &&
    total.last_seen_ms < 8e15
  );
}

/** Estimates the memory used if no end is shared. The key repeats one of the IDs. */
function bytesOf(connections: ReadonlyMap<string, Connection>): number {
  let bytes = 0;
  for (const { from, to } of connections.values())
    bytes += 400 + 2 * (from.spiffe_id.length + to.spiffe_id.length);
  return bytes;
}

const maxBytes = { namespace: 48 * 1024 * 1024, total: 96 * 1024 * 1024 };
