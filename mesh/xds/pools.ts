import { maxPools } from '../destinations/directory.ts';
import { pooledFilter, poolSuffix } from '../sidecar/pooled-http.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { Delivery } from './delivery.ts';
import type { DeltaSource } from './delta-stream.ts';
import { filterResource, typeUrls } from './resources.ts';

/**
 * Orders the two halves of one sidecar's HTTP pools, which arrive on different streams: the cluster of each pool, and the
 * filter that sends calls to it. A request fails without its cluster, so the filter names a pool only after Envoy has
 * accepted the cluster, and the cluster outlives the filter.
 */
export class Pools {
  readonly #wanted: () => readonly string[];
  readonly #wake: () => void;
  /** The names of clusters. */
  #offered = new Set<string>();
  #accepted = new Set<string>();

  /** `wanted` returns `ADDRESS:PORT` of each pooled destination. */
  constructor(wanted: () => readonly string[], wake: () => void) {
    this.#wanted = wanted;
    this.#wake = wake;
  }

  /** Returns the names of the clusters to serve. A former pool stays, because an application may still have a connection to it. */
  clusterNames(held: Iterable<string>): ReadonlySet<string> {
    const wanted = this.#wanted().map((destination) => destination + poolSuffix);
    const former = [...held].filter((name) => name.endsWith(poolSuffix) && !wanted.includes(name));
    this.#offered = new Set([...wanted, ...former.slice(-maxPools)]);
    return this.#offered;
  }

  /** Returns the hooks by which the stream of clusters reports what Envoy has accepted. */
  followClusters(): Pick<DeltaSource, 'onRequest' | 'onResponse'> {
    const delivery = new Delivery();
    return {
      onResponse: (nonce) => delivery.sent(nonce),
      onRequest: (request) => {
        if (!delivery.receive(request) || delivery.rejection !== '') return;
        const isChanged = !this.#offered.isSubsetOf(this.#accepted);
        this.#accepted = this.#offered;
        if (isChanged) this.#wake();
      },
    };
  }

  filter(): DeltaSource {
    const name = sidecar.filters.pooled;
    return {
      typeUrl: typeUrls.filter,
      desired: () => {
        const ready = this.#wanted().filter((one) => this.#accepted.has(one + poolSuffix));
        return { resources: new Map([[name, filterResource(name, pooledFilter(ready))]]) };
      },
    };
  }
}
