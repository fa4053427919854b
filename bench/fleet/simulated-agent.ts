import { generateKeyPairSync } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { ConnectionCounts } from '../../agent/mesh/connection-counts.ts';
import { SidecarReporter } from '../../agent/mesh/sidecar-reporter.ts';
import { Alarm } from '../../common/clock/alarm.ts';
import { Backoff } from '../../common/clock/backoff.ts';
import { systemClock as clock } from '../../common/clock/clock.ts';
import { silentLogger as log } from '../../common/log/logger.ts';
import { agentCalls } from '../../common/rpc/services/agent-calls.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { serverWatchService } from '../../common/rpc/services/server-watch.ts';
import { createCsr } from '../../common/x509/csr.ts';
import { certificatesToPem } from '../../common/x509/pem.ts';
import type { ConnectionTotal } from '../../mesh/connections/connection-total.ts';
import { policyKey, staleKey } from '../../mesh/destinations/table.ts';
import { selectPolicies } from '../../mesh/policy/decision.ts';
import { digestOfPolicies } from '../../mesh/policy/digest.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { Connection } from './connection.ts';
import type { TableProgress } from './table-progress.ts';
import { cyclic, type Node, type Pod } from './workloads.ts';

/**
 * Loads a server as the agent of one node does: it attests, holds both watches, syncs entries and fetches the SVIDs of
 * changed ones. Its reports come from the agent's own code, and its sidecars accept each policy at once.
 */
export class SimulatedAgent {
  isWatching = false;
  readonly node: Node;
  readonly #ports: readonly number[];
  readonly #progress: TableProgress;
  readonly #signal = new AbortController().signal;
  readonly #syncAlarm = new Alarm(clock);
  readonly #counts = new ConnectionCounts({
    report: (totals) => this.#connection.call(meshService.ReportConnections, { totals }),
    clock,
    log,
  });
  readonly #reporter = new SidecarReporter({
    read: () => this.#readSidecars(),
    send: (report) => this.#connection.call(meshService.ReportSidecars, report),
    clock,
    log,
  });
  #context = createSecureContext({ ca: [] });
  #connection: Connection;
  #revisions: Map<string, unknown> | undefined;
  #attempt = new AbortController();

  constructor(node: Node, ports: readonly number[], progress: TableProgress) {
    this.node = node;
    this.#ports = ports;
    this.#progress = progress;
    this.#connection = new Connection(this.#port, node.index, this.#context);
    node.onChange = () => this.#reporter.changed();
  }

  /** Like kube-proxy, it picks a server for each connection. */
  get #port(): number {
    return cyclic(this.#ports, Math.floor(Math.random() * this.#ports.length));
  }

  async attest(token: string): Promise<void> {
    const payload = Buffer.from(JSON.stringify({ cluster: 'prod', token }));
    const params = { data: { type: 'k8s_psat', payload }, params: { csr } };
    const { result } = await this.#connection.call(agentCalls.AttestAgent, { params });
    const cert = certificatesToPem(result?.svid?.cert_chain ?? []);
    const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
    this.#context = createSecureContext({ ca: [], cert, key });
  }

  /** A server ends each connection after about three minutes. `phase`, from 0 to 1, spreads that as in a fleet that has run for long. */
  async run(phase: number): Promise<void> {
    void Promise.all([
      this.#counts.run(this.#signal),
      this.#reporter.run(this.#signal),
      this.#keepSyncing(phase),
    ]);
    setTimeout(() => this.reconnect(), (1 - phase) * 180_000);
    for (const backoff = new Backoff({ initialMs: 200, maxMs: 2_000 }); ;) {
      const connection = new Connection(this.#port, this.node.index, this.#context);
      if (await connection.opens()) {
        backoff.reset();
        await this.#use(connection);
      } else await sleep(backoff.next());
    }
  }

  reconnect(): void {
    this.isWatching = false;
    this.#attempt.abort();
  }

  /** Logs one connection to each pod of the node, from these replicas of each of its callers. */
  logConnections(replicas: readonly number[]): void {
    for (const total of this.totalsFrom(replicas)) this.#counts.add(total);
  }

  totalsFrom(replicas: readonly number[]): ConnectionTotal[] {
    return [...this.node.pods].flatMap((pod) =>
      pod.workload.callers.flatMap((caller) =>
        replicas.map((at) => totalOf(cyclic(caller.pods, at), pod)),
      ),
    );
  }

  /** Reports totals as they are, and tries again as an agent does. */
  async report(totals: readonly ConnectionTotal[]): Promise<void> {
    for (let start = 0; start < totals.length;) {
      const page = totals
        .slice(start, start + 500)
        .map((total) => ({ ...total, added: total.count }));
      try {
        await this.#connection.call(meshService.ReportConnections, { totals: page });
        start += page.length;
      } catch {
        await sleep(5_000);
      }
    }
  }

  async #use(connection: Connection): Promise<void> {
    const attempt = (this.#attempt = new AbortController());
    const { signal } = attempt;
    void connection.ended.then(() => attempt.abort());
    this.#connection.close();
    this.#connection = connection;
    this.#counts.connected();
    void connection.stream(
      serverWatchService.WatchChanges,
      {},
      () => this.#syncAlarm.ring(),
      signal,
    );
    for (const backoff = new Backoff({ initialMs: 100, maxMs: 3_000 }); !signal.aborted;) {
      const { request, onMessage } = this.#progress.startWatch(this.node.index, () => {
        if (!this.isWatching) this.#reporter.repeat();
        this.isWatching = true;
      });
      await connection.stream(meshService.WatchTable, request, onMessage, signal);
      this.isWatching = false;
      await clock.sleep(backoff.next(), signal).catch(() => undefined);
    }
  }

  async #keepSyncing(phase: number): Promise<void> {
    for (let waitMs = phase * syncMs; ; waitMs = syncMs) {
      await this.#syncAlarm.wait(waitMs, this.#signal);
      await sleep(50);
      await this.#sync().catch(() => undefined);
    }
  }

  async #sync(): Promise<void> {
    const mask = { spiffe_id: true, selectors: true, federates_with: true, revision_number: true };
    const [{ entries }] = await Promise.all([
      this.#connection.call(agentCalls.SyncAuthorizedEntries, { output_mask: mask }),
      this.#connection.call(agentCalls.GetBundle, {}),
    ]);
    // The SVIDs of the first sync count as cached.
    const params = entries
      .filter((one) => this.#revisions && this.#revisions.get(one.id) !== one.revision_number)
      .map(({ id }) => ({ entry_id: id, csr }));
    this.#revisions = new Map(entries.map((one) => [one.id, one.revision_number]));
    if (params.length > 0) await this.#connection.call(agentCalls.BatchNewX509SVID, { params });
  }

  #readSidecars() {
    const { table } = this.#progress;
    const sidecars = [...this.node.pods].map(({ name, workload: { namespace, labels } }) => {
      const policies = table.get(policyKey(namespace))?.enforced?.policies ?? [];
      return {
        pod: `${namespace}/${name}`,
        envoy_version: '1.40.2',
        accepted_policies: digestOfPolicies(selectPolicies(policies, labels)),
        rejection: '',
      };
    });
    return { sidecars, is_table_stale: table.get(staleKey) !== undefined };
  }
}

export function totalOf(caller: Pod, { name, workload }: Pod): ConnectionTotal {
  return {
    pod: `${workload.namespace}/${name}`,
    outcome: 'mtls',
    address: caller.address,
    port: 8080,
    own_id: idOf(workload.name, workload.namespace),
    peer_id: idOf(caller.workload.name, caller.workload.namespace),
    detail: 'TLSv1.3',
    count: 1,
    last_seen_ms: Date.now(),
  };
}

const syncMs = 20_000;
const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const csr = createCsr({
  privateKey,
  publicKeyDer: publicKey.export({ type: 'spki', format: 'der' }),
});
