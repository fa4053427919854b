import { repeat } from '../../common/lifecycle/repeat.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { FederationRelationship } from '../../common/spiffe/federation-relationship.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { ServerContext } from '../context.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { EnrolledClusters } from '../enrollment/clusters.ts';
import { CredentialBindings } from '../enrollment/credential-binding.ts';
import type { Feature } from './feature.ts';
import { agentMirror, type AgentIndex } from '../cache/agent-index.ts';
import { BlockIndex } from '../cache/block-index.ts';
import { ChangeFollower } from '../cache/change-follower.ts';
import { DatastoreContact } from '../cache/datastore-contact.ts';
import { EntryIndex } from '../cache/entry-index.ts';
import { entryMirror, notifying, observed, trustDomainMirror } from '../cache/mirrors.ts';
import { forgetOrigin, openDatastore } from './open-datastore.ts';
import { operatorReads, type OperatorReads } from '../cache/operator-reads.ts';
import { ProfileIndex, profileMirror } from '../cache/profile-index.ts';
import { WatchHub } from '../cache/watch/watch-hub.ts';

/** The datastore, and the in-memory indexes that follow its change log. */
export interface ServerCache extends Feature {
  readonly store: Datastore;
  readonly entries: EntryIndex;
  readonly agents: AgentIndex;
  readonly profiles: ProfileIndex;
  readonly blocks: BlockIndex;
  /** The clusters whose agents enroll by a profile; the node attestor adds them. */
  readonly clusters: EnrolledClusters;
  /** What each agent's credential is bound to, and whether that is still in force. */
  readonly bindings: CredentialBindings;
  readonly bundles: Map<TrustDomain, Bundle>;
  readonly relationships: Map<TrustDomain, FederationRelationship>;
  /** Called after a bundle or a relationship changed. */
  readonly federationListeners: Set<() => void>;
  /** The open watches of agents. */
  readonly watches: WatchHub;
  readonly follower: ChangeFollower;
  readonly contact: DatastoreContact;
  readonly reads: OperatorReads;
}

/**
 * Opens the datastore, loads the cache, and follows changes until the lifecycle ends. Waits while
 * the datastore is unreachable.
 */
export async function openCache(context: ServerContext): Promise<ServerCache> {
  const { clock, hostLinks, lifecycle, metrics } = context;
  const { changePollMs, changesKeptMs, trustDomain } = context.config;
  const log = context.log.child({ subsystem_name: 'datastore' });
  const contact = new DatastoreContact({ clock, log, metrics });
  const store = await openDatastore(context);
  const entries = new EntryIndex(trustDomain);
  const agents: AgentIndex = new Map();
  const profiles = new ProfileIndex();
  const clusters = new EnrolledClusters();
  const profileOf = (cluster: string) => clusters.profileOf(cluster);
  const bindings = new CredentialBindings({ agents, profiles, profileOf });
  const bundles = new Map<TrustDomain, Bundle>();
  const relationships = new Map<TrustDomain, FederationRelationship>();
  const federationListeners = new Set<() => void>();
  const notifyListeners = () => {
    for (const listener of federationListeners) listener();
  };
  const watches = new WatchHub({
    trustDomain,
    entries,
    agents,
    clock,
    mustReattest: (id) => {
      const agent = agents.get(id);
      return agent !== undefined && bindings.mustReattest(agent);
    },
  });
  const blocks = new BlockIndex(store.blocks);
  blocks.follow((ids) => {
    entries.setBlocked(ids);
    watches.entryObserver.read(undefined);
  });
  const bundleMirror = notifying(trustDomainMirror(bundles, store.bundles), notifyListeners);
  const follower = new ChangeFollower({
    changes: store.changes,
    mirrors: {
      block: blocks,
      // Profiles before agents: otherwise the agents of a new version look outdated for a moment.
      enrollment: observed(profileMirror(profiles, store.enrollment), watches.profileObserver),
      entry: observed(entryMirror(entries, store.entries), watches.entryObserver),
      agent: observed(agentMirror(agents, store.agents), watches.agentObserver),
      bundle: observed(bundleMirror, watches.bundleObserver),
      federation: notifying(trustDomainMirror(relationships, store.federation), notifyListeners),
    },
    clock,
    pollMs: changePollMs,
    contact,
  });
  await follower.start(lifecycle.signal);
  contact.answered();
  hostLinks.hasAgent = async (id) => (await store.agents.find(id)) !== undefined;
  const mirrored = { store, entries, agents, bundles, relationships, follower, contact };
  const pruneChanges = () => store.changes.prune(clock.now() - changesKeptMs);
  return {
    ...mirrored,
    profiles,
    blocks,
    clusters,
    bindings,
    federationListeners,
    watches,
    reads: operatorReads(mirrored, { clock, log, metrics }),
    pruning: [{ name: 'changes', everyMs: changesKeptMs / 2, run: pruneChanges }],
    onServing() {
      const probing = { clock, everyMs: changePollMs, signal: lifecycle.signal };
      void repeat(probing, () => contact.probe(store.leases));
      return forgetOrigin(store);
    },
  };
}
