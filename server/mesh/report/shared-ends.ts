export interface End {
  readonly kind: 'pod' | 'service' | 'unknown';
  readonly name: string;
  readonly workload: string;
  readonly spiffe_id: string;
  /** Of a plaintext caller, unless it is public. It is matched against the `cidrs` of policies, and no report shows it. */
  readonly address?: string;
}

/** Returns one object for equal ends of connections. A pod is an end of many, and each comes with its own copy. */
export class SharedEnds {
  readonly #byName = new Map<string, End>();

  share(end: End): End {
    if (end.address !== undefined || end.name === '') return end;
    const known = this.#byName.get(end.name);
    if (
      known?.kind === end.kind &&
      known.workload === end.workload &&
      known.spiffe_id === end.spiffe_id
    )
      return known;
    if (this.#byName.size >= maxEnds) this.#byName.clear();
    this.#byName.set(end.name, end);
    return end;
  }
}

const maxEnds = 50_000;
