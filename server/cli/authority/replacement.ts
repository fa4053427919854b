// Replaces a server's authorities through the calls that an operator could make one by one. It keeps
// no state: each run creates new keys, and retires all earlier ones that the journals record. So a
// run after an interruption also finishes the earlier one, and never activates a key that may have
// leaked in between.
import type { Clock } from '../../../common/clock/clock.ts';
import type { RpcClient } from '../../../common/cli/rpc-client.ts';
import { formatDuration } from '../../../common/config/duration.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { Method } from '../../../common/rpc/contract.ts';
import { localAuthorityService as service } from '../../../common/rpc/services/local-authority.ts';
import { trustService, type RotationStatus } from '../../../common/rpc/services/server-trust.ts';

interface ReplacementOptions {
  readonly client: RpcClient;
  /** For each wait for the agents. */
  readonly timeoutMs: number;
  /** Continues after a timeout. */
  readonly isForced: boolean;
  /** Waits only for connected agents. */
  readonly isImmediate: boolean;
  readonly print: (line: string) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

type Bundled = RotationStatus['authorities'][number];

type State = { readonly authority_id: string } | null;
type Step = Method<{ authority_id: string }, object>;

/** One kind of authority: its names and its methods. */
interface Kind {
  readonly word: string;
  readonly name: string;
  readonly show: Method<object, { active: State }>;
  readonly prepare: Method<object, { prepared_authority: State }>;
  readonly activate: Step;
  readonly taint: Step;
  readonly revoke: Step;
}

const x509: Kind = {
  word: 'x509',
  name: 'X.509 authority',
  show: service.GetX509AuthorityState,
  prepare: service.PrepareX509Authority,
  activate: service.ActivateX509Authority,
  taint: service.TaintX509Authority,
  revoke: service.RevokeX509Authority,
};

const jwt: Kind = {
  word: 'jwt',
  name: 'JWT authority',
  show: service.GetJWTAuthorityState,
  prepare: service.PrepareJWTAuthority,
  activate: service.ActivateJWTAuthority,
  taint: service.TaintJWTAuthority,
  revoke: service.RevokeJWTAuthority,
};

export class Replacement {
  readonly #options: ReplacementOptions;

  constructor(options: ReplacementOptions) {
    this.#options = options;
  }

  /** Throws DEADLINE_EXCEEDED if it would cut off agents, and what the server's calls throw. */
  async run(): Promise<void> {
    const { clock, print } = this.#options;
    const status = await this.#readStatus();
    if (status.has_upstream) {
      throw new SpiffeError(
        'FAILED_PRECONDITION',
        "an upstream authority signs this server's CA, so only its root can be revoked; see docs/ca-rotation.md",
      );
    }
    // Agents report only on roots. The JWT key goes first, so that such a report covers it too.
    const kinds = status.jwt_svid_ttl_ms > 0 ? [jwt, x509] : [x509];
    const retired = status.authorities.filter(
      (authority) => isRetirable(authority) && kinds.some(({ word }) => word === authority.kind),
    );

    const newIds = new Map<Kind, string>();
    for (const kind of kinds) newIds.set(kind, await this.#prepare(kind, retired));
    const preparedMs = clock.now();
    await this.#waitForAgents('have the new root');
    if (status.refresh_hint_ms > 0) {
      const dueMs = preparedMs + Math.max(status.refresh_hint_ms, minRefreshMs) + partnerSyncMs;
      await this.#waitUntil(dueMs, 'federated trust domains to fetch the new root');
    }

    for (const [kind, id] of newIds) await this.#activate(kind, id, retired);
    const taintedMs = clock.now();
    await this.#waitForAgents('replace the X509-SVIDs of the old CA');
    await this.#revoke(x509, retired);
    if (newIds.has(jwt)) {
      await this.#waitUntil(taintedMs + status.jwt_svid_ttl_ms, 'the old JWT-SVIDs to expire');
      await this.#revoke(jwt, retired);
    }

    const kept = status.authorities.filter((authority) => !retired.includes(authority));
    for (const authority of kept) print(describeKept(authority));
    print('Done. Make a new backup, because an older one would bring the revoked keys back.');
  }

  /**
   * Returns the new authority's ID. Also taints the retired ones that are not active: they sign
   * nothing, and a long series of unfinished runs would push them out of the journal.
   */
  async #prepare(kind: Kind, retired: readonly Bundled[]): Promise<string> {
    const { client, print } = this.#options;
    const failure = `could not prepare ${kind.name}`;
    const { prepared_authority: prepared } = await client.call(kind.prepare, {}, failure);
    const id = prepared?.authority_id ?? '';
    print(`Prepared ${kind.name} ${id}`);
    const { active } = await client.call(kind.show, {});
    await this.#taint(
      kind,
      retired.filter(({ authority_id: other }) => other !== active?.authority_id),
    );
    return id;
  }

  async #activate(kind: Kind, id: string, retired: readonly Bundled[]): Promise<void> {
    const { client, print } = this.#options;
    // The schedule may have activated it during the wait.
    if ((await client.call(kind.show, {})).active?.authority_id !== id)
      await client.call(kind.activate, { authority_id: id }, `could not activate ${kind.name}`);
    print(`Activated ${kind.name} ${id}`);
    await this.#taint(kind, retired);
  }

  async #taint(kind: Kind, authorities: readonly Bundled[]): Promise<void> {
    const { client, print } = this.#options;
    for (const { authority_id: id, is_tainted: isTainted } of await this.#refresh(
      kind,
      authorities,
    )) {
      if (isTainted) continue;
      await client.call(kind.taint, { authority_id: id }, `could not taint ${kind.name}`);
      print(`Tainted ${kind.name} ${id}`);
    }
  }

  async #revoke(kind: Kind, authorities: readonly Bundled[]): Promise<void> {
    const { client, print } = this.#options;
    for (const { authority_id: id } of await this.#refresh(kind, authorities)) {
      await client.call(kind.revoke, { authority_id: id }, `could not revoke ${kind.name}`);
      print(`Revoked ${kind.name} ${id}`);
    }
  }

  /** Returns those of this kind as they are now. One may have left the bundle meanwhile. */
  async #refresh(kind: Kind, authorities: readonly Bundled[]): Promise<Bundled[]> {
    const ids = authorities
      .filter((authority) => authority.kind === kind.word)
      .map(({ authority_id: id }) => id);
    const status = await this.#readStatus({ skips_other_servers: true });
    return status.authorities.filter(({ authority_id: id }) => ids.includes(id));
  }

  async #waitForAgents(goal: string): Promise<void> {
    const { clock, isForced, isImmediate, print, signal, timeoutMs } = this.#options;
    const waitMs = isImmediate ? Math.min(timeoutMs, connectedAgentsMs) : timeoutMs;
    const endMs = clock.monotonic() + waitMs;
    print(`Waiting up to ${formatDuration(waitMs)} for the agents to ${goal}`);
    let { lagging_agents: lagging } = await this.#readStatus();
    while (lagging.length > 0 && clock.monotonic() < endMs) {
      await clock.sleep(pollMs, signal);
      ({ lagging_agents: lagging } = await this.#readStatus());
    }
    if (lagging.length === 0) return;
    const continues = isForced || isImmediate;
    print(continues ? 'These agents may be cut off:' : 'These agents would be cut off:');
    for (const agent of lagging) print(`  ${describeLagging(agent)}`);
    if (continues) return;
    throw new SpiffeError(
      'DEADLINE_EXCEEDED',
      'the old keys are still trusted: start or evict these agents and run this command again, or add -force',
    );
  }

  /** Follows the wall clock, as tokens do. */
  async #waitUntil(dueMs: number, reason: string): Promise<void> {
    const { clock, isImmediate, print, signal } = this.#options;
    const seconds = Math.ceil((dueMs - clock.now()) / 1000);
    if (seconds <= 0) return;
    if (isImmediate) {
      print(`Not waiting for ${reason}`);
      return;
    }
    print(`Waiting ${formatDuration(seconds * 1000)} for ${reason}`);
    while (clock.now() < dueMs) await clock.sleep(pollMs, signal);
  }

  #readStatus(request: { skips_other_servers?: boolean } = {}): Promise<RotationStatus> {
    const failure = 'could not get the state of the authorities';
    return this.#options.client.call(trustService.GetRotationStatus, request, failure);
  }
}

/** A tainted authority counts also without a record, which an earlier run may have displaced. */
function isRetirable(authority: Bundled): boolean {
  return (authority.is_recorded || authority.is_tainted) && !authority.is_used_elsewhere;
}

function describeLagging(agent: RotationStatus['lagging_agents'][number]): string {
  const node = agent.node_name === '' ? '' : ` on node ${agent.node_name}`;
  const need = agent.can_reattest ? 'the new bundle' : 'the new bundle, and must join again';
  return `${agent.spiffe_id}${node}: ${agent.reason}. It will need ${need}.`;
}

function describeKept(authority: Bundled): string {
  const kept = `Kept ${(authority.kind === x509.word ? x509 : jwt).name} ${authority.authority_id}`;
  if (authority.is_used_elsewhere)
    return `${kept}: another running server uses it. If its keys have leaked too, run this command there.`;
  if (isRetirable(authority)) return `${kept}: revoking it needs disable_jwt_svids = false.`;
  return `${kept}: no server of this database recorded it. If nobody needs it, taint and revoke it.`;
}

const pollMs = 500;
/** Enough for an agent that is connected, because the server notifies it of the change. */
const connectedAgentsMs = 5_000;
/** A Sigil server fetches a bundle at most this often, whatever its refresh hint says. */
const minRefreshMs = 60_000;
/** For the fetch, and for the agents of the other trust domain to sync. */
const partnerSyncMs = 20_000;
