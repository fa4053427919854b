import type { Labels } from '../../common/kube/kube-object.ts';

/** The most of each that a pod may have; see docs/mesh-limits.md. */
export const podLimits = {
  httpPorts: 8,
  apis: 32,
  grpcPorts: 18,
  permissivePorts: 256,
  serverFirstPorts: 256,
  excludedInbound: 256,
  excludedOutbound: 256,
  excludedNetworks: 256,
};

const times = <T>(length: number, make: (at: number) => T) =>
  Array.from({ length }, (_, at) => make(at));
const apiName = (at: number) => `api-${at}-`.padEnd(40, 'x');

/** Returns the mesh's `apis` for such a pod. Their names have the greatest length. */
export function apisAtLimit(spiffeId: string, hostOf: (at: number) => string = () => 'localhost') {
  const apiOf = (at: number) => ({
    host: hostOf(at),
    audience: 'api',
    rewrite_links: true,
    spiffe_ids: [spiffeId],
  });
  return Object.fromEntries(times(podLimits.apis, (at) => [apiName(at), apiOf(at)] as const));
}

/** Returns annotations with that many items, each in its longest form. The HTTP ports start at 8080. */
export function annotationsWith(counts = podLimits): Labels {
  const ranges = (count: number, from: number) =>
    times(count, (at) => `${from + at * 3}-${from + at * 3 + 1}`).join();
  return {
    'sigil/http-ports': times(counts.httpPorts, (at) => 8080 + at).join(),
    'sigil/apis': times(counts.apis, (at) => `${apiName(at)}=${19_000 + at}`).join(),
    'sigil/permissive-ports': ranges(counts.permissivePorts, 20_000),
    'sigil/server-first-ports': ranges(counts.serverFirstPorts, 21_000),
    'sigil/exclude-inbound-ports': ranges(counts.excludedInbound, 22_000),
    'sigil/exclude-outbound-ports': ranges(counts.excludedOutbound, 23_000),
    'sigil/exclude-outbound-networks': times(
      counts.excludedNetworks,
      (at) => `${'fdff:'.repeat(7)}${1000 + at}/128`,
    ).join(),
    'sigil/federated-callers': 'true',
  };
}

/** Returns containers whose gRPC probes ask that many ports, from 9000 upwards. */
export function grpcProbeContainers(count = podLimits.grpcPorts, settings = {}) {
  const kinds = ['startupProbe', 'readinessProbe', 'livenessProbe'];
  return times(Math.ceil(count / 3), (number) => ({
    name: `grpc-${number}`,
    ...Object.fromEntries(
      kinds
        .slice(0, count - number * 3)
        .map((kind, at) => [kind, { ...settings, grpc: { port: 9000 + number * 3 + at } }]),
    ),
  }));
}
