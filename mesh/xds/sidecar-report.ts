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
}

/** An agent repeats an unchanged report after this time, so that its row in the database does not expire. */
export const sidecarReportMs = 300_000;
