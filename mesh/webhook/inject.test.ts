import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Labels } from '../../common/kube/kube-object.ts';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { idOf, injected, injectionSettings as settings } from '../../testkit/mesh/mesh.ts';
import { bootstrapOf } from '../../testkit/mesh/sidecar-programs.ts';
import { findRecord, type PodObject } from './pod-spec.ts';
import { inject } from './inject.ts';
import { findOldNode, type Taint } from './old-nodes.ts';
import { answerReview } from './review.ts';

const podOf = (spec: object = {}, annotations: Labels = {}): PodObject => ({
  metadata: { annotations },
  spec: { containers: [{ name: 'app' }], ...spec },
});
const initNames = ({ spec }: PodObject) => spec?.initContainers?.map(({ name }) => name);
const restricted = { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } };
const namespace = { name: 'shop', uid: '', labels: { 'sigil/mesh': 'strict' } };
const probed = podOf(
  {
    initContainers: [
      {
        name: 'own',
        restartPolicy: 'Always',
        startupProbe: { grpc: { port: 9000, service: 'a' } },
      },
    ],
    containers: [
      {
        name: 'app',
        fieldOfTomorrow: 1,
        ports: [{ name: 'web', containerPort: 8443 }],
        livenessProbe: {
          httpGet: {
            port: 'web',
            path: '/live',
            scheme: 'HTTPS',
            httpHeaders: [{ name: 'a', value: 'b' }],
          },
          periodSeconds: 7,
        },
        readinessProbe: { tcpSocket: { port: 7000 } },
        startupProbe: { httpGet: { port: 9090 } },
        lifecycle: {
          preStop: { httpGet: { host: 'elsewhere', port: 80 } },
          postStart: { exec: { command: ['true'] } },
        },
      },
    ],
  },
  {
    'sigil/exclude-inbound-ports': '9090',
    'prometheus.io/scrape': 'true',
    'prometheus.io/port': '8080',
  },
);

test("inject puts its containers before the pod's own, and rewrites only probes of redirected ports", () => {
  const pod = injected(probed, 'strict');
  assert.deepEqual(initNames(pod), ['sigil-redirect', 'sigil-proxy', 'own']);
  assert.equal(findRecord(pod)?.identity, idOf('default'));
  assert.deepEqual(pod.spec?.initContainers?.[2]?.['startupProbe'], {
    grpc: { port: 15022, service: 'a' },
  });
  assert.deepEqual(pod.spec.containers?.[0], {
    ...probed.spec?.containers?.[0],
    livenessProbe: {
      httpGet: {
        port: 15021,
        path: '/probe/app/livenessProbe',
        scheme: 'HTTP',
        httpHeaders: [{ name: 'a', value: 'b' }],
      },
      periodSeconds: 7,
    },
    readinessProbe: { httpGet: { port: 15021, path: '/probe/app/readinessProbe', scheme: 'HTTP' } },
  });
});

test('inject gives the same result for an already injected pod, also in another mode and namespace', () => {
  const once = injected(probed, 'permissive');
  assert.deepEqual(injected(once, 'permissive'), once);
  assert.deepEqual(
    injected(once, 'strict', { name: 'other', ...restricted }),
    injected(probed, 'strict', { name: 'other', ...restricted }),
  );
});

test('inject keeps the image, pull policy and limits that other admission plugins gave the sidecar', () => {
  const once = injected(podOf(), 'strict');
  Object.assign(once.spec!.initContainers![1]!, {
    image: 'mirror/envoy',
    imagePullPolicy: 'Always',
    resources: { limits: { cpu: '1' } },
  });
  assert.deepEqual(injected(once, 'strict'), once);
});

test("inject uses the CNI plugin where NET_ADMIN is forbidden, and a pod's annotations override the namespace's", () => {
  const annotations = {
    'sigil/exclude-inbound-ports': '1',
    'sigil/exclude-outbound-ports': '9, 5-10,',
  };
  const pod = injected(
    podOf({}, { 'sigil/exclude-inbound-ports': '2', 'sigil/redirect': 'in=1-65535' }),
    'strict',
    { ...restricted, annotations },
  );
  assert.deepEqual(
    [initNames(pod), pod.metadata.annotations?.['sigil/redirect']],
    [['sigil-proxy'], 'in=2 out=5-10'],
  );
  assert.throws(
    () => injected(podOf(), 'strict', restricted, { rules: 'init' }),
    /without its CNI plugin/,
  );
});

test("inject passes a namespace's plaintext networks to the CNI plugin, unless the pod overrides them", () => {
  const name = 'sigil/plaintext-networks';
  const namespace = { annotations: { [name]: '10.0.0.0/8, FD00::/8' } };
  for (const [own, argument, recorded] of [
    [{}, 'plaintext=10.0.0.0/8,fd00::/8', ['10.0.0.0/8', 'fd00::/8']],
    [{ [name]: 'none' }, 'plaintext=none', []],
    [{ [name]: '' }, '', undefined],
  ] as const) {
    const pod = injected(podOf({}, own), 'strict', namespace, { rules: 'cni' });
    assert.equal(pod.metadata.annotations?.['sigil/redirect'], argument);
    assert.deepEqual(findRecord(pod)?.plaintextNetworks, recorded);
  }
});

test('inject refuses a pod with plaintext networks that would run without rules', () => {
  const annotations = { 'sigil/plaintext-networks': 'none' };
  const conflicting = podOf({ securityContext: { runAsUser: 1337 } });
  const namespace = { annotations, place: { isSelectedByPolicy: false } };
  assert.throws(
    () => injected(conflicting, 'permissive', namespace),
    /needs a sidecar, but .*1337/,
  );
  assert.throws(
    () => injected(podOf({ hostNetwork: true }, annotations), 'permissive'),
    /needs a sidecar, but .*hostNetwork/,
  );
});

test('inject rejects an invalid annotation, and names it and the rule', () => {
  const wrong = {
    'exclude-inbound-ports': ['0', '65536', '9-1', 'http', '1;2', '1 2'],
    'exclude-outbound-networks': ['10.0.0.1', '10.0.0.0/33', 'a.test/8', '::ffff:10.0.0.0/104'],
    'plaintext-networks': ['10.0.0.1', 'all', 'none,10.0.0.0/8'],
    'strict-mark': ['no'],
    'server-first-ports': ['all', '0'],
    identity: ['web', 'spiffe://a/$(B)'],
    'proxy-cpu': ['much', '128Mi'],
    'proxy-cpu-limit': ['1G', '50m'],
    'proxy-memory': ['200m'],
    'proxy-memory-limit': ['512m', '32Mi', '48M'],
    'proxy-workers': ['0'],
    'exclude-ports': ['80'],
    'mesh-namespaces': ['shop'],
    mesh: ['disabled'],
  };
  for (const [name, values] of Object.entries(wrong)) {
    for (const value of values)
      assert.throws(
        () => injected(podOf({}, { [`sigil/${name}`]: value }), 'strict'),
        new RegExp(`sigil/${name} of the pod (must|is unknown|belongs)`),
        value,
      );
  }
  assert.throws(
    () => injected(podOf(), 'strict', { annotations: { 'sigil/mesh-namespaces': 'a b' } }),
    /of the namespace must/,
  );
  assert.throws(() => injected(podOf(), 'Strict'), /must be permissive, strict or disabled/);
});

test('inject gives the sidecar the requests and limits from the annotations', () => {
  const pod = podOf(
    {},
    {
      'sigil/proxy-cpu': '0.5',
      'sigil/proxy-cpu-limit': '1500m',
      'sigil/proxy-memory': '64M',
      'sigil/proxy-memory-limit': '1Gi',
    },
  );
  assert.deepEqual(injected(pod, 'strict').spec?.initContainers?.[1]?.['resources'], {
    requests: { cpu: '0.5', memory: '64M' },
    limits: { cpu: '1500m', memory: '1Gi' },
  });
});

test('inject rejects a pod that conflicts with the sidecar', () => {
  const refuses = (spec: object, reason: RegExp) =>
    assert.throws(() => injected(podOf(spec), 'strict'), reason);
  refuses({ securityContext: { runAsUser: 1337 } }, /container app runs as user 1337/);
  refuses(
    { initContainers: [{ name: 'first', securityContext: { runAsUser: 1337 } }] },
    /container first runs as/,
  );
  refuses({ containers: [{ name: 'app', ports: [{ containerPort: 15006 }] }] }, /port 15006/);
  refuses({ initContainers: [{ name: 'sigil-proxy' }] }, /reserved/);
  refuses({ containers: [{ name: 'linkerd-proxy' }] }, /another mesh/);
  refuses({ ...injected(podOf(), 'strict').spec, hostNetwork: true }, /a copy with a sidecar/);
});

for (const [conflict, spec] of [
  ['runs as user 1337', { securityContext: { runAsUser: 1337 } }],
  ['port 15001', { containers: [{ name: 'app', ports: [{ containerPort: 15001 }] }] }],
  ['another mesh', { containers: [{ name: 'istio-proxy' }] }],
] as const) {
  test(`inject leaves a pod with the conflict "${conflict}" out with a warning, unless strict mode or a policy should protect it`, () => {
    const admit = (mode: string, isSelectedByPolicy: boolean, pod = podOf(spec)) =>
      inject(
        pod,
        {
          namespace: { ...namespace, labels: { 'sigil/mesh': mode } },
          oldNodes: new Map(),
          isSelectedByPolicy,
        },
        settings,
      );
    const { patch, warnings } = admit('permissive', false);
    assert.deepEqual(patch, []);
    assert.match(warnings.join(), new RegExp(`left out of the mesh, because .*${conflict}`));
    const strictPod = { ...podOf(spec), metadata: { labels: { 'sigil/mesh': 'strict' } } };
    const copy = podOf({ ...injected(podOf(), 'permissive').spec, ...spec });
    for (const refused of [
      () => admit('strict', false),
      () => admit('permissive', true),
      () => admit('permissive', false, strictPod),
      () => admit('permissive', false, copy),
      () => injected(podOf(spec), 'permissive'),
    ])
      assert.throws(refused, new RegExp(conflict));
  });
}

test('inject rejects a pod that could be scheduled on a node without native sidecars', () => {
  const at = (spec: object) =>
    inject(
      podOf(spec),
      { namespace, oldNodes: new Map([['old', { labels: { pool: 'a' }, taints: [] }]]) },
      settings,
    );
  for (const spec of [{}, { nodeName: 'old' }, { nodeSelector: { pool: 'a' } }])
    assert.throws(() => at(spec), /node old/);
  for (const spec of [{ nodeName: 'new' }, { nodeSelector: { pool: 'b' } }])
    assert.equal(at(spec).patch.length, 4);
});

test('findOldNode reports a node whose kubelet is older than 1.29', () => {
  const [labels, taints] = [{ pool: 'a' }, [{ key: 'a', effect: 'NoSchedule' }]];
  const read = (kubeletVersion: string) =>
    findOldNode({
      metadata: { name: 'n1', uid: '', labels },
      spec: { taints },
      status: { nodeInfo: { kubeletVersion } },
    });
  assert.deepEqual(['v1.28.9-eks-1', 'v1.29.0', ''].map(read), [
    { labels, taints },
    undefined,
    undefined,
  ]);
});

test('inject ignores a tainted old node, such as a virtual one, for pods that cannot run there', () => {
  const at = (taint: Taint, spec: object = {}) =>
    inject(
      podOf(spec),
      { namespace, oldNodes: new Map([['old', { labels: {}, taints: [taint] }]]) },
      settings,
    );
  const virtual = { key: 'virtual-kubelet.io/provider', value: 'a', effect: 'NoSchedule' };
  const { key } = virtual;
  for (const tolerations of [
    undefined,
    [{ key: 'other', operator: 'Exists' }],
    [{ key, value: 'b' }],
    [{ operator: 'Exists', effect: 'NoExecute' }],
  ])
    assert.equal(at(virtual, { tolerations }).patch.length, 4);
  for (const toleration of [virtual, { key, operator: 'Exists' }, { operator: 'Exists' }])
    assert.throws(() => at(virtual, { tolerations: [toleration] }), /node old/);
  assert.throws(() => at(virtual, { nodeName: 'old' }), /node old/);
  assert.throws(() => at({ ...virtual, effect: 'PreferNoSchedule' }), /node old/);
  assert.throws(() => at({ ...virtual, key: 'node.kubernetes.io/unschedulable' }), /node old/);
});

test('answerReview rejects a pod whose namespace is unreadable, except in system namespaces and its own', async () => {
  const reviewer = {
    settings,
    ownNamespace: 'own',
    oldNodes: new Map(),
    log: silentLogger,
    getNamespace: () => Promise.reject(new Error('unreachable')),
    list: async () => [],
  };
  const ask = (name: string) =>
    answerReview(
      Buffer.from(JSON.stringify({ request: { uid: 'u', namespace: name, object: podOf() } })),
      reviewer,
    );
  assert.match((await ask('shop')).body, /"uid":"u","allowed":false.*unreachable/);
  for (const name of ['own', 'kube-system']) assert.match((await ask(name)).body, /"allowed":true/);
  assert.equal((await ask('../secrets')).status, 400);
});

test("inject adds its image pull secrets to the pod's own, without duplicates", () => {
  const pod = injected(
    podOf({ imagePullSecrets: [{ name: 'own' }, { name: 'a' }] }),
    'strict',
    {},
    { pullSecrets: ['a', 'b'] },
  );
  assert.deepEqual(
    pod.spec?.imagePullSecrets?.map(({ name }) => name),
    ['own', 'a', 'b'],
  );
});

test("inject takes the mode from the pod's label, and leaves probes of permissive ports unchanged", () => {
  const readinessProbe = { httpGet: { port: 9443 } };
  const given = podOf(
    { containers: [{ name: 'app', readinessProbe }] },
    { 'sigil/permissive-ports': '3306,9443' },
  );
  const pod = injected(
    { ...given, metadata: { ...given.metadata, labels: { 'sigil/mesh': 'strict' } } },
    'permissive',
    restricted,
  );
  const { mode, plainPorts, waitsForPolicy } = findRecord(pod)!;
  assert.deepEqual([mode, plainPorts, waitsForPolicy], ['strict', [[3306, 3306]], true]);
  assert.equal(pod.metadata.annotations?.['mesh.sigil/plaintext-ports'], '3306,9443');
  assert.deepEqual(pod.spec?.containers?.[0]?.['readinessProbe'], readinessProbe);
  assert.throws(
    () => injected({ ...given, metadata: { labels: { 'sigil/mesh': 'on' } } }, 'strict'),
    /of a pod must be permissive, strict or disabled/,
  );
});

test('inject routes a gRPC probe with TLS to the sidecar in plaintext, and on to the application with TLS', () => {
  const given = podOf({
    containers: [{ name: 'app', readinessProbe: { grpc: { port: 9000, mode: 'TLS' } } }],
  });
  const pod = injected(given, 'strict');
  assert.deepEqual(pod.spec?.containers?.[0]?.['readinessProbe'], { grpc: { port: 15022 } });
  assert.match(JSON.stringify(bootstrapOf(pod)), /"name":"door_0".*UpstreamTlsContext/);
  assert.deepEqual(injected(pod, 'strict'), pod);
});

test('inject replaces a partial or outdated earlier injection', () => {
  const fresh = injected(podOf(), 'strict');
  assert.deepEqual(
    injected({ ...fresh, spec: { ...fresh.spec, initContainers: [] } }, 'strict'),
    fresh,
  );
  assert.deepEqual(
    injected(injected(podOf(), 'strict', {}, { version: '0.0.1', proxyImage: 'former' }), 'strict'),
    fresh,
  );
  assert.throws(
    () => injected(podOf({ volumes: [{ name: 'sigil-socket' }] }), 'strict'),
    /reserved/,
  );
});

const container = (item: object) => ({
  limitRanges: [
    { metadata: { name: 'a', uid: '' }, spec: { limits: [{ type: 'Container', ...item }] } },
  ],
});
const quota = {
  quotas: [{ metadata: { name: 'a', uid: '' }, spec: { hard: { 'limits.memory': '10Gi' } } }],
};
for (const [condition, place, memory] of [
  ['a minimum', container({ min: { memory: '90Mi' } }), ['90Mi', undefined]],
  [
    'a default limit below the request',
    container({ default: { memory: '32Mi' } }),
    ['32Mi', undefined],
  ],
  [
    'a ratio',
    container({ maxLimitRequestRatio: { memory: '2' }, default: { memory: '2Gi' } }),
    ['131072Ki', '256Mi'],
  ],
  [
    'a ratio and a maximum',
    container({ maxLimitRequestRatio: { memory: '1500m' }, max: { memory: '96Mi' } }),
    ['65536Ki', '96Mi'],
  ],
  ['a quota on limits', quota, ['48Mi', '256Mi']],
  [
    'a quota on limits and a default limit',
    { ...quota, ...container({ default: { memory: '1Gi' } }) },
    ['48Mi', undefined],
  ],
] as const) {
  test(`inject fits the memory of its containers to a namespace with ${condition}`, () => {
    for (const { resources } of injected(podOf(), 'strict', { place }).spec!.initContainers!) {
      const { requests, limits } = resources as Record<string, Labels>;
      assert.deepEqual(
        [requests?.['memory'], limits?.['memory'], requests?.['cpu']],
        [...memory, '10m'],
      );
    }
  });
}

test('inject gives the sidecar no requests or limits when the pod has pod-level resources', () => {
  const pod = injected(podOf({ resources: { limits: { memory: '1Gi' } } }), 'strict');
  assert.deepEqual(pod.spec?.initContainers?.[1]?.['resources'], { requests: {}, limits: {} });
});

test('answerReview makes a permissive pod wait for policies when one is enforced on it or they are unreadable', async () => {
  let plural = '';
  const waits = async (policies: () => Promise<object[]>) => {
    const { body } = await answerReview(
      Buffer.from(JSON.stringify({ request: { uid: 'u', namespace: 'shop', object: podOf() } })),
      {
        settings,
        ownNamespace: 'own',
        oldNodes: new Map(),
        log: silentLogger,
        getNamespace: async () => ({
          metadata: { ...namespace, labels: { 'sigil/mesh': 'permissive' } },
        }),
        list: async (path) => (path.endsWith(plural) ? ((await policies()) as never) : []),
      },
    );
    return atob((JSON.parse(body) as { response: { patch: string } }).response.patch).includes(
      'sigil-sidecar-with-policy',
    );
  };
  const policy = (mode: string) => async () => [
    plural === '/meshpolicies'
      ? { metadata: { name: 'all', namespace: 'shop' }, spec: { podSelector: {}, mode } }
      : {
          metadata: { name: 'all' },
          spec: {
            namespaceSelector: { matchLabels: { 'sigil/mesh': 'permissive' } },
            podSelector: {},
            mode,
          },
        },
  ];
  const failure = (status: number) => () => Promise.reject(new KubeApiError(status, 'refused'));
  for (plural of ['/meshpolicies', '/clustermeshpolicies']) {
    const results = await Promise.all(
      [policy('Enforce'), policy('Audit'), failure(404), failure(403)].map(waits),
    );
    assert.deepEqual(results, [true, false, false, true]);
  }
});

test('inject serves gRPC probes of 18 ports, as release 0.2 did, on ports that the rules do not redirect', () => {
  const containers = Array.from({ length: 18 }, (_, at) => ({
    name: `app${at}`,
    readinessProbe: { grpc: { port: 9000 + at } },
  }));
  const pod = injected(podOf({ containers }), 'strict');
  assert.deepEqual(
    pod.spec?.containers?.slice(14).map((container) => container['readinessProbe']),
    [15036, 15002, 15003, 15004].map((port) => ({ grpc: { port } })),
  );
  assert.match(JSON.stringify(pod.spec.initContainers?.[0]), /"in=15002,15003,15004"/);
  assert.match(JSON.stringify(bootstrapOf(pod)), /"name":"door_17".{0,80}15004/);
  assert.deepEqual(injected(pod, 'strict'), pod);
  const fewer = injected(podOf({ containers: containers.slice(0, 15) }), 'strict');
  assert.doesNotMatch(JSON.stringify(fewer), /15002/);
});

test("inject turns off Envoy's timeouts for an HTTP hook, which may take the whole grace period", () => {
  const lifecycle = { preStop: { httpGet: { port: 8080, path: '/drain' } } };
  const pod = injected(podOf({ containers: [{ name: 'app', lifecycle }] }), 'strict');
  const bootstrap = JSON.stringify(bootstrapOf(pod));
  assert.match(bootstrap, /"stat_prefix":"status","stream_idle_timeout":"0s"/);
  assert.match(bootstrap, /"prefix_rewrite":"\/drain","timeout":"0s"/);
});
