import { blockedKey, scopeKey, type Table } from '../../destinations/table.ts';
import { deltaResponse, type DeltaRequest, type DeltaStream } from '../delta-stream.ts';
import { typeUrls } from '../resources.ts';
import { listenerOf, type EncodedListener } from './listener.ts';

/** Serves one listener per destination to a sidecar of version 0.2. Rejects with the reason of the signal. */
export async function serveLegacyListeners(
  stream: DeltaStream,
  first: DeltaRequest,
  namespace: string,
  table: Table,
  signal: AbortSignal,
): Promise<void> {
  const delta = new ListenerDelta(
    namespace,
    first.initial_resource_versions.map(({ key, value }) => [key, value]),
  );
  for await (const keys of table.changes(signal)) {
    const update = delta.next(table, keys);
    if (update === undefined) continue;
    const resources = update.listeners.map(({ resource }) => resource);
    await stream.send(deltaResponse(typeUrls.listener, update.nonce, resources, update.removed));
  }
  signal.throwIfAborted();
}

interface ListenerUpdate {
  readonly nonce: string;
  readonly listeners: readonly EncodedListener[];
  readonly removed: readonly string[];
}

/**
 * Tracks the listeners that one Envoy holds, and computes its updates. Unlike secrets, all listeners go in one response:
 * Envoy opens its ports after the first.
 */
class ListenerDelta {
  readonly #namespace: string;
  readonly #versions: Map<string, string>;
  #responses = 0;

  /** `held` has the names and versions from an earlier stream. */
  constructor(namespace: string, held: Iterable<readonly [string, string]>) {
    this.#namespace = namespace;
    this.#versions = new Map(held);
  }

  /** Returns the next update, or undefined if the changed keys do not affect this Envoy. */
  next(table: Table, changed: ReadonlySet<string>): ListenerUpdate | undefined {
    const isFirst = this.#responses === 0;
    const concernsAll =
      isFirst || changed.has(scopeKey(this.#namespace)) || changed.has(blockedKey);
    const blocked = table.get(blockedKey)?.blocked_ids;
    const listeners: EncodedListener[] = [];
    const removed: string[] = [];
    for (const key of concernsAll
      ? new Set([...table.keys(), ...this.#versions.keys()])
      : changed) {
      const destination = table.findFor(this.#namespace, key);
      const listener = destination && listenerOf(destination, blocked);
      if (listener?.version === this.#versions.get(key)) continue;
      if (listener === undefined) {
        this.#versions.delete(key);
        removed.push(key);
      } else {
        this.#versions.set(key, listener.version);
        listeners.push(listener);
      }
    }
    if (!isFirst && listeners.length + removed.length === 0) return undefined;
    return { nonce: String(++this.#responses), listeners, removed };
  }
}
