import type { MeshView } from '../../mesh/mesh-view.ts';
import { runReport } from '../../mesh/report/run-report.ts';
import type { Steps } from '../../mesh/report/steps.ts';

/** Computes the report of a method of `sigil.server.v1.Mesh` within its budget; see `runReport`. */
export function answer<T>(
  mesh: Pick<MeshView, 'clock' | 'log'>,
  method: keyof typeof advice,
  namespace: string,
  signal: AbortSignal,
  steps: Steps<T>,
): Promise<T> {
  return runReport(
    mesh,
    { method, namespace, advice: adviceFor(method, namespace), signal },
    steps,
  );
}

/** Says how to ask for less. */
function adviceFor(method: keyof typeof advice, namespace: string): string {
  const isWide = namespace === '' && /^(List|Get)/.test(method);
  return isWide ? 'ask for one namespace at a time' : advice[method];
}

const askAdministrator = 'ask an administrator to give the server more memory or CPU';
const advice = {
  ListPods: askAdministrator,
  ListConnections: 'add -workloads',
  ExplainCall: 'name two pods',
  CheckNamespace: askAdministrator,
  CheckCluster: askAdministrator,
  GetPolicyStatus: 'read the status of single policies with kubectl',
  SuggestPolicies: 'choose a shorter time with -since',
  CheckPolicies: 'choose a shorter time with -since, or check one namespace at a time',
};
