import { hostAndPort } from '../../../common/text/host-port.ts';
import { plaintextCaller, type Access } from '../../../mesh/policy/decision.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod, Service } from '../model/facts.ts';
import type { Backend } from '../model/routes.ts';
import { explainCall } from '../report/explain-call.ts';
import { judgePodCall } from './verdict.ts';

/**
 * Adds the policy verdicts to each route of a call. A route is `denied` if every pod behind it denies the call.
 * `seen` narrows the question on its port to one request.
 */
export function explainWithPolicies(
  mesh: MeshView,
  from: Pod,
  to: Pod | Service,
  seen?: Pick<Access, 'port' | 'request'>,
) {
  const [ownId] = mesh.objects.idsOf(from);
  return explainCall(mesh, from, to).map((path) => {
    const callers =
      { mtls: mesh.objects.idsOf(from), plain: [plaintextCaller] }[path.outcome as string] ?? [];
    const verdicts = backendsOf(mesh, to, path.via).flatMap(({ pod, port }) =>
      callers.map((caller) => {
        const request = seen?.port === port ? seen.request : undefined;
        const access = { caller, port, request, address: from.addresses[0] };
        const verdict = judgePodCall(mesh, pod, access);
        if (verdict === undefined) return undefined;
        // A caller with a sidecar needs mTLS, and not a rule that admits every plaintext client.
        const asMtls =
          caller === plaintextCaller && verdict.outcome !== 'allowed' && ownId !== undefined
            ? judgePodCall(mesh, pod, { ...access, caller: ownId })
            : undefined;
        const message = asMtls
          ? `no rule allows plaintext; remove its cause. With mTLS, the call is ${asMtls.outcome === 'allowed' ? 'allowed' : 'not allowed either:'} ${asMtls.message}`
          : verdict.message;
        return { ...verdict, message: `port ${port}: ${message}` };
      }),
    );
    const isDenied = verdicts.length > 0 && verdicts.every((one) => one?.outcome === 'denied');
    const distinct = new Map(
      verdicts.flatMap((one) => (one === undefined ? [] : [[one.message, one]])),
    );
    return {
      ...path,
      ...(isDenied && { outcome: 'denied' as const, message: denialMessage(path) }),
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

/** Returns the pods and ports that a route leads to. `explainCall` ends `via` with the address and port that are called. */
function backendsOf({ objects, builder }: MeshView, to: Pod | Service, via: string): Backend[] {
  const isCalled = (address: string, port: number) =>
    via.endsWith(` ${hostAndPort(address, port)}`);
  const routes = (to.kind === 'service' ? [to] : objects.servicesOf(to)).flatMap((one) =>
    builder.routesOf(one),
  );
  const declared = to.kind === 'pod' ? to.ports.map(({ port }) => ({ pod: to, port })) : [];
  const called = routes.find(({ address, port }) => isCalled(address, port));
  if (to.kind === 'service' && called?.backends.length === 0) {
    const target = to.ports.find(({ port }) => port === called.port)?.target ?? called.port;
    // A hand-written EndpointSlice chooses the port. Unless the Service's target port matches one, any declared port is possible.
    return builder.workloadsOf(to).flatMap((pod) => {
      const exact = pod.ports.filter(({ port }) => port === target);
      return (exact.length > 0 ? exact : pod.ports).map(({ port }) => ({ pod, port }));
    });
  }
  const backends =
    called?.backends ??
    [...routes.flatMap((route) => route.backends), ...declared].filter(({ pod, port }) =>
      pod.addresses.some((address) => isCalled(address, port)),
    );
  return backends.filter(({ pod }) => to.kind === 'service' || pod === to);
}

const maxVerdicts = 16;
