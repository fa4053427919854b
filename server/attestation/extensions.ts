import type { Clock } from '../../common/clock/clock.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { Counter, Metrics } from '../../common/telemetry/metrics.ts';
import type { AgentIndex } from '../cache/agent-index.ts';
import type { DatastoreContact } from '../cache/datastore-contact.ts';
import type { Agent } from '../datastore/datastore.ts';
import { isStorageError } from '../datastore/storage-error.ts';
import { provenKey, type AgentSigner, type AgentSvid } from './agent-svid.ts';
import { createExtensionSerial, type RecordedSvid } from './extension-rules.ts';

interface ExtensionsOptions {
  /** How long after the recorded SVID the last extension expires. With 0, there are none. */
  readonly limitMs: number;
  readonly index: AgentIndex;
  readonly contact: Pick<DatastoreContact, 'failure' | 'watchWrite'>;
  readonly signer: AgentSigner;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

interface SvidOrder {
  readonly agentId: SpiffeId;
  readonly csrDer: Uint8Array | undefined;
  /** Signs and records an SVID in the normal way. */
  readonly record: () => Promise<AgentSvid>;
  /** Returns the SVID of the cached record that the caller may extend. */
  readonly findBasis: (agent: Agent) => RecordedSvid | undefined;
}

/** Keeps known agents going while the datastore cannot record their X509-SVIDs; see extension-rules.ts. */
export class Extensions {
  readonly #options: ExtensionsOptions;
  readonly #count: Counter;

  constructor(options: ExtensionsOptions) {
    this.#options = options;
    this.#count = options.metrics.counter(
      'agent_svid_extensions',
      'X509-SVIDs that known agents got while the datastore could not record them',
    );
  }

  /** Returns a recorded SVID, or an extension if the datastore fails. Throws its error if the agent can have none. */
  async recordOrExtend(order: SvidOrder): Promise<AgentSvid> {
    const { contact } = this.#options;
    // A silent database would hold each call until its timeout.
    const early = contact.failure === undefined ? undefined : await this.#extend(order);
    if (early !== undefined) return early;
    try {
      return await contact.watchWrite(order.record());
    } catch (error) {
      const extension = isStorageError(error) ? await this.#extend(order) : undefined;
      if (extension === undefined) throw error;
      return extension;
    }
  }

  async #extend({ agentId, csrDer, findBasis }: SvidOrder): Promise<AgentSvid | undefined> {
    const { clock, index, limitMs, log, signer } = this.#options;
    const agent = index.get(agentId);
    if (agent === undefined) return undefined;
    const basis = findBasis(agent);
    if (limitMs === 0 || basis === undefined || csrDer === undefined) return undefined;
    const endMs = basis.expiresAtMs + limitMs;
    const leftMs = endMs - clock.now();
    if (leftMs < minTtlMs) return undefined;
    const svid = await signer.signAgentX509Svid(agentId, provenKey(csrDer), {
      canReattest: agent.canReattest,
      extension: { serialNumber: createExtensionSerial(basis.serialNumber), maxTtlMs: leftMs },
    });
    this.#count.inc();
    log.warn('Extended an agent without the datastore; datastore_outage_limit ends at expires_at', {
      agent_id: agentId,
      serial_number: svid.serialNumber,
      expires_at: new Date(endMs).toISOString(),
    });
    return { ...svid, isExtension: true };
  }
}

/** Certificates count in seconds. */
const minTtlMs = 1_000;
