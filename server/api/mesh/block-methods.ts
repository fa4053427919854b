import type { Clock } from '../../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { Logger } from '../../../common/log/logger.ts';
import type { Call, ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { parseSpiffeId, pathOf, type SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import type { AuditLog } from '../../authorization/audit.ts';
import type { BlockIndex } from '../../cache/block-index.ts';
import type { EntryIndex } from '../../cache/entry-index.ts';
import type { Block, BlockStore } from '../../datastore/block-store.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import { blockReport } from '../../mesh/policy-report/block-report.ts';
import { runReport } from '../../mesh/report/run-report.ts';

interface BlockOptions {
  readonly meshes: readonly MeshView[];
  readonly store: { readonly blocks: BlockStore };
  readonly blocks: Pick<BlockIndex, 'all'>;
  readonly entries: Pick<EntryIndex, 'withSpiffeId'>;
  readonly follower: { catchUp(): Promise<void> };
  readonly config: {
    readonly trustDomain: TrustDomain;
    readonly x509SvidTtlMs: number;
    readonly jwtSvidTtlMs: number;
  };
  readonly audit: Pick<AuditLog, 'add'>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Serves the methods that block and unblock a SPIFFE ID. They need only the database, so they work while a cluster is unreachable. */
export function meshBlockMethods(options: BlockOptions): readonly ServedMethod[] {
  const { store, blocks, follower, audit, clock } = options;
  const report = async (id: SpiffeId, changed: boolean, waitMs: number, call: Call) => {
    audit.add(call, { spiffe_id: id, count: Number(changed) });
    await follower.catchUp();
    const endMs = clock.monotonic() + Math.min(waitMs, maxWaitMs);
    for (;;) {
      const { isPending, ...found } = await reportOrNote(options, id);
      // A caller that has left still gets a success in the audit log, because the change is stored.
      if (!isPending || clock.monotonic() >= endMs || call.signal.aborted)
        return { changed, ...found };
      await clock.sleep(pollMs, call.signal).catch(() => undefined);
    }
  };
  return [
    serveUnary(meshService.ListBlocks, () =>
      Promise.resolve({ spiffe_ids: [...blocks.all.keys()].sort() }),
    ),
    serveUnary(meshService.BlockIdentity, async (request, call) => {
      const id = parseBlockable(request.spiffe_id, options.config.trustDomain);
      if (blocks.all.size >= maxBlocks && !blocks.all.has(id))
        throw new SpiffeError(
          'RESOURCE_EXHAUSTED',
          `at most ${maxBlocks} SPIFFE IDs can be blocked; unblock one first`,
        );
      const made = blockFor(id, options);
      const found = await report(id, await store.blocks.create(made), request.wait_ms, call);
      const { createdAtMs, x509ExpiryMs, jwtExpiryMs } = blocks.all.get(id) ?? made;
      return {
        ...found,
        blocked_at_ms: createdAtMs,
        x509_svids_expire_at_ms: x509ExpiryMs,
        jwt_svids_expire_at_ms: jwtExpiryMs,
      };
    }),
    serveUnary(meshService.UnblockIdentity, async (request, call) => {
      const id = parseBlockable(request.spiffe_id, options.config.trustDomain);
      const changed = await store.blocks.delete(id, Math.floor(clock.now()));
      return { ...(await report(id, changed, request.wait_ms, call)), plaintext: [], holders: [] };
    }),
  ];
}

/** The change is stored already, so a report that exceeds its budget must not fail the call. */
function reportOrNote(options: BlockOptions, id: SpiffeId) {
  const request = {
    method: 'BlockIdentity',
    namespace: '',
    advice: 'the change is stored all the same',
  };
  return runReport(options, request, blockReport(options.meshes, id)).catch((error: unknown) => {
    if (!hasCode(error, 'RESOURCE_EXHAUSTED')) throw error;
    const unreached = [
      { cluster: '', pod: '', message: `pods may be missing here: ${error.message}` },
    ];
    return { isPending: false, acknowledged: 0, unreached, plaintext: [], holders: [] };
  });
}

/** The lifetimes are stored, because the entries that set them may be deleted next. */
function blockFor(spiffeId: SpiffeId, { entries, config, clock }: BlockOptions): Block {
  const createdAtMs = Math.floor(clock.now());
  const expiryOf = (field: 'x509SvidTtlSeconds' | 'jwtSvidTtlSeconds', defaultMs: number) => {
    if (!spiffeId.startsWith(`spiffe://${config.trustDomain}/`)) return 0;
    const lifetimes = [...entries.withSpiffeId(spiffeId)].map((entry) => entry[field] * 1000);
    return createdAtMs + lifetimes.reduce((a, b) => Math.max(a, b), defaultMs);
  };
  return {
    spiffeId,
    createdAtMs,
    x509ExpiryMs: expiryOf('x509SvidTtlSeconds', config.x509SvidTtlMs),
    jwtExpiryMs: expiryOf('jwtSvidTtlSeconds', config.jwtSvidTtlMs),
  };
}

function parseBlockable(text: string, trustDomain: TrustDomain): SpiffeId {
  try {
    const id = parseSpiffeId(text);
    if (pathOf(id) === '') throw new Error('must have a path');
    if (id.startsWith(`spiffe://${trustDomain}/spire/`))
      throw new Error('must be that of a workload; for an agent, use "agent ban"');
    return id;
  } catch (cause) {
    throw new SpiffeError('INVALID_ARGUMENT', `SPIFFE ID: ${messageOf(cause)}`);
  }
}

/** The IDs are one row of the destination table, which must fit into a message. */
const maxBlocks = 1_000;
/** Below the 30 s for which a command waits. */
const maxWaitMs = 20_000;
const pollMs = 250;
