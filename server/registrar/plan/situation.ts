import type { FederationRelationship } from '../../../common/spiffe/federation-relationship.ts';
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import type { Model } from '../model/model.ts';
import type { ClusterSettings } from '../registrar-config.ts';
import type { StoredEntries } from './stored-entries.ts';

/** What a cluster wants and what the server has. Plans and reports are pure functions of it. */
export interface Situation {
  readonly settings: ClusterSettings;
  readonly model: Model;
  readonly entries: StoredEntries;
  readonly relationships: ReadonlyMap<TrustDomain, FederationRelationship>;
  readonly bundles: { has(trustDomain: TrustDomain): boolean };
}

/** Says whether something that is not wanted any more may go now. */
export type MayRemove = (what: string) => boolean;

/** Why a registrar leaves alone what it wants but did not make. */
export function foreignReason(what: string, owner: string | undefined): string {
  return owner === undefined
    ? `${what} exists and was not made by the registrar; see "sigil-server registration plan"`
    : `${what} belongs to cluster ${owner}`;
}
