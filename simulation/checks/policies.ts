import type { Cluster } from '../cluster.ts';
import { plaintext, outsider } from '../names.ts';
import { connections, describeCall, requests, type Call } from '../policies.ts';
import type { Sidecar } from '../sidecar.ts';

/** Checks a sidecar that should be up to date against today's policies. */
export function findPolicyViolation(
  cluster: Cluster,
  { inbound, pod, target }: Sidecar,
): string | undefined {
  const isDenied = (call: Call) => {
    const verdict = cluster.policies.decide(target, call);
    return verdict === 'denied' || (verdict === 'allowed' && !cluster.isRegistered(call.caller));
  };
  // An account without a pod may have no entry, and a policy then does not know its SPIFFE ID.
  const running = [
    plaintext,
    outsider,
    ...cluster.workloads.flatMap(({ node }) => cluster.identitiesOn(node)),
  ];
  const { accepted, open } = inbound;
  for (const call of [...connections, ...requests]) {
    const text = describeCall(call);
    if (isDenied(call)) {
      if (accepted.includes(call)) return `${pod.name} accepts ${text}, which is denied`;
      if (open.has(call)) return `${pod.name} keeps ${text} open, which is denied`;
    } else if (running.includes(call.caller.id) && !accepted.includes(call))
      return `${pod.name} refuses ${text}, which is allowed`;
  }
  return undefined;
}
