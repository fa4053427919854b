import type { ManagedKey } from '../../common/keymanager/key-manager.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { KeyType } from '../../common/x509/keys.ts';
import type { Authority, NewAuthority, SlotAssignment, Slot } from './authority.ts';
import type { Authorities } from './bundle-store.ts';
import type { AuthorityKind, JournalEntry } from './journal.ts';

/** The parts of rotation that differ between X.509 and JWT authorities. */
export interface KindRules<T extends Authority> {
  readonly kind: AuthorityKind;
  /** The name in error messages, such as `X.509 authority`. */
  readonly label: string;
  readonly keyType: KeyType;
  /** Whether the authority has a not-before time, before which peers reject what it signs. */
  readonly isDated: boolean;
  /** Returns SPIRE's key manager ID for a slot. */
  keyId(slot: Slot): string;
  /** Creates and validates an authority for a new key. */
  create(key: ManagedKey, nowMs: number): Promise<Created<T>>;
  /** Returns the DER data that the journal stores for the authority. */
  chainOf(authority: T): readonly Uint8Array[];
  /** Rebuilds an authority from its journal entry. Returns undefined when `key` is not its key. */
  restore(entry: JournalEntry, key: ManagedKey): NewAuthority<T> | undefined;
  place(authority: NewAuthority<T>, place: SlotAssignment): T;
  /** Returns whether peers with this bundle trust the authority. */
  trustOf(bundle: Bundle, authority: T): Trust;
  /** Explains the trust `unknown`, for the log. */
  whyUnknown(bundle: Bundle, authority: T): string;
  /** Returns the bundle's items of this kind. */
  items(bundle: Bundle): readonly BundleItem[];
  /** `taint` marks one item of the bundle as tainted; `remove` drops it. */
  taint(bundle: Bundle, authorityId: string): Authorities;
  remove(bundle: Bundle, authorityId: string): Authorities;
}

/**
 * `trusted`: peers with the bundle trust what the authority signs. `tainted`: they still do, but
 * must replace it. `unknown`: the authority does not chain to the bundle.
 */
export type Trust = 'trusted' | 'tainted' | 'unknown';

/** An authority's item in the bundle: X.509 root or JWT key. */
export interface BundleItem {
  readonly authorityId: string;
  readonly notAfterMs: number;
  readonly tainted: boolean;
}

export interface Created<T extends Authority> {
  readonly authority: NewAuthority<T>;
  /** When the authority's trust anchor entered the bundle. Undefined when `publish` adds it. */
  readonly knownSinceMs?: number;
  /** Returns the bundle with the trust anchors added, or undefined when it already has them. */
  publish(bundle: Bundle): Authorities | undefined;
}
