import { anyPort } from '../../../mesh/access/pod-access.ts';
import { plaintextCaller, type Access } from '../../../mesh/policy/decision.ts';
import type { Pod, Service } from '../model/facts.ts';
import { explainCall } from '../report/explain-call.ts';
import { describePorts } from '../report/pod-mesh-status.ts';
import type { ReportInput } from '../report/report-input.ts';
import { judgeCall, accessTo, type Scopes } from './verdict.ts';

/**
 * Adds the policy verdicts to each route of a call. A route is `denied` if every pod behind it denies the call.
 * `seen` narrows the question on its port to one request.
 */
export function explainWithPolicies(
  mesh: ReportInput,
  from: Pod,
  to: Pod | Service,
  seen?: Pick<Access, 'port' | 'request'>,
  scopes?: Scopes,
) {
  const [ownId] = mesh.objects.idsOf(from);
  return explainCall(mesh, from, to).map(({ address: called = '', backends, unready, ...path }) => {
    const address = from.addresses.find((one) => one.includes(':') === called.includes(':'));
    const callers =
      { mtls: mesh.objects.idsOf(from), plain: [plaintextCaller] }[path.outcome as string] ?? [];
    const verdicts = backends.flatMap(({ pod, port: given }) =>
      callers.map((caller) => {
        // Where the port is not known, the answer is for those that the caller may use.
        const open = given === anyPort ? accessTo(mesh, pod).portsFor({ caller, address }) : [];
        const port = open[0]?.[0] ?? given;
        const where = given === anyPort ? describePorts(open) || 'all ports' : `port ${port}`;
        const request = seen?.port === port ? seen.request : undefined;
        const access = { caller, port, request, address };
        const verdict = judgeCall(mesh, pod, access, undefined, scopes);
        if (verdict === undefined) return undefined;
        // A caller with a sidecar needs mTLS, and not a rule that admits every plaintext client.
        const asMtls =
          caller === plaintextCaller &&
          !['allowed', 'unknown'].includes(verdict.outcome) &&
          ownId !== undefined
            ? judgeCall(mesh, pod, { ...access, caller: ownId }, undefined, scopes)
            : undefined;
        const message = asMtls
          ? `no rule allows plaintext; remove its cause. With mTLS, the call is ${asMtls.outcome === 'allowed' ? 'allowed' : 'not allowed either:'} ${asMtls.message}`
          : verdict.message;
        return { ...verdict, message: `${where}: ${message}` };
      }),
    );
    const isDenied = verdicts.length > 0 && verdicts.every((one) => one?.outcome === 'denied');
    const distinct = new Map(
      verdicts.flatMap((one) => (one === undefined ? [] : [[one.message, one]])),
    );
    const ready = isDenied ? { outcome: 'denied' as const, message: denialMessage(path) } : path;
    return {
      ...path,
      ...ready,
      ...(unready !== undefined && {
        outcome: 'reset' as const,
        message: `${unready}. Once one is, the call is ${ready.outcome}: ${ready.message}`,
      }),
      policies: [...distinct.values()].slice(0, maxVerdicts),
    };
  });
}

/** Describes a denied route. Drops the identities of an mTLS route, which would look like the cause of the denial. */
function denialMessage({ outcome, message }: { outcome: string; message: string }): string {
  return outcome === 'mtls'
    ? 'the called sidecar denies the call after the mTLS handshake'
    : `the called sidecar denies the call, which is plain: ${message}`;
}

const maxVerdicts = 16;
