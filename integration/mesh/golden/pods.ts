// The pods of the golden files. Together they use each part of a sidecar's configuration.
import type { Labels } from '../../../common/kube/kube-object.ts';
import { blockedKey, markedKey, policyKey, type Row } from '../../../mesh/destinations/table.ts';
import { noPathPrefix, type ResolvedRule } from '../../../mesh/policy/decision.ts';
import { apisSchema } from '../../../mesh/webhook/outside-apis.ts';
import type { PodObject } from '../../../mesh/webhook/pod-spec.ts';
import { injectedPodOf } from '../../../mesh/workload/workload-sidecar.ts';
import { parseWorkload } from '../../../mesh/workload/workload.ts';
import { policyApiVersion } from '../../../mesh/policy/resource.ts';
import { idOf, injected, injectionSettings, podRowOf, rowOf } from '../../../testkit/mesh/mesh.ts';

export interface GoldenPod {
  readonly pod: PodObject;
  /** The agent's table. */
  readonly rows?: readonly Row[];
  /** The clusters that the sidecar asks for. */
  readonly fetched?: readonly string[];
  /** Further variables of `sigil-redirect`. */
  readonly variables?: Labels;
}

const api = { host: 'api.example.com', spiffe_ids: [idOf('orders')] };
const apis = apisSchema.parse({
  billing: { ...api, audience: 'billing' },
  mail: { ...api, secret: 'mail', header: 'x-api-key', remote_port: 8443 },
});
const http = { 'sigil/http-ports': '8080' };
const blocked = { key: blockedKey, blocked_ids: [idOf('stolen')] };
const policiesOf = (...rules: ResolvedRule[]) => [{ name: 'orders', selector: [], rules }];
const tcpRules = [
  { callers: [idOf('web')], ports: [8080] },
  { callers: ['plaintext@10.1.0.0/16'], ports: [8000], port_ranges: [{ first: 8000, last: 8100 }] },
];
const httpRule = {
  callers: [idOf('job')],
  ports: [],
  http: [
    { methods: ['GET'], path_prefix: '/api' },
    { methods: [], path_prefix: noPathPrefix, path: '/orders/{*}' },
  ],
};

export const goldenPods: Readonly<Record<string, GoldenPod>> = {
  strict: {
    pod: podOf('strict'),
    rows: [
      rowOf('10.96.0.1', 80, ['web']),
      rowOf('10.96.0.2', 80, ['web'], 'shop', { is_pooled: true }),
      rowOf('fd01::1', 443, ['gateway', 'web'], 'shop', { alpn: ['h2'] }),
      podRowOf('10.244.0.3', 'web'),
    ],
    fetched: ['10.244.0.3:80/0', '10.244.0.4:80/0'],
  },
  permissive: { pod: podOf('permissive'), rows: [{ key: markedKey, all_sidecars_marked: true }] },
  policy: {
    pod: podOf('strict', { 'sigil/permissive-ports': '8000-8100' }),
    rows: [{ key: policyKey('shop'), enforced: { policies: policiesOf(...tcpRules) } }, blocked],
  },
  'http-policy': {
    pod: podOf('strict', http),
    rows: [{ key: policyKey('shop'), enforced: { policies: policiesOf(...tcpRules, httpRule) } }],
  },
  'http-audit': {
    pod: podOf('permissive', { 'sigil/http-ports': '8080,8081' }),
    rows: [{ key: policyKey('shop'), enforced: { policies: [], audited: policiesOf(httpRule) } }],
  },
  federated: {
    pod: podOf('strict', { ...http, 'sigil/federated-callers': 'true' }),
    rows: [blocked],
  },
  probes: {
    pod: podOf(
      'strict',
      { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '9090' },
      {
        startupProbe: { tcpSocket: { port: 8080 } },
        readinessProbe: { httpGet: { port: 8443, scheme: 'HTTPS', path: '/ready' } },
        livenessProbe: { grpc: { port: 9000 } },
        lifecycle: { preStop: { httpGet: { port: 8080, path: '/stop' } } },
      },
    ),
  },
  'outside-apis': { pod: podOf('strict', { 'sigil/apis': 'billing=9001,mail=9002' }) },
  exclusions: {
    pod: podOf('strict', {
      'sigil/exclude-inbound-ports': '9100',
      'sigil/exclude-outbound-ports': '5432',
      'sigil/exclude-outbound-networks': '10.1.0.0/16,fd02::/64',
      'sigil/client-address': 'false',
      'sigil/connect-check': 'false',
      'sigil/peer-timeout': '0',
    }),
  },
  compose: { pod: outsidePodOf({}) },
  machine: {
    pod: outsidePodOf({ networks: ['10.96.0.0/12'] }),
    variables: { SIGIL_NETWORKS: '10.96.0.0/12' },
  },
};

function podOf(mode: string, annotations: Labels = {}, container = {}): PodObject {
  const spec = { serviceAccountName: 'orders', containers: [{ name: 'app', ...container }] };
  return injected({ metadata: { annotations }, spec }, mode, {}, { apis });
}

export function workloadOf(more: object, annotations: Labels = {}) {
  const identity = { serviceAccount: 'orders', agent: idOf('agent'), selectors: ['unix:uid:1337'] };
  return parseWorkload({
    apiVersion: policyApiVersion,
    kind: 'MeshWorkload',
    metadata: { name: 'orders', namespace: 'shop', annotations },
    spec: { ...identity, ports: [8080], ...more },
  });
}

function outsidePodOf(more: object): PodObject {
  const workload = workloadOf(more);
  const { version, trustDomain } = injectionSettings;
  return { metadata: {}, spec: injectedPodOf(workload, { version, trustDomain, hasIpv6: false }) };
}
