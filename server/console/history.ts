import { hash, randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../common/clock/clock.ts';
import type { RegistrationEntry } from '../../common/spiffe/registration-entry.ts';
import { hideTokens } from './hide-tokens.ts';
import { Ledger, type Change } from './ledger.ts';
import type { Link } from './sheet.ts';
import { identityLink, link } from './wording.ts';

/**
 * Records changes in the ledger. What changed comes from the server's cache, and who changed it from the audit log.
 * Every server that shares the database sees a change and derives the same key for it; the server that handled the
 * call adds the author.
 */
export class History {
  readonly ledger = new Ledger();
  /** Refused attestations. Kept in memory only, because unauthenticated callers can cause them. */
  readonly refusals: {
    readonly atMs: number;
    readonly attestor: string;
    readonly reason: string;
  }[] = [];
  readonly #clock: Pick<Clock, 'now'>;
  /** Changes that have no author yet, oldest first. */
  readonly #unattributed: Change[] = [];
  #states: Map<string, { readonly link: Link; readonly historyState: string }> | undefined;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  entryChanged(before: RegistrationEntry | undefined, after: RegistrationEntry | undefined): void {
    const entry = after ?? before;
    const what =
      before && after ? differenceOf(before, after) : `Entry ${after ? 'created' : 'deleted'}`;
    if (entry === undefined || what === '') return;
    const { origin, id: entryId } = entry;
    const cause = origin && { source: `${origin.owner}/${origin.source}` };
    const lane = origin ? 'registration' : 'other';
    // Deleting a federated bundle may change an entry without changing its revision.
    const version = [entryId, entry.createdAtMs, after?.revisionNumber, after?.federatesWith];
    for (const id of new Set([(before ?? entry).spiffeId, entry.spiffeId]))
      this.#add({
        key: keyOf(id, version),
        lane,
        about: identityLink(hideTokens(id)),
        what,
        entryId,
        ...cause,
      });
  }

  /** Records how authorities and federated trust domains have changed since the last call. */
  compare(things: readonly { readonly link: Link; readonly historyState: string }[]): void {
    const now = new Map(things.map((thing) => [`${thing.link.kind} ${thing.link.id}`, thing]));
    const before = this.#states ?? now;
    this.#states = now;
    for (const [key, { link: about, historyState }] of now)
      if (before.get(key)?.historyState !== historyState) this.#stateChanged(about, historyState);
    for (const [key, { link: about }] of before)
      if (!now.has(key)) this.#stateChanged(about, 'Removed');
  }

  /** Processes an audit log line. Call it after the changes made by that API call have been recorded. */
  audited(line: Readonly<Record<string, unknown>>, startedMs: number): void {
    const field = (name: string) => (typeof line[name] === 'string' ? hideTokens(line[name]) : '');
    const method = field('method');
    const who = field('caller_id') || `uid ${String(line['caller_uid'])} on the admin socket`;
    const claim = (matches: (change: Change) => boolean) => {
      const first = this.#unattributed.findLastIndex(({ atMs }) => atMs < startedMs) + 1;
      for (const change of this.#unattributed.slice(first))
        if (matches(change)) this.ledger.note({ ...change, who });
    };
    if (field('status') !== 'success') {
      if (method !== 'AttestAgent') return;
      this.refusals.push({
        atMs: this.#clock.now(),
        attestor: field('attestor').slice(0, 64),
        reason: field('status_message').slice(0, 512),
      });
      if (this.refusals.length > maxRefusals) this.refusals.shift();
    } else if (method === 'AttestAgent') {
      this.#add({
        key: randomUUID(),
        lane: 'attestation',
        about: link('agent', field('agent_id')),
        what: `Attested by ${field('attestor')}`,
        who: 'the agent',
      });
    } else if (method.endsWith('Identity')) {
      if (line['count'] === 0) return;
      const what = method === 'BlockIdentity' ? 'Blocked' : 'Unblocked';
      this.#add({
        key: randomUUID(),
        lane: 'other',
        about: identityLink(field('spiffe_id')),
        what,
        who,
      });
    } else if (method.endsWith('Agent')) {
      this.#add({
        key: randomUUID(),
        lane: 'other',
        about: link('agent', field('spiffe_id')),
        what: method === 'BanAgent' ? 'Banned' : 'Evicted',
        who,
      });
    } else if (method.endsWith('Entry')) claim(({ entryId }) => entryId === line['entry_id']);
    else if (method.includes('Federat')) {
      // The audit log has the trust domain as the caller spelled it.
      const name = field('trust_domain_id').replace(/^spiffe:\/\/([^/]*).*/, '$1');
      claim(({ about }) => about.kind === 'partner' && about.id === name);
    } else claim(({ about }) => about.kind === 'authority');
  }

  /**
   * Records a state change. An authority enters each state once. A federated trust domain can return to an earlier
   * state, so its key includes the key of its previous change.
   */
  #stateChanged(about: Link, what: string): void {
    const last =
      about.kind === 'partner'
        ? this.ledger.newestFirst().find((one) => isDeepStrictEqual(one.about, about))
        : undefined;
    const key = last?.what === what ? last.key : keyOf(about, what, last?.key);
    this.#add({ key, lane: 'other', about, what });
  }

  #add(seen: Omit<Change, 'atMs'>): void {
    const change = { ...seen, atMs: this.#clock.now() };
    this.ledger.note(change);
    if (change.who === undefined && this.#unattributed.push(change) > maxUnattributed)
      this.#unattributed.shift();
  }
}

/** Returns true for the methods whose audit lines `History` needs. */
export function makesHistory(method: string): boolean {
  return /^(Batch(Create|Update|Set|Delete)|(Attest|Ban|Delete)Agent|Prepare|Activate|Taint|Revoke\w+Authority|AppendBundle|(B|Unb)lockIdentity)/.test(
    method,
  );
}

/** Describes how an entry changed. Returns an empty string if only its node placement changed. */
function differenceOf(before: RegistrationEntry, after: RegistrationEntry): string {
  const changed = (Object.keys(fieldNames) as (keyof typeof fieldNames)[])
    .filter((key) => !isDeepStrictEqual(before[key], after[key]))
    .map((key) =>
      typeof after[key] === 'object'
        ? fieldNames[key]
        : `${fieldNames[key]} from ${JSON.stringify(before[key])} to ${JSON.stringify(after[key])}`,
    );
  return changed.length === 0 ? '' : hideTokens(`Entry changed: ${changed.join(', ')}`);
}

const keyOf = (...parts: unknown[]) => hash('sha256', JSON.stringify(parts), 'base64url');

const fieldNames = {
  spiffeId: 'SPIFFE ID',
  parentId: 'parent ID',
  selectors: 'selectors',
  federatesWith: 'federated trust domains',
  dnsNames: 'DNS names',
  x509SvidTtlSeconds: 'X509-SVID TTL',
  jwtSvidTtlSeconds: 'JWT-SVID TTL',
  admin: 'admin',
  downstream: 'downstream',
  storeSvid: 'store SVID',
  hint: 'hint',
  expiresAtMs: 'expiry',
  disableX509SvidPrefetch: 'no prefetch',
  jwtSvidIncludeJti: 'jti',
} as const;
const maxUnattributed = 5_000;
const maxRefusals = 50;
