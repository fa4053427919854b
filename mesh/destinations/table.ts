// The mesh destination table: the addresses that take mTLS, the SPIFFE IDs that may answer there, and the resolved
// policies. The server builds it and each agent mirrors it. Its version depends only on its rows, so all servers
// agree on it.
import { hash } from 'node:crypto';
import {
  expandPolicies,
  referencesOf,
  type CallerSet,
  type CompactPolicy,
  type NamespacePolicies,
} from '../policy/compact-policy.ts';
import { contentOf } from '../policy/digest.ts';
import { Buckets } from './buckets.ts';

/** An address that sidecars call with mTLS, and the SPIFFE IDs that may answer there. */
export interface Destination {
  readonly namespace: string;
  readonly address: string;
  readonly port: number;
  readonly spiffe_ids: readonly string[];
  /** True if callers send their HTTP requests over a pool of kept connections. */
  readonly is_pooled?: boolean;
  /** Further ALPN names that callers offer, for a server that terminates mTLS itself. */
  readonly alpn?: readonly string[];
}

/** The namespaces whose destinations the sidecars of one namespace get. */
interface Scope {
  readonly namespaces: readonly string[];
}

/** An address of a pod that has a sidecar. */
interface PodAddress {
  readonly namespace: string;
  readonly address: string;
  readonly spiffe_ids: readonly string[];
  /** The ports that take no mTLS, as `portsText` writes them. */
  readonly plaintext_ports: string;
}

/** A row with only a key removes the row of that key. */
export interface Row {
  readonly key: string;
  readonly destination?: Destination | null;
  readonly scope?: Scope | null;
  readonly pod?: PodAddress | null;
  /** The labels of a MeshWorkload, each as `KEY=VALUE`. */
  readonly workload?: { readonly labels: readonly string[] } | null;
  readonly enforced?: NamespacePolicies | null;
  readonly callers?: CallerSet | null;
  readonly all_sidecars_marked?: boolean;
  readonly is_stale?: boolean;
  readonly blocked_ids?: readonly string[];
}

/** Returns how long an agent's table may have been out of date: 0 while it is current, and Infinity if it never was. */
export type TableAge = () => number;

/** Returns a destination's key. It has no colon, because it also names a listener in Envoy's statistics. */
export function destinationKey(address: string, port: number): string {
  return `${address.replaceAll(':', '.')}_${port}`;
}

export function scopeKey(namespace: string): string {
  return `scope/${namespace}`;
}

export function podKey(address: string): string {
  return `pod/${address}`;
}

/** The key of the row `all_sidecars_marked`. Without it, as with a server of 0.2, sidecars inspect every connection. */
export const markedKey = 'marked';

/** The key of the row `is_stale`. */
export const staleKey = 'stale';

/** The key of the row `blocked_ids`. */
export const blockedKey = 'blocked';

/**
 * The key of a second row with `blocked_ids`. These end in a slash, and are prefixes of the callers that only an enforcing
 * policy can allow. An agent of 0.5 ignores the row, but knows the field, and so computes the same version.
 */
export const namedOnlyKey = 'named-only';

/** The hint of a MeshWorkload's entry is this prefix followed by `NAMESPACE/NAME`. The agent recognises the workload's sidecar by it. */
export const workloadHintPrefix = 'sigil-mesh:';

export function workloadKey(pod: string): string {
  return `workload/${pod}`;
}

export function policyKey(namespace: string): string {
  return `policy/${namespace}`;
}

export function clusterPolicyKey(name: string): string {
  return `cluster-policy/${name}`;
}

export function callersKey(namespace: string): string {
  return `callers/${namespace}`;
}

/** Returns true for a row that takes effect only through the policies that refer to it. */
export function isSharedKey(key: string): boolean {
  return key.startsWith(clusterPolicyKey('')) || key.startsWith(callersKey(''));
}

/** `storedKeys` are those of the changed rows. `keys` also has each row that was read with `get` and refers to one of them. */
type Listener = (keys: readonly string[], storedKeys: readonly string[]) => void;

/** The table of a cluster's mesh, as the server builds it and each agent mirrors it. */
export class Table {
  readonly buckets = new Buckets();
  readonly #rows = new Map<string, Row>();
  /** The rows of policies that were read. Each comes after those to which it refers. */
  readonly #expanded = new Map<string, { readonly row: Row; readonly references: Set<string> }>();
  readonly #listeners = new Set<Listener>();
  #digest = 0n;
  #isComplete = false;

  /** A digest of the rows; empty until the first change. */
  get version(): string {
    return this.#isComplete ? this.#digest.toString(36) : '';
  }

  get size(): number {
    return this.#rows.size;
  }

  keys(): Iterable<string> {
    return this.#rows.keys();
  }

  /** Returns a row with its policies expanded. An agent so expands only those of its own sidecars' namespaces. */
  get(key: string): Row | undefined {
    const stored = this.#rows.get(key);
    if (!stored?.enforced) return stored;
    const expanded = this.#expanded.get(key) ?? {
      row: { key, enforced: expandPolicies(stored.enforced, (shared) => this.get(shared)) },
      references: new Set(referencesOf(stored.enforced)),
    };
    this.#expanded.set(key, expanded);
    return expanded.row;
  }

  /** Returns a row as it is sent, with its references to shared rows. */
  getStored(key: string): Row | undefined {
    return this.#rows.get(key);
  }

  /** Returns the destination with this key, if it is in the namespace's scope. */
  findFor(namespace: string, key: string): Destination | undefined {
    const destination = this.get(key)?.destination ?? undefined;
    return destination && this.isInScope(namespace, destination) ? destination : undefined;
  }

  /** Returns true if the sidecars of the namespace get this destination or pod address. */
  isInScope(namespace: string, target: { readonly namespace: string }): boolean {
    return this.get(scopeKey(namespace))?.scope?.namespaces.includes(target.namespace) !== false;
  }

  /** Calls `listener` with the changed keys after each change. */
  follow(listener: Listener): void {
    this.#listeners.add(listener);
  }

  /** Applies all rows at once. The first change must contain the whole table. */
  change(rows: Iterable<Row>): void {
    const keys: string[] = [];
    for (const row of rows) {
      const digest = digestOf(row);
      const difference = digest ^ digestOf(this.#rows.get(row.key));
      if (difference === 0n) continue;
      this.#digest ^= difference;
      if (digest === 0n) this.#rows.delete(row.key);
      else this.#rows.set(row.key, row);
      this.#expanded.delete(row.key);
      this.buckets.change(row.key, digest !== 0n, difference);
      keys.push(row.key);
    }
    if (this.#isComplete && keys.length === 0) return;
    this.#isComplete = true;
    const affected = keys.some(isSharedKey) ? this.#dropExpansions(keys) : keys;
    for (const listener of this.#listeners) listener(affected, keys);
  }

  /** Returns the changed keys, and those of the expansions that they made obsolete. */
  #dropExpansions(keys: readonly string[]): string[] {
    const affected = new Set(keys);
    for (const [key, { references }] of this.#expanded) {
      if (references.isDisjointFrom(affected)) continue;
      this.#expanded.delete(key);
      affected.add(key);
    }
    return [...affected];
  }

  /**
   * Yields all keys once the table is complete, then the keys that changed while the reader was busy.
   * Returns when the signal is aborted.
   */
  async *changes(signal: AbortSignal): AsyncGenerator<ReadonlySet<string>, void> {
    let pending = this.#isComplete ? new Set(this.keys()) : undefined;
    let resume = () => {};
    const wake = () => resume();
    const listener = (keys: readonly string[]) => {
      pending ??= new Set();
      for (const key of keys) pending.add(key);
      wake();
    };
    this.#listeners.add(listener);
    signal.addEventListener('abort', wake);
    try {
      while (!signal.aborted) {
        const keys = pending;
        pending = undefined;
        if (keys === undefined) await new Promise<void>((resolve) => (resume = resolve));
        else yield keys;
      }
    } finally {
      this.#listeners.delete(listener);
      signal.removeEventListener('abort', wake);
    }
  }
}

function digestOf(row: Row | undefined): bigint {
  const {
    key,
    destination,
    scope,
    pod,
    workload,
    enforced,
    callers,
    all_sidecars_marked: isMarked,
    is_stale: isStale,
    blocked_ids: blocked = [],
  } = row ?? {};
  if (
    !destination &&
    !scope &&
    !pod &&
    !workload &&
    !enforced &&
    !callers &&
    isMarked !== true &&
    isStale !== true &&
    blocked.length === 0
  )
    return 0n;
  const policies = [enforced?.policies ?? [], enforced?.audited ?? []].map((list) =>
    list.map(fieldsOf),
  );
  const text = JSON.stringify([
    key,
    destination?.namespace,
    destination?.spiffe_ids,
    scope?.namespaces,
    pod && [pod.namespace, pod.spiffe_ids, pod.plaintext_ports],
    policies,
    ...(workload ? [workload.labels] : []),
    ...(destination?.is_pooled === true ? [true] : []),
    ...(destination?.alpn ?? []),
    ...blocked,
    ...(callers?.ids ?? []),
  ]);
  return BigInt(`0x${hash('sha256', text).slice(0, 32)}`);
}

/** A field that earlier releases lack counts only when it is set, so that their agents compute the same version. */
function fieldsOf(policy: CompactPolicy): unknown[] {
  const { generation, rules, shared, local_callers: local = [] } = policy;
  const sets = rules.map((rule) => rule.caller_sets ?? []);
  return [
    ...contentOf(policy),
    ...(generation ? [generation] : []),
    ...(shared ? [shared, local.map(({ ids }) => ids)] : []),
    ...(sets.some((keys) => keys.length > 0) ? [sets] : []),
  ];
}
