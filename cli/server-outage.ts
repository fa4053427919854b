import type { KubeObject } from '../common/kube/kube-object.ts';

interface PodStatus {
  readonly conditions?: readonly { type: string; status: string; message?: string }[];
  readonly containerStatuses?: readonly {
    name: string;
    state?: { running?: object; waiting?: { reason?: string } };
  }[];
}

/** Returns why no command can run in a server's pod, and what to do; undefined if its server runs, ready or not. */
export function findOutage({ metadata, status = {} }: KubeObject): string | undefined {
  const { conditions = [], containerStatuses = [] } = status as PodStatus;
  const condition = (type: string) => conditions.find((one) => one.type === type);
  const { running, waiting } =
    containerStatuses.find(({ name }) => name === 'sigil-server')?.state ?? {};
  const [pod, kubectl] = [`pod ${metadata.name}`, `kubectl -n ${metadata.namespace}`];
  const isStateful = metadata.labels?.['statefulset.kubernetes.io/pod-name'] !== undefined;
  if (metadata.labels?.['app.kubernetes.io/component'] === 'maintenance')
    return `${pod} is in maintenance; set server.maintenance=false`;
  // Kubernetes withdraws only this condition from the pods of an unreachable node.
  if (condition('ContainersReady')?.status === 'True' && condition('Ready')?.status !== 'True') {
    const fix = isStateful
      ? 'if the node is off, give it the taint node.kubernetes.io/out-of-service=nodeshutdown:NoExecute'
      : 'wait for its successor on another node';
    return `the node of ${pod} does not answer; ${fix}`;
  }
  if (metadata.deletionTimestamp !== undefined)
    return `${pod} is terminating; wait for its successor`;
  if (running !== undefined) return undefined;
  if (condition('PodScheduled')?.status === 'False')
    return `${pod} needs a node or its volume: ${condition('PodScheduled')?.message}`;
  if (waiting?.reason?.includes('Image') === true)
    return `${pod} cannot get its image (${waiting.reason}); go back to the last values that worked${isStateful ? ', and then delete the pod' : ''}`;
  return `${pod} does not run (${waiting?.reason ?? 'no container'}); see "${kubectl} logs --previous ${metadata.name}" and the pod's events`;
}
