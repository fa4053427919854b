import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { IdentityView } from '../../common/spiffe/identity-view.ts';
import { workloadHintPrefix, workloadKey } from '../../mesh/destinations/table.ts';
import type { SidecarPod } from '../../mesh/xds/service.ts';
import type { ViewReader } from '../../sds/identity-source.ts';
import type { TableMirror } from './table-mirror.ts';

interface AttestedCaller {
  current(): IdentityView | undefined;
  follow(reader: ViewReader): () => void;
}

/**
 * Returns the MeshWorkload whose entry the caller matches, as a pod. Throws UNAVAILABLE while the table lacks the workload,
 * because without its labels no policy would select it.
 */
export function findWorkloadPod(
  caller: AttestedCaller,
  mirror: Pick<TableMirror, 'table' | 'retryNow'>,
): SidecarPod | undefined {
  const key = findWorkloadKey(caller);
  if (key === undefined) return undefined;
  const findLabels = () => mirror.table.get(workloadKey(key))?.workload?.labels;
  const first = findLabels();
  if (first === undefined) {
    // The server refuses the table to an agent without workloads, and the mirror then waits a minute before it retries.
    mirror.retryNow();
    throw new SpiffeError('UNAVAILABLE', `the agent does not know the workload ${key} yet`);
  }
  let labels = first;
  return {
    key,
    labels() {
      labels = findLabels() ?? labels;
      return Object.fromEntries(labels.map((label) => label.split('=') as [string, string]));
    },
    watch: (view, ended) => caller.follow({ view, ended }),
  };
}

/**
 * Resolves when the agent knows the caller's MeshWorkload, or after `maxWaitMs`. A sidecar often
 * starts a moment before the server has read its workload, and Envoy warns of each refused stream.
 */
export async function waitForWorkload(
  caller: AttestedCaller,
  mirror: Pick<TableMirror, 'table' | 'retryNow'>,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const endMs = clock.monotonic() + maxWaitMs;
  while (clock.monotonic() < endMs) {
    const key = findWorkloadKey(caller);
    if (key !== undefined) {
      if (mirror.table.get(workloadKey(key))?.workload) return;
      mirror.retryNow();
    }
    await clock.sleep(pollMs, signal);
  }
}

function findWorkloadKey(caller: AttestedCaller): string | undefined {
  return caller
    .current()
    ?.identities.find(({ hint }) => hint.startsWith(workloadHintPrefix))
    ?.hint.slice(workloadHintPrefix.length);
}

/** Covers two of the agent's regular syncs. */
const maxWaitMs = 12_000;
const pollMs = 200;
