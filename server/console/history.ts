import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../common/clock/clock.ts';
import type { RegistrationEntry } from '../../common/spiffe/registration-entry.ts';
import { hideTokens } from './hide-tokens.ts';
import type { Link } from './sheet.ts';
import { identityLink, link } from './wording.ts';

export interface Change {
  readonly atMs: number;
  readonly about: Link;
  readonly what: string;
  /** Absent until a call to this server turns out to be the cause. */
  who?: string;
  /** `CLUSTER/KIND/NAME` of the object that asked for it. */
  readonly source?: string;
  readonly entryId?: string;
}

/** The newest changes since this server started. What changed is read from its memory, who did it from the audit. */
export class History {
  /** Oldest first. */
  readonly changes: Change[] = [];
  /** Apart, because anybody can cause them. */
  readonly refusals: {
    readonly atMs: number;
    readonly attestor: string;
    readonly reason: string;
  }[] = [];
  readonly #clock: Pick<Clock, 'now'>;
  #states: Map<string, { readonly link: Link; readonly standing: string }> | undefined;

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
    for (const id of new Set([(before ?? entry).spiffeId, entry.spiffeId]))
      this.#add({ about: identityLink(hideTokens(id)), what, entryId, ...cause });
  }

  /** Notes how authorities and partners differ from the last call. */
  compare(things: readonly { readonly link: Link; readonly standing: string }[]): void {
    const now = new Map(things.map((thing) => [`${thing.link.kind} ${thing.link.id}`, thing]));
    const before = this.#states ?? now;
    this.#states = now;
    for (const [key, { link: about, standing }] of now)
      if (before.get(key)?.standing !== standing) this.#add({ about, what: standing });
    for (const [key, { link: about }] of before)
      if (!now.has(key)) this.#add({ about, what: 'Removed' });
  }

  /** Takes a line of the audit log, after the changes of its call. */
  audited(line: Readonly<Record<string, unknown>>, startedMs: number): void {
    const field = (name: string) => (typeof line[name] === 'string' ? hideTokens(line[name]) : '');
    const method = field('method');
    const who = field('caller_id') || `uid ${String(line['caller_uid'])} on the admin socket`;
    const claim = (matches: (change: Change) => boolean) => {
      const first = this.changes.findLastIndex(({ atMs }) => atMs < startedMs) + 1;
      for (const change of this.changes.slice(first)) if (matches(change)) change.who ??= who;
    };
    if (field('status') !== 'success') {
      if (method !== 'AttestAgent') return;
      this.refusals.push({
        atMs: this.#clock.now(),
        attestor: field('attestor').slice(0, 64),
        reason: field('status_message').slice(0, 512),
      });
      if (this.refusals.length > mostRefusals) this.refusals.shift();
    } else if (method === 'AttestAgent') {
      this.#add({
        about: link('agent', field('agent_id')),
        what: `Attested by ${field('attestor')}`,
        who: 'the agent',
      });
    } else if (method.endsWith('Agent')) {
      this.#add({
        about: link('agent', field('spiffe_id')),
        what: method === 'BanAgent' ? 'Banned' : 'Evicted',
        who,
      });
    } else if (method.endsWith('Entry')) claim(({ entryId }) => entryId === line['entry_id']);
    else if (method.includes('Federat'))
      claim(({ about }) => about.kind === 'partner' && about.id === line['trust_domain_id']);
    else claim(({ about }) => about.kind === 'authority');
  }

  #add(change: Omit<Change, 'atMs'>): void {
    this.changes.push({ ...change, atMs: this.#clock.now() });
    if (this.changes.length > mostChanges) this.changes.shift();
  }
}

/** True for the methods whose audit lines `History` wants. */
export function makesHistory(method: string): boolean {
  return /^(Batch(Create|Update|Set|Delete)|(Attest|Ban|Delete)Agent|Prepare|Activate|Taint|Revoke\w+Authority|AppendBundle)/.test(
    method,
  );
}

/** Empty when an entry only followed its pods to other nodes. */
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

const fieldNames = {
  spiffeId: 'SPIFFE ID',
  parentId: 'parent ID',
  selectors: 'selectors',
  federatesWith: 'partners',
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
const mostChanges = 5_000;
const mostRefusals = 50;
