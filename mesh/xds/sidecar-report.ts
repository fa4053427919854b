/** What an agent knows about the sidecars that are connected to it. `mesh.proto` explains the fields. */
export interface SidecarReport {
  readonly sidecars: readonly SidecarState[];
  readonly is_table_stale: boolean;
}

export interface SidecarState {
  readonly pod: string;
  readonly envoy_version: string;
  readonly accepted_policies: string;
  readonly rejection: string;
  /** Absent or empty unless the agent refuses the sidecar. */
  readonly refusal?: string;
}

/** The content of `accepted_policies`. `mesh/policy/digest.ts` computes both digests. */
interface AcceptedPolicies {
  /** The digest of the enforcing policies in effect; empty while a part of them is on its way. */
  readonly policies: string;
  /** The digest of the blocked SPIFFE IDs that it refuses as callers; empty if there are none. */
  readonly blocks: string;
}

/** Returns `POLICIES BLOCKS`, or only `POLICIES` without blocks. */
export function acceptedPoliciesText({ policies, blocks }: AcceptedPolicies): string {
  return blocks === '' ? policies : `${policies} ${blocks}`;
}

/** Returns undefined unless the sidecar is known to have accepted anything. */
export function findAcceptedPolicies(
  state: SidecarState | undefined,
): AcceptedPolicies | undefined {
  if (state === undefined || state.accepted_policies === '') return undefined;
  const [policies = '', blocks = ''] = state.accepted_policies.split(' ');
  return { policies, blocks };
}

/** An agent repeats an unchanged report after this time, so that its row in the database does not expire. */
export const sidecarReportMs = 300_000;
