import type { Clock } from '../../common/clock/clock.ts';
import type { KubeClient } from '../../common/kube/kube-client.ts';
import type { ManifestFolders } from '../cluster/manifest-folders.ts';
import type { Pod } from './model/facts.ts';
import type { Federation } from './model/federation.ts';
import type { ObjectsView } from './model/mesh-objects.ts';
import type { ServerDependency } from './model/server-dependencies.ts';
import type { TableBuilder } from './model/table-builder.ts';
import type { createKernelLosses } from './nodes/kernel-losses.ts';
import type { ObservationsView } from './observations/observation-mirror.ts';
import type { CallersView } from './policy/caller-index.ts';
import type { PolicySet } from './policy/policy-set.ts';
import type { SidecarStates } from './policy/sidecar-states.ts';
import type { ConnectionLog } from './report/connection-log.ts';
import type { PodMeshStatus } from './report/pod-mesh-status.ts';
import type { TableUpdater } from './table-updater.ts';

/**
 * The mesh of one cluster as reports see it. They can read it and wait for it to be current. They cannot write to the
 * cluster, record an observation, or change a policy or a block.
 */
export interface MeshView extends Federation {
  readonly name: string;
  /** The version of this server. */
  readonly version: string;
  readonly clock: Clock;
  readonly isKubernetes: boolean;
  readonly retentionMs: number;
  readonly dependencies: readonly ServerDependency[];
  /** The name of the data plane that replaces ClusterIPs before a sidecar sees them. */
  readonly socketBalancer: string | undefined;
  /** Undefined if the mesh has no folders of manifests. */
  readonly manifests: Pick<ManifestFolders, 'failure' | 'hasUnreadChanges'> | undefined;
  readonly client: Pick<KubeClient, 'get'>;
  readonly kernelLosses: ReturnType<typeof createKernelLosses>;
  readonly objects: ObjectsView;
  readonly callers: CallersView;
  readonly observations: ObservationsView;
  readonly connections: Pick<ConnectionLog, 'list'>;
  readonly policies: Pick<
    PolicySet,
    'of' | 'definedIn' | 'selectedBy' | 'namespaces' | 'findObject'
  >;
  readonly sidecars: Omit<SidecarStates, 'record' | 'changedNamespaces'>;
  readonly builder: Omit<TableBuilder, 'refresh' | 'changePolicies'>;
  readonly updater: Pick<TableUpdater, 'update' | 'isRelisting'>;
  /** Returns true if the agent of the node watches this server's table. */
  isServed(node: string): boolean;
  /** Brings the table up to date. Throws UNAVAILABLE while a part of the cluster is not known. */
  refresh(): Promise<void>;
  meshStatuses(): Generator<readonly [Pod, PodMeshStatus]>;
}
