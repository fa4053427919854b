import { SpiffeError } from '../common/errors/spiffe-error.ts';
import type { Init, Method } from '../common/rpc/contract.ts';
import { agentService } from '../common/rpc/services/agent.ts';
import { entryService } from '../common/rpc/services/entry.ts';
import { trustDomain } from './database.ts';
import { LocalConnection } from './local-connection.ts';
import { federatedTrustDomain } from './federated-domain.ts';
import type { SimAgent } from './sim-agent.ts';
import type { SimServer } from './sim-server.ts';
import type { Scheduler } from './scheduler.ts';
import type { Workload } from './workload.ts';

/** What a workload's entry grants. */
export interface Grant {
  readonly path: string;
  readonly dnsNames: readonly string[];
  readonly federates: boolean;
}

/** How a workload loses its grant: its entry is deleted, needs a selector that it lacks, or moves to another node. */
type Withdrawal = 'deletion' | 'selector' | 'parent';

/**
 * A simulated operator who uses the admin sockets and records what each workload was granted.
 * Commands throw on failure.
 */
export class Operator {
  /**
   * Each grant since the last passed recovery check, the current one last. Undefined means no
   * entry.
   */
  readonly #history = new Map<Workload, (Grant | undefined)[]>();
  /** Entries that exist, as they were last written. */
  readonly #entries = new Map<Workload, Entry>();
  /** The agents that must serve nothing until the operator admits them again. */
  readonly barred = new Set<SimAgent>();
  /** The agents that were banned or evicted since the last passed recovery check. */
  readonly #removed = new Set<SimAgent>();
  readonly #scheduler: Scheduler;
  readonly #pickServer: () => SimServer;

  constructor(scheduler: Scheduler, pickServer: () => SimServer) {
    this.#scheduler = scheduler;
    this.#pickServer = pickServer;
  }

  /** Returns the grants that a lagging agent may still act on. */
  recentGrants(workload: Workload): readonly (Grant | undefined)[] {
    return this.#history.get(workload) ?? [undefined];
  }

  grantOf(workload: Workload): Grant | undefined {
    return this.recentGrants(workload).at(-1);
  }

  /** Records the grants that Kubernetes registration may give a workload, the current one last. */
  expect(workload: Workload, grants: (Grant | undefined)[]): void {
    this.#history.set(workload, grants);
  }

  forgetOldGrants(): void {
    for (const grants of this.#history.values()) grants.splice(0, grants.length - 1);
    this.#removed.clear();
  }

  /** Creates or updates the entry of a workload. */
  grant(workload: Workload, grant: Grant): Promise<void> {
    return this.#change(workload, grant, entryOf(workload, grant));
  }

  /** Withdraws a workload's identity. */
  withdraw(workload: Workload, how: Withdrawal): Promise<void> {
    const entry = this.#entries.get(workload);
    if (entry === undefined || how === 'deletion')
      return this.#change(workload, undefined, undefined);
    const changes = {
      selector: { selectors: [...workload.selectors, { type: 'unix', value: 'gid:1' }] },
      parent: { parent_id: { trust_domain: trustDomain, path: '/node/elsewhere' } },
    };
    // Otherwise the node's delegate would still receive the federated bundle.
    return this.#change(workload, undefined, { ...entry, ...changes[how], federates_with: [] });
  }

  async #change(
    workload: Workload,
    grant: Grant | undefined,
    entry: Entry | undefined,
  ): Promise<void> {
    const grants = [...this.recentGrants(workload), grant];
    this.#history.set(workload, grants);
    try {
      const status = (await this.#write(workload, entry)).results[0]?.status;
      if (status?.code !== 0) throw new SpiffeError('UNAVAILABLE', status?.message ?? 'no result');
    } catch (error) {
      grants.pop();
      throw error;
    }
    if (entry === undefined) this.#entries.delete(workload);
    else this.#entries.set(workload, entry);
  }

  wasRemoved(agent: SimAgent): boolean {
    return this.#removed.has(agent);
  }

  /** Bans or evicts an agent. An eviction lifts a ban, and bars only an agent that cannot attest again. */
  async remove(agent: SimAgent, how: 'banned' | 'evicted'): Promise<void> {
    const { isReattestable, joinToken, name } = agent;
    const path = `/spire/agent/${isReattestable ? `sim/${name}` : `join_token/${joinToken}`}`;
    const method = how === 'banned' ? agentService.BanAgent : agentService.DeleteAgent;
    this.#removed.add(agent);
    await this.call(method, { id: { trust_domain: trustDomain, path } });
    this.barred[how === 'banned' || !isReattestable ? 'add' : 'delete'](agent);
  }

  /** Lets a barred agent in again, with as little help as it should need. */
  readmit(agent: SimAgent): Promise<void> {
    return agent.isReattestable ? this.remove(agent, 'evicted') : this.admit(agent);
  }

  /** Starts an agent on an empty disk, with a join token if it needs one. */
  async admit(agent: SimAgent): Promise<void> {
    agent.kill();
    agent.disk.wipe();
    if (!agent.isReattestable) {
      const request = { ttl: 3600, agent_id: parentOf(agent) };
      agent.joinToken = (await this.call(agentService.CreateJoinToken, request)).value;
      this.barred.delete(agent);
    }
    agent.start();
  }

  async call<Q, R>(
    method: Method<Q, R>,
    request: Init<Q>,
    server = this.#pickServer(),
  ): Promise<R> {
    const connection = new LocalConnection(server.admin, this.#scheduler, 1);
    return this.#scheduler.until(connection.call(method, request));
  }

  #write(workload: Workload, entry: Entry | undefined) {
    if (entry === undefined)
      return this.call(entryService.BatchDeleteEntry, { ids: [workload.name] });
    const request = { entries: [entry] };
    if (!this.#entries.has(workload)) return this.call(entryService.BatchCreateEntry, request);
    return this.call(entryService.BatchUpdateEntry, request);
  }
}

type Entry = ReturnType<typeof entryOf>;

function entryOf({ name: id, node, selectors }: Workload, grant: Grant) {
  return {
    id,
    spiffe_id: { trust_domain: trustDomain, path: grant.path },
    parent_id: parentOf(node),
    selectors,
    dns_names: grant.dnsNames,
    federates_with: grant.federates ? [federatedTrustDomain] : [],
  };
}

function parentOf({ isReattestable, name }: SimAgent) {
  return {
    trust_domain: trustDomain,
    path: isReattestable ? `/spire/agent/sim/${name}` : `/node/${name}`,
  };
}
