import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { AuthorityStatus } from './authority.ts';
import type { BundleItem } from './authority-kind.ts';
import type { BundleRows } from './bundle-store.ts';
import type { CaManager } from './ca-manager.ts';
import { parseJournal, type AuthorityKind } from './journal.ts';

/** Implemented by the datastore's JournalStore. */
interface JournalList {
  list(page: { readonly size: number; readonly token: string }): Promise<{
    readonly items: readonly { readonly data: Uint8Array }[];
    readonly nextToken: string;
  }>;
}

/** What another running server says about itself. */
export interface OtherServer {
  /** The result of its `usedIdsOf`. */
  readonly usedIds: readonly string[];
}

interface CensusOptions {
  readonly trustDomain: TrustDomain;
  readonly ca: Pick<CaManager, 'x509' | 'jwt'>;
  readonly store: { readonly bundles: Pick<BundleRows, 'find'>; readonly journals: JournalList };
  readonly askOthers: () => Promise<readonly OtherServer[]>;
  readonly clock: Clock;
  readonly log: Logger;
}

interface BundledAuthority extends BundleItem {
  readonly kind: AuthorityKind;
  /** Its status in the journal of the server that created it; undefined if no journal has it. */
  readonly recordedAs: AuthorityStatus | undefined;
}

/** Returns the IDs of the authorities with which a server signs, or will sign. */
export function usedIdsOf({ x509, jwt }: Pick<CaManager, 'x509' | 'jwt'>): string[] {
  return [x509.current, x509.next, jwt.current, jwt.next].flatMap((authority) =>
    authority === undefined || authority.status === 'old' ? [] : authority.authorityId,
  );
}

export function isUsedBy(others: readonly OtherServer[], authorityId: string): boolean {
  return others.some(({ usedIds }) => usedIds.includes(authorityId));
}

/**
 * Finds out whose the authorities of the bundle are. One may belong to another server of the
 * database, or to nobody, because its key was lost or replaced.
 */
export class AuthorityCensus {
  readonly #options: CensusOptions;

  constructor(options: CensusOptions) {
    this.#options = options;
  }

  /** Ask the other servers only afterwards, or their answers may lack a listed authority. */
  async list(): Promise<BundledAuthority[]> {
    const { ca, store, trustDomain } = this.#options;
    const bundle = await store.bundles.find(trustDomain);
    if (bundle === undefined) return [];
    const statuses = await this.#readStatuses();
    return (['x509', 'jwt'] as const).flatMap((kind) =>
      ca[kind]
        .itemsOf(bundle)
        .map((item) => ({ ...item, kind, recordedAs: statuses.get(item.authorityId) })),
    );
  }

  /** Whether this is a root of the bundle that a server of this database signed itself. */
  async isSelfSignedRoot(authorityId: string): Promise<boolean> {
    const found = (await this.list()).find((authority) => authority.authorityId === authorityId);
    return found?.recordedAs !== undefined;
  }

  /** Throws FAILED_PRECONDITION if another running server signs with it, or has prepared it. */
  async requireUnusedElsewhere(authorityId: string): Promise<void> {
    if (!isUsedBy(await this.#options.askOthers(), authorityId)) return;
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `authority ${JSON.stringify(authorityId)} is active or prepared on another running server: replace it there`,
    );
  }

  /** For a server that has just created its CA: logs each valid root that it took the place of. */
  async logLostRoots(): Promise<void> {
    const { askOthers, ca, clock, log } = this.#options;
    const roots = (await this.list()).filter(
      ({ kind, authorityId, recordedAs, tainted, notAfterMs }) =>
        kind === 'x509' &&
        recordedAs === 'active' &&
        !tainted &&
        notAfterMs > clock.now() &&
        !usedIdsOf(ca).includes(authorityId),
    );
    if (roots.length === 0) return;
    const others = await askOthers();
    for (const { authorityId, notAfterMs } of roots) {
      if (isUsedBy(others, authorityId)) continue;
      log.error('Created a new CA, because the key of a valid one is missing', {
        local_authority_id: authorityId,
        expiration: new Date(notAfterMs).toISOString(),
        hint: 'restore the keys, or give agents the new bundle and revoke the lost root; see docs/ca-rotation.md',
      });
    }
  }

  async #readStatuses(): Promise<Map<string, AuthorityStatus>> {
    const statuses = new Map<string, AuthorityStatus>();
    let token = '';
    do {
      const page = await this.#options.store.journals.list({ size: 100, token });
      for (const { x509, jwt } of page.items.map(({ data }) => parseJournal(data)))
        for (const { authorityId, status } of [...x509, ...jwt]) statuses.set(authorityId, status);
      token = page.nextToken;
    } while (token !== '');
    return statuses;
  }
}
