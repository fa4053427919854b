import { messageOf } from '../../../common/errors/spiffe-error.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod } from '../model/facts.ts';
import { findMeshStatus, plainAccess } from '../report/pod-mesh-status.ts';
import { waitFor } from '../report/steps.ts';

type Note = Readonly<Record<'cluster' | 'pod' | 'message', string>>;

/** Says how far the present blocks have come, and where `spiffeId` can get around them. `isPending` is true if waiting may help. */
export function* blockReport(meshes: readonly MeshView[], spiffeId: string) {
  const [unreached, plaintext, holders]: [Note[], Note[], Note[]] = [[], [], []];
  let [acknowledged, isPending] = [0, false];
  for (const mesh of meshes) {
    const cluster = mesh.name;
    yield* waitFor(
      Promise.all([mesh.refresh(), mesh.observations.sync('all')]).catch((error: unknown) =>
        unreached.push({
          cluster,
          pod: '',
          message: `pods may be missing here: ${messageOf(error)}`,
        }),
      ),
    );
    const pods = [...mesh.objects.pods.values()];
    for (const pod of pods.sort((a, b) => (a.key < b.key ? -1 : 1))) {
      yield;
      if (findMeshStatus(mesh, pod) === undefined) continue;
      const note = (message: string) => ({ cluster, pod: pod.key, message });
      const open = plainAccess(pod, mesh.policies.of(pod.namespace));
      if (open !== '') plaintext.push(note(open));
      if (mesh.objects.idsOf(pod).includes(spiffeId)) holders.push(note(pod.workload));
      // The sidecar of a compromised pod proves nothing, and may have lost its agent with its identity.
      else if (pod.sidecar !== undefined && mesh.sidecars.needsProof(pod)) {
        const gap = findGap(mesh, pod);
        if (gap === undefined) acknowledged++;
        else unreached.push(note(gap.message));
        isPending ||= gap?.reason === 'Pending';
      }
    }
  }
  return {
    isPending,
    acknowledged,
    unreached: unreached.slice(0, maxListed),
    plaintext: plaintext.slice(0, maxListed),
    holders: holders.slice(0, maxListed),
  };
}

function findGap({ sidecars }: MeshView, pod: Pod) {
  if (pod.sidecar?.protocol !== 1) return sidecars.findMissingBlocks(pod);
  return { reason: 'NotEnforced', message: 'the sidecar is too old for blocks; restart the pod' };
}

const maxListed = 1_000;
