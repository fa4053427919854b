import type { Clock } from '../../../common/clock/clock.ts';
import type { KubeClient } from '../../../common/kube/kube-client.ts';
import type { Table } from '../../../mesh/destinations/table.ts';
import type { ManifestFolders } from '../../cluster/manifest-folders.ts';
import type { Federation } from '../model/federation.ts';
import type { ReportObjects } from '../model/mesh-objects.ts';
import type { ServerDependency } from '../model/server-dependencies.ts';
import type { TableBuilder } from '../model/table-builder.ts';
import type { createKernelLosses } from '../nodes/kernel-losses.ts';
import type { ObservationsView } from '../observations/observation-mirror.ts';
import type { CallersView } from '../policy/caller-index.ts';
import type { PolicySet } from '../policy/policy-set.ts';
import type { SidecarStates } from '../policy-report/sidecar-states.ts';
import type { ConnectionLog } from './connection-log.ts';

/**
 * All that a report which teams can ask for may read. An administrator's report gets the whole
 * mesh, and a team's gets `teamInput`, which must define each member that is added here.
 */
export interface ReportInput extends Federation {
  /** The version of this server. */
  readonly version: string;
  readonly clock: Clock;
  readonly retentionMs: number;
  /** False if the mesh consists only of folders of manifests. */
  readonly isKubernetes: boolean;
  readonly dependencies: readonly ServerDependency[];
  /** The name of the data plane that replaces ClusterIPs before a sidecar sees them. */
  readonly socketBalancer: string | undefined;
  /** Undefined if the mesh has no folders of manifests. */
  readonly manifests: Pick<ManifestFolders, 'failure' | 'hasUnreadChanges'> | undefined;
  readonly kernelLosses: ReturnType<typeof createKernelLosses>;
  readonly client: Pick<KubeClient, 'get'>;
  readonly objects: ReportObjects;
  readonly callers: CallersView;
  readonly observations: ObservationsView;
  readonly connections: Pick<ConnectionLog, 'reportedIn'>;
  readonly policies: Pick<
    PolicySet,
    'of' | 'definedIn' | 'selectedBy' | 'namespaces' | 'findObject'
  >;
  readonly sidecars: Pick<
    SidecarStates,
    'find' | 'hasStaleTable' | 'needsProof' | 'findMissingProof'
  >;
  readonly builder: Pick<
    TableBuilder,
    'routesOf' | 'switchedRoutes' | 'isOverBudget' | 'workloadsOf'
  > & {
    readonly table: Table;
  };
  /** Returns true if the agent of the node watches this server's table. */
  isServed(node: string): boolean;
  /** Brings the table up to date. Throws UNAVAILABLE while a part of the cluster is not known. */
  refresh(): Promise<void>;
}
