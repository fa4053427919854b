// server/datastore defines the server's storage interface and implements it for SQLite and
// PostgreSQL. Both implementations must behave the same and pass the same test suite. A write to an
// entry, agent, bundle, relationship, profile or block appends to the change log in the same transaction.
// A released migration step never changes.

import type { Bundle, JwtAuthority, X509Authority } from '../../common/spiffe/bundle.ts';
import type { FederationRelationship } from '../../common/spiffe/federation-relationship.ts';
import type { RegistrationEntry } from '../../common/spiffe/registration-entry.ts';
import type { Selector } from '../../common/spiffe/selector.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { BlockStore } from './block-store.ts';
import type { EnrollmentClaim, EnrollmentProfile } from './enrollment-profile.ts';
import type { HistoryStore } from './history-store.ts';
import type { LeaseClaim, LeaseStore } from './lease-store.ts';
import type { ObservationStore } from './observation-store.ts';
import type { Agent, Page, PageRequest } from './records.ts';
import type { TakeoverStore } from './takeover.ts';
import type {
  BootstrapUse,
  FleetStore,
  ReviewerStore,
  TokenRefusal,
  TokenStore,
} from './token-store.ts';

export type { Agent, Page, PageRequest } from './records.ts';

/**
 * The server's persistent state. Each method is one complete transaction, so no transaction spans
 * an await outside the store. Methods throw STORAGE_FAILED when the database fails, and the
 * retryable STORAGE_UNAVAILABLE when it is unreachable, busy or full. Token use, the CA journal,
 * evictions and bans are on disk when the promise resolves. Other writes survive a crash of the
 * process, but not necessarily of the machine.
 */
export interface Datastore {
  readonly entries: EntryStore;
  readonly agents: AgentStore;
  readonly bundles: BundleStore;
  readonly federation: FederationStore;
  readonly journals: JournalStore;
  readonly enrollment: EnrollmentStore;
  readonly changes: ChangeLog;
  readonly tokens: TokenStore;
  readonly fleet: FleetStore;
  readonly reviewers: ReviewerStore;
  readonly leases: LeaseStore;
  readonly history: HistoryStore;
  readonly observations: ObservationStore;
  readonly blocks: BlockStore;
  readonly takeover: TakeoverStore;
  close(): Promise<void>;
}

/** How the wanted values are compared with a stored set, in the terms of SPIRE's API. */
export type MatchBehavior = 'exact' | 'subset' | 'superset' | 'any';

export interface SetFilter<T> {
  readonly match: MatchBehavior;
  readonly values: readonly T[];
}

/** An entry must match every field that is present. */
export interface EntryFilter {
  readonly spiffeId?: SpiffeId;
  readonly parentId?: SpiffeId;
  readonly hint?: string;
  readonly downstream?: boolean;
  readonly selectors?: SetFilter<Selector>;
  readonly federatesWith?: SetFilter<TrustDomain>;
}

/** An entry before the store assigns its creation time and revision. */
export type NewEntry = Omit<RegistrationEntry, 'createdAtMs' | 'revisionNumber'>;

export type CreateOutcome =
  | { readonly kind: 'created'; readonly entry: RegistrationEntry }
  /** An entry with the same SPIFFE ID, parent ID and selectors, or the same ID, is stored already. */
  | { readonly kind: 'similar' | 'id_taken'; readonly entry: RegistrationEntry }
  /** A trust domain it federates with has no stored bundle. */
  | { readonly kind: 'no_bundle'; readonly trustDomain: TrustDomain };

export type UpdateOutcome =
  | { readonly kind: 'updated'; readonly entry: RegistrationEntry }
  | { readonly kind: 'not_found' }
  | { readonly kind: 'refused'; readonly error: Error }
  | { readonly kind: 'no_bundle'; readonly trustDomain: TrustDomain };

export interface EntryUpdate {
  readonly id: string;
  /** Must be pure and synchronous. A throw rejects this update only. */
  readonly change: (stored: RegistrationEntry) => RegistrationEntry;
  /**
   * Set when only the origin changes, because a new revision would make agents renew their SVIDs.
   */
  readonly keepsRevision?: boolean;
}

/** A write with a `lease` throws FAILED_PRECONDITION and changes nothing unless the claim holds. */
export interface EntryStore {
  /** The outcomes are in the order of the entries; each entry is created as a whole or not at all. */
  create(
    entries: readonly NewEntry[],
    nowMs: number,
    lease?: LeaseClaim,
  ): Promise<readonly CreateOutcome[]>;
  /** Raises the revision number of each updated entry by one, also when nothing else changed. */
  update(
    updates: readonly EntryUpdate[],
    nowMs: number,
    lease?: LeaseClaim,
  ): Promise<readonly UpdateOutcome[]>;
  /** Returns, for each ID, whether the entry existed. */
  delete(ids: readonly string[], nowMs: number, lease?: LeaseClaim): Promise<readonly boolean[]>;
  find(id: string): Promise<RegistrationEntry | undefined>;
  findAll(ids: readonly string[]): Promise<readonly RegistrationEntry[]>;
  /** Throws INVALID_ARGUMENT for an invalid page token. */
  list(filter: EntryFilter, page: PageRequest): Promise<Page<RegistrationEntry>>;
  count(filter: EntryFilter): Promise<number>;
  /** Deletes at most `limit` entries that expired before `nowMs`; returns them. */
  prune(nowMs: number, limit: number): Promise<readonly RegistrationEntry[]>;
}

export interface AgentFilter {
  readonly attestationType?: string;
  readonly banned?: boolean;
  readonly canReattest?: boolean;
  readonly expiresBeforeMs?: number;
  readonly selectors?: SetFilter<Selector>;
}

export interface AttestationRecord {
  readonly spiffeId: SpiffeId;
  readonly attestationType: string;
  readonly serialNumber: string;
  readonly expiresAtMs: number;
  readonly canReattest: boolean;
  readonly selectors: readonly Selector[];
  /** Only creates the agent; never replaces an existing one. */
  readonly isFirstUseOnly?: boolean;
  /**
   * The enrollment profile that admits the agent. When absent, the agent is stored without a
   * profile.
   */
  readonly enrollment?: EnrollmentClaim;
}

/** SHA-256 of a join token; the token itself is never stored. */
export type TokenHash = Uint8Array;

export interface JoinToken {
  readonly hash: TokenHash;
  readonly expiresAtMs: number;
  /**
   * An entry that gives the node a second ID. It is created only when the token is used, because
   * its parent ID contains the token.
   */
  readonly alias?: { readonly entryId: string; readonly spiffeId: SpiffeId };
}

export type AttestOutcome =
  | 'attested'
  | 'banned'
  /** The record is first-use only, and the agent already exists, banned or not. */
  | 'attested_before'
  | TokenRefusal
  /** The version of the enrollment profile is not in force any more. */
  | 'profile_changed'
  /** Another pod on the node has an identity, and that pod is not known to have ended. */
  | 'node_taken'
  /** The token already enrolled another agent, and the profile has a replay limit. */
  | 'token_replayed'
  /** The token predates a database restore, so an earlier use may have been lost. */
  | 'token_before_restore';

export interface AgentStore {
  /** Creates or renews an agent and replaces its selectors. The attestation type of a known agent is kept. */
  attest(record: AttestationRecord, nowMs: number): Promise<AttestOutcome>;
  /** Atomically consumes a join token, records the agent and creates the alias. */
  consumeTokenAndAttest(
    token: TokenHash,
    record: AttestationRecord,
    nowMs: number,
  ): Promise<AttestOutcome>;
  /** As `consumeTokenAndAttest`, with a token that is stored under the pepper. */
  useTokenAndAttest(
    token: BootstrapUse,
    record: AttestationRecord,
    nowMs: number,
  ): Promise<AttestOutcome>;
  /** Returns false when the token already exists. */
  createJoinToken(token: JoinToken): Promise<boolean>;
  findJoinToken(hash: TokenHash): Promise<JoinToken | undefined>;
  /** Returns how many tokens were deleted. */
  pruneJoinTokens(nowMs: number): Promise<number>;

  find(id: SpiffeId): Promise<Agent | undefined>;
  findAll(ids: readonly SpiffeId[]): Promise<readonly Agent[]>;
  list(filter: AgentFilter, page: PageRequest): Promise<Page<Agent>>;
  count(filter: AgentFilter): Promise<number>;
  /**
   * Stores a renewed X509-SVID next to the active one. Returns false when the agent is unknown or
   * banned.
   */
  setRenewal(
    id: SpiffeId,
    serialNumber: string,
    expiresAtMs: number,
    nowMs: number,
  ): Promise<boolean>;
  /**
   * Makes the renewed X509-SVID with this serial number the active one. Returns false when it is
   * unknown.
   */
  promote(id: SpiffeId, serialNumber: string, nowMs: number): Promise<boolean>;
  /** Postpones the expiry of the active X509-SVID. Returns false unless that has this serial number and expires earlier. */
  setExpiry(
    id: SpiffeId,
    serialNumber: string,
    expiresAtMs: number,
    nowMs: number,
  ): Promise<boolean>;
  setVersion(id: SpiffeId, version: string, nowMs: number): Promise<boolean>;
  /** Deletes the agent, and the alias entry of its join token. */
  delete(id: SpiffeId, nowMs: number): Promise<boolean>;
  /** Empties both serial numbers. */
  ban(id: SpiffeId, nowMs: number): Promise<boolean>;
  /** Deletes at most `limit` agents, never banned ones, that expired before `expiredBeforeMs`. */
  prune(options: AgentPruning, nowMs: number): Promise<readonly SpiffeId[]>;
}

export interface AgentPruning {
  readonly expiredBeforeMs: number;
  /** Also prunes agents that cannot re-attest. */
  readonly includeTofu: boolean;
  readonly limit: number;
}

/** Which parts of a stored bundle an update replaces. */
export type BundleParts = Partial<Omit<Bundle, 'trustDomain'>>;

export type BundleDeleteMode = 'restrict' | 'dissociate' | 'delete';
export type BundleDeleteOutcome =
  | { readonly kind: 'deleted' | 'not_found' }
  | { readonly kind: 'in_use'; readonly entries: number };

export interface BundleStore {
  find(trustDomain: TrustDomain): Promise<Bundle | undefined>;
  list(page: PageRequest): Promise<Page<Bundle>>;
  count(): Promise<number>;
  /** Returns false when the trust domain already has a bundle. */
  create(bundle: Bundle, nowMs: number): Promise<boolean>;
  /** Creates or replaces. */
  set(bundle: Bundle, nowMs: number): Promise<void>;
  /** The updated bundle, or undefined when there is none. */
  update(trustDomain: TrustDomain, parts: BundleParts, nowMs: number): Promise<Bundle | undefined>;
  delete(
    trustDomain: TrustDomain,
    mode: BundleDeleteMode,
    nowMs: number,
  ): Promise<BundleDeleteOutcome>;
  /**
   * Reads, changes and writes a bundle in one transaction. `change` is pure and synchronous, gets an
   * empty bundle when there is none, and returns undefined to leave it; otherwise the sequence number
   * grows by one. Returns what is stored afterwards.
   */
  change(
    trustDomain: TrustDomain,
    change: (stored: Bundle) => BundleAuthorities | undefined,
    nowMs: number,
  ): Promise<Bundle>;
}

export interface BundleAuthorities {
  readonly x509Authorities: readonly X509Authority[];
  readonly jwtAuthorities: readonly JwtAuthority[];
}

/** Which parts of a stored relationship an update replaces. */
export type RelationshipParts = Partial<Omit<FederationRelationship, 'trustDomain'>>;

/**
 * Federation relationships created through the API. Those in the configuration file are not stored.
 */
export interface FederationStore {
  find(trustDomain: TrustDomain): Promise<FederationRelationship | undefined>;
  list(page: PageRequest): Promise<Page<FederationRelationship>>;
  /**
   * Creates the relationship and sets the bundle, if given. Returns false and stores nothing when
   * the relationship exists.
   */
  create(
    relationship: FederationRelationship,
    bundle: Bundle | undefined,
    nowMs: number,
  ): Promise<boolean>;
  /**
   * Updates the relationship and sets the bundle, if given. Returns the result, or undefined when
   * there is no relationship.
   */
  update(
    trustDomain: TrustDomain,
    parts: RelationshipParts,
    bundle: Bundle | undefined,
    nowMs: number,
  ): Promise<FederationRelationship | undefined>;
  /** Returns whether the relationship existed. The trust domain's bundle is kept. */
  delete(trustDomain: TrustDomain, nowMs: number): Promise<boolean>;
}

/** Stores one journal of authorities per server. server/ca defines the content. */
export interface JournalStore {
  findByActiveAuthority(authorityId: string): Promise<StoredJournal | undefined>;
  /** Creates a row when `id` is undefined; returns the row's id. */
  save(
    id: number | undefined,
    activeAuthorityId: string,
    data: Uint8Array,
    nowMs: number,
  ): Promise<number>;
  list(page: PageRequest): Promise<Page<StoredJournal>>;
  /** Deletes journals that no server wrote to since `beforeMs`; returns how many. */
  prune(beforeMs: number): Promise<number>;
}

export interface StoredJournal {
  readonly id: number;
  readonly activeAuthorityId: string;
  readonly data: Uint8Array;
}

/** Stores all versions of the enrollment profiles, and the used tokens that replay limits track. */
export interface EnrollmentStore {
  /** All versions, oldest first. */
  find(name: string): Promise<readonly EnrollmentProfile[]>;
  list(page: PageRequest): Promise<Page<EnrollmentProfile>>;
  /**
   * Reads all versions of a profile and writes what `decide` returns, in that order, in one
   * transaction. `decide` must be pure and synchronous, and may throw. The database protects a
   * version in force: it may gain digests and change its state, but never lose a digest or change
   * its rules.
   */
  change(
    name: string,
    decide: (stored: readonly EnrollmentProfile[]) => readonly EnrollmentProfile[],
    nowMs: number,
  ): Promise<void>;
  /** Agents with an unexpired X509-SVID that were enrolled on this node. */
  findOnNode(cluster: string, nodeUid: string, nowMs: number): Promise<readonly Agent[]>;
  /** Deletes the records of expired tokens. Returns how many. */
  pruneUses(nowMs: number): Promise<number>;
}

export type ChangeKind = 'entry' | 'agent' | 'bundle' | 'federation' | 'enrollment' | 'block';

/** Records that something was created, updated or deleted. Read the record to find out which. */
export interface Change {
  /** Grows with every change, in the order in which changes became visible. */
  readonly revision: number;
  readonly kind: ChangeKind;
  /** Entry ID, SPIFFE ID, trust domain name or profile name. */
  readonly key: string;
}

export interface ChangeLog {
  /** The newest revision; 0 for a new database. */
  revision(): Promise<number>;
  /**
   * Returns undefined when changes after `revision` were pruned; the follower must then reload
   * everything.
   */
  since(revision: number, limit: number): Promise<readonly Change[] | undefined>;
  /**
   * Calls `listener` after changes become visible, possibly late for other servers' changes.
   * Returns a function that unsubscribes.
   */
  subscribe(listener: () => void): () => void;
  prune(beforeMs: number): Promise<number>;
}
