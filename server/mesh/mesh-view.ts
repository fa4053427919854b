import type { Logger } from '../../common/log/logger.ts';
import type { ObjectsView } from './model/mesh-objects.ts';
import type { ObservationMirror, ObservationsView } from './observations/observation-mirror.ts';
import type { SidecarStates } from './policy-report/sidecar-states.ts';
import type { ReportInput } from './report/report-input.ts';
import type { TableUpdater } from './table-updater.ts';

/**
 * The whole mesh of one cluster, as the API and the console see it. They can read it and wait for
 * it to be current. They cannot write to the cluster, record an observation, or change a policy or
 * a block.
 */
export interface MeshView extends ReportInput {
  readonly name: string;
  readonly log: Logger;
  readonly objects: ObjectsView;
  readonly observations: ObservationsView &
    Readonly<Pick<ObservationMirror, 'size' | 'isLoaded' | 'quotaWarnings'>>;
  readonly sidecars: Omit<SidecarStates, 'record' | 'changedPods'>;
  readonly updater: Pick<TableUpdater, 'update' | 'isRelisting'>;
}
