// Tests the chart with default values, on two nodes with the real kube-proxy and CoreDNS.
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { after, afterEach, before, suite, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { helmPath } from '../../scripts/chart/render.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { startTraffic } from '../kubernetes/traffic.ts';
import { warningsIn } from '../harness/log-warnings.ts';
import { eventually } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { sigilFunctionWithoutDocker } from '../harness/programs.ts';
import { followTutorial } from '../harness/tutorial.ts';
import { readPage } from '../harness/page.ts';
import {
  application,
  box,
  mariadb,
  namespace,
  object,
  pair,
  lenientProbe,
  podSpec,
  workload,
} from './objects.ts';
import { testOutsideCallers } from './outside-cluster.ts';
import { replaceCa } from './replace-ca.ts';

/** For manual runs: how long the server stays down. */
const outageMs = Number(process.env['SIGIL_MESH_OUTAGE_SECONDS'] ?? 0) * 1000;

/** Prints the logs of the server, the agents and the tutorial's sidecars, with each line's pod. */
const printTutorialLogs = `
  for program in sigil-server sigil-agent; do
    kubectl -n sigil logs -l app.kubernetes.io/name=$program -c $program --tail=-1 --prefix
  done
  for app in web orders; do kubectl -n demo logs deployment/$app -c sigil-proxy --prefix; done`;

suite(
  'the mesh on a kubeadm-like cluster',
  { skip: reasonToSkip({ like: 'kubeadm' }), timeout: 1_800_000 + outageMs },
  () => {
    let sigil: Deployment;
    let notes = '';
    const sh = (commands: string) =>
      sigil.follow(`PATH='${dirname(helmPath())}':$PATH\n${commands}`);
    const apply = (...objects: readonly object[]) => sigil.cluster.apply(...objects);
    const mesh = (words: string) => sigil.server('mesh', ...words.split(' '));
    const prove = (from: string, to: string) => mesh(`prove -from ${from} -to ${to}`);
    const ready = (at: string, what: string) =>
      sh(`kubectl -n ${at} rollout status ${what} --timeout=400s`);
    const addressOf = (at: string, service: string) =>
      sh(`kubectl -n ${at} get service ${service} -o jsonpath={.spec.clusterIP}`);
    const get = (at: string, pod: string, host: string) =>
      sh(`kubectl -n ${at} exec ${pod} -- timeout 30 wget -qO- http://${host}:8080/`);
    const waitForMatch = (ask: () => Promise<string>, pattern: RegExp) =>
      eventually(
        String(pattern),
        async () => {
          const output = await ask();
          assert.match(output, pattern);
          return output;
        },
        { everyMs: 1_000 },
      );
    const waitForEvent = (at: string, pattern: RegExp) =>
      waitForMatch(() => sh(`kubectl -n ${at} get events`), pattern);
    const podIsReady = (at: string, pod: string) =>
      sh(`kubectl -n ${at} wait --for=condition=Ready pod/${pod} --timeout=300s`);
    const phaseOf = (at: string, pod: string) =>
      sh(`kubectl -n ${at} get pod ${pod} -o jsonpath={.status.phase}`);
    const gone = (at: string, label: string) =>
      sh(`kubectl -n ${at} wait --for=delete pod -l '${label}' --timeout=300s`);
    const tryPod = (at: string, spec: object, metadata: object = {}) =>
      sh(`kubectl create --dry-run=server -o jsonpath={.spec.initContainers[*].name} -f - 2>&1 <<'END' || true
${JSON.stringify(object('Pod', `${at}/try`, podSpec([box()], spec), metadata))}\nEND`);

    /**
     * Replaces the pods of Deployments in the meshed namespace and its unmeshed twin, and waits
     * until the old pods are gone.
     */
    async function roll(apps: string): Promise<void> {
      await Promise.all(
        ['store', 'twin'].map((at) =>
          sh(`old=$(kubectl -n ${at} get pod -o name -l 'app in (${apps.replace(' ', ',')})')
        kubectl -n ${at} rollout restart deployment ${apps}; kubectl -n ${at} wait --for=delete $old --timeout=400s`),
        ),
      );
    }

    /**
     * Runs `work` under traffic, inside and outside the mesh. Each request makes web call orders on
     * a persistent and on a new connection.
     */
    async function underLoad(t: TestContext, work: () => Promise<void>): Promise<void> {
      const start = async (at: string) =>
        startTraffic(sigil, `http://${await addressOf(at, 'web')}:8080/call`, 15);
      const [meshed, plain] = [await start('store'), await start('twin')];
      let reports;
      try {
        await work();
      } finally {
        reports = await Promise.all([meshed.stop(), plain.stop()]);
      }
      const [inside, outside] = reports;
      t.diagnostic(
        `failed: ${inside.failed} of ${inside.requests} in the mesh, ${outside.failed} of ${outside.requests} without`,
      );
      assert.ok(
        inside.failed <= outside.failed && outside.failed < outside.requests / 100,
        JSON.stringify(reports),
      );
    }

    before(async () => {
      sigil = await Deployment.startLikeKubeadm(['mariadb']);
      const [, install = ''] = readPage('docs/tutorials/kubernetes.md').commandsOf('Install Sigil');
      notes = await sh(`${install.trim()} --timeout 10m`);
      await apply(
        ...['store', 'twin'].flatMap((name) => [...namespace(name, 'privileged'), ...pair(name)]),
        ...namespace('base', 'baseline', 'permissive'),
        ...namespace('bank', 'restricted', 'strict'),
        object(
          'Pod',
          'twin/stranger',
          podSpec([
            box(),
            { ...mariadb, name: 'db', command: ['sleep', 'inf'], readinessProbe: null },
          ]),
        ),
      );
    });
    after(() => sigil.stop());
    afterEach(async (t) => {
      if (!(t as { passed?: boolean }).passed)
        console.log(
          await sh(
            'kubectl get pods -A -o wide; kubectl get events -A --field-selector type=Warning | tail -n 25',
          ),
        );
    });

    const shopRuns = prerequisite(
      'the commands that the chart prints prove mTLS between two ordinary applications',
      async () => {
        const output = await sh(
          /^ {2}kubectl create namespace(.+\n)+/m.exec(notes)?.[0] ?? assert.fail(notes),
        );
        assert.match(
          output,
          /ns\/shop\/sa\/web -> spiffe:\/\/example.org\/ns\/shop\/sa\/orders\n(.*\n)*Proved/,
        );
        await waitForMatch(() => sh('kubectl -n shop logs deployment/web'), /3 orders/);
      },
    );

    test('the Kubernetes tutorial prints what its page shows, and starts without a warning', async () => {
      let log = '';
      await followTutorial('kubernetes', 'Start two applications in the mesh', async (commands) => {
        // The denial that follows is rightly logged as a warning.
        if (commands.includes('policy suggest')) log = await sh(printTutorialLogs);
        return sh(
          `${sigilFunctionWithoutDocker}\n${commands.replaceAll('/tmp/', `${sigil.cluster.folder}/`)}`,
        );
      });
      assert.match(log, /Starting Server APIs/);
      assert.match(log, /The mesh table is complete/);
      assert.deepEqual(warningsIn(log), []);
    });

    test('the policies that were suggested in Compose fit the same applications in the cluster', async (t) => {
      await shopRuns(t);
      const file = 'integration/compose/projects/orders/policies.yaml';
      await sh(`sed 's/mode: Audit/mode: Enforce/' ${file} | kubectl apply -f -`);
      const explain = (from: string, to: string) => () =>
        sh(
          `kubectl -n sigil exec service/sigil-server -- sigil-server mesh explain -from ${from} -to ${to} || true`,
        );
      await waitForMatch(explain('shop/orders', 'shop/orders'), /denied/);
      const call = (from: string) =>
        sh(`kubectl -n shop exec deployment/${from} -- node -e \
          'fetch("http://orders").then((answer) => answer.text(), () => "closed").then(console.log)'`);
      await waitForMatch(() => call('orders'), /closed/);
      assert.equal(await call('web'), '3 orders\n');
      await sh('kubectl delete namespace shop --wait=false');
    });

    const storeIsMeshed = prerequisite(
      'pods created before the namespace label are reported, and restarting them brings mTLS without a failed request',
      async (t) => {
        for (const at of ['store', 'twin'])
          await waitForMatch(
            async () => sh(`curl -sSm 9 http://${await addressOf(at, 'web')}:8080/call`),
            /answer/,
          );
        await underLoad(t, async () => {
          await sh('kubectl label namespace store sigil/mesh=permissive');
          await waitForEvent('store', /MeshNotInjected +pod\/orders.*restart it/);
          assert.match(
            await mesh('status -namespace store'),
            /Pods: 2. With a sidecar: 0. Accepting plaintext clients: 2./,
          );
          const startMs = performance.now();
          await roll('web orders');
          const address = await sh(
            'kubectl -n store get pod -l app=orders -o jsonpath={.items[0].status.podIP}',
          );
          await waitForMatch(
            () => sh(`curl -s http://${address}:15021/metrics`),
            /listener_ssl_handshake\S+ [1-9]/,
          );
          t.diagnostic(
            `from the restart to mTLS: ${Math.round((performance.now() - startMs) / 1000)} s, of which the old pods linger for 10`,
          );
        });
        assert.equal(await tryPod('store', {}), 'sigil-redirect sigil-proxy');
      },
    );

    test("meshed traffic between nodes is TLS, while the unmeshed twin's is readable", async (t) => {
      await storeIsMeshed(t);
      const capture = async (at: string) => {
        const [web, orders] = [
          await addressOf(at, 'web'),
          await sigil.podOf(at, 'app=orders', '.status.podIP'),
        ];
        const hex =
          await sh(`(while curl -sf http://${web}:8080/call/new >/dev/null; do sleep 0.1; done) & asking=$!
        timeout 100 tcpdump -Z root -i nodebr -c 60 -w - host ${orders} and port 8080 | od -An -v -tx1; kill $asking`);
        return Buffer.from(hex.replaceAll(/\s/g, ''), 'hex');
      };
      const [meshed, plain] = [await capture('store'), await capture('twin')];
      const marks = ['answer to', 'HTTP/1.1', 'spiffe://', '\x05sigil', '\x17\x03\x03'];
      assert.deepEqual(
        marks.filter((mark) => meshed.includes(mark)),
        marks.slice(3),
      );
      assert.ok(plain.includes('answer to'));
    });

    const bankRuns = prerequisite(
      'the CNI plugin serves baseline and restricted namespaces, and all kinds of probes pass a strict sidecar',
      async () => {
        const probed = [
          {
            ...application,
            ports: [{ name: 'http', containerPort: 8080 }],
            startupProbe: { ...lenientProbe, grpc: { port: 9000 } },
            readinessProbe: { ...lenientProbe, httpGet: { port: 'http', path: '/moved' } },
          },
          {
            ...box('sleep 9999', 'second'),
            startupProbe: { ...lenientProbe, exec: { command: ['true'] } },
            readinessProbe: { ...lenientProbe, tcpSocket: { port: 7000 } },
          },
        ];
        await apply(
          ...workload('bank/ledger', probed),
          ...workload('bank/peers', [box()], { replicas: 2 }),
          ...['bank', 'base'].flatMap((at) => workload(`${at}/db`, [mariadb], { port: 3306 })),
        );
        for (const at of ['bank', 'base']) await ready(at, 'deployments,statefulsets');
        assert.deepEqual([await tryPod('base', {}), await tryPod('twin', {})], ['sigil-proxy', '']);
      },
    );

    test('the kubelet judges redirected probes and unanswered hooks alike with and without the mesh', async () => {
      // The application of the first container answers for all.
      const probed = (name: string, path: string) => ({
        ...box('exec sleep 9999', name),
        readinessProbe: { ...lenientProbe, httpGet: { port: 8080, path } },
      });
      const hooked = {
        ...box('exec sleep 9999', 'hooked'),
        lifecycle: { postStart: { httpGet: { port: 8081 } } },
      };
      const containers = [
        application,
        probed('up', '/moved/moved/up'),
        probed('down', '/moved/down'),
        hooked,
      ];
      const places = ['twin', 'bank'];
      await apply(
        ...places.map((at) =>
          object('Pod', `${at}/judged`, podSpec(containers, { restartPolicy: 'Never' })),
        ),
      );
      for (const at of places) {
        await waitForEvent(at, /Unhealthy +pod\/judged .*statuscode: 500/);
        await waitForEvent(at, /FailedPostStartHook +pod\/judged/);
        const ready = `kubectl -n ${at} get pod judged -o 'jsonpath={.status.containerStatuses[?(@.ready==true)].name}'`;
        await waitForMatch(() => sh(ready), /^app up$/);
        await sh(`kubectl -n ${at} delete pod judged`);
      }
    });

    test('a strict pod refuses a plaintext client, and explain gives the reason', async (t) => {
      await storeIsMeshed(t);
      await bankRuns(t);
      await podIsReady('twin', 'stranger');
      await waitForMatch(() => get('bank', 'peers-0', 'ledger'), /answer/);
      assert.match(await get('twin', 'stranger', 'orders.store'), /answer/);
      await assert.rejects(get('twin', 'stranger', 'ledger.bank'));
      await waitForMatch(
        () => mesh('explain -from twin/stranger -to bank/ledger'),
        /refused: .*twin\/stranger has no sidecar[^]*:8080: refused/,
      );
      await assert.rejects(mesh('prove -from twin/stranger -to store/orders -wait 0s'), {
        stdout: /Not proved/,
      });
    });

    test('the pods of a StatefulSet call each other and themselves by name, and a pod its own Service', async (t) => {
      await bankRuns(t);
      for (const pod of ['peers-0', 'peers-1'])
        await waitForMatch(() => get('bank', 'peers-0', `${pod}.peers`), new RegExp(pod));
      await prove('bank/peers-0', 'bank/peers-1');
      assert.match(await get('bank', 'deployment/ledger -c second', 'ledger'), /answer/);
    });

    test('a running sidecar learns of a new Service and calls a strict pod through it', async (t) => {
      await bankRuns(t);
      const metrics = `http://${await sigil.podOf('bank', 'app=peers', '.status.podIP')}:15021/metrics`;
      const ms =
        await sh(`updates() { curl -s ${metrics} | grep '^envoy_cluster_manager_cds_update_success'; }
        before=$(updates); kubectl -n bank expose deployment ledger --name=books --port=8080 >/dev/null; from=$(date +%s%3N)
        for _ in $(seq 2000); do [ "$(updates)" = "$before" ] || break; done; echo $(($(date +%s%3N) - from))`);
      t.diagnostic(`from kubectl's answer to the sidecar's cluster: ${ms.trim()} ms`);
      await waitForMatch(() => get('bank', 'peers-0', 'books'), /answer/);
    });

    test('MariaDB, a server-first protocol, accepts mTLS in both modes and plaintext only in permissive mode', async (t) => {
      await bankRuns(t);
      await podIsReady('twin', 'stranger');
      const query = (from: string, at: string) =>
        sh(`kubectl -n ${from} -- mariadb --skip-ssl -h db.${at} -sNe 'select 6*7'`);
      await waitForMatch(() => query('base exec deployment/db', 'bank'), /42/);
      await prove('base/db', 'bank/db');
      await assert.rejects(query('twin exec stranger -c db', 'bank'), /Lost connection/);
      for (const from of ['bank exec deployment/db', 'twin exec stranger -c db'])
        assert.match(await query(from, 'base'), /42/);
      await prove('bank/db', 'base/db');
    });

    test('a pod with another identity behind the address of a Service is refused', async (t) => {
      await bankRuns(t);
      const never = { ...box(), readinessProbe: { ...lenientProbe, exec: { command: ['false'] } } };
      await apply(...workload('bank/decoy', [never]), {
        ...object('EndpointSlice', 'bank/forged', undefined, {
          labels: { 'kubernetes.io/service-name': 'decoy' },
        }),
        apiVersion: 'discovery.k8s.io/v1',
        addressType: 'IPv4',
        ports: [{ port: 8080 }],
        endpoints: [{ addresses: [await sigil.podOf('bank', 'app=ledger', '.status.podIP')] }],
      });
      const metrics = 'kubectl -n bank exec peers-0 -- wget -qO- http://127.0.0.1:15021/metrics';
      await waitForMatch(
        () => get('bank', 'peers-0', 'decoy').catch(() => sh(metrics)),
        /ssl_fail_verify_san\S+ [1-9]/,
      );
      await assert.rejects(get('bank', 'peers-0', 'decoy'));
      await sh(
        'kubectl -n bank delete deployment decoy; kubectl -n bank delete deployment db; kubectl -n base delete deployment db',
      );
    });

    test('a Job completes, and its own init container reaches a strict Service', async (t) => {
      await bankRuns(t);
      const initContainers = [box('wget -qO- http://ledger:8080/init', 'first')];
      await apply(
        object('Job', 'bank/once', {
          backoffLimit: 0,
          template: { spec: podSpec([box('true')], { initContainers, restartPolicy: 'Never' }) },
        }),
      );
      await sh('kubectl -n bank wait --for=condition=Complete job/once --timeout=200s');
      assert.equal(await sh('kubectl -n bank logs job/once -c first'), 'answer to /init\n');
    });

    test("kubectl's output and an event explain why a pod is refused or not injected", async (t) => {
      await storeIsMeshed(t);
      assert.match(await tryPod('store', { hostNetwork: true }), /^Warning: .*hostNetwork.*\n$/);
      assert.match(
        await tryPod('store', {}, { annotations: { 'sigil/exclude-inbound-ports': 'http' } }),
        /denied.*must be ports/,
      );
      await apply(
        ...workload('store/imposter', [box()], { pod: { securityContext: { runAsUser: 1337 } } }),
        object('Pod', 'store/host', podSpec([box('sleep 9999')], { hostNetwork: true })),
      );
      await waitForEvent('store', /MeshNotInjected +pod\/imposter.*runs as user 1337/);
      await waitForEvent('store', /MeshLeftOut +pod\/host .*hostNetwork/);
      await sh('kubectl -n store delete deployment/imposter pod/host --wait=false');
    });

    test('a webhook outage blocks only labelled namespaces, k8s check reports it, and the webhook returns with its CA', async (t) => {
      await storeIsMeshed(t);
      const check = () =>
        sigil.server('k8s', 'check', '-config', '/etc/sigil/server.conf', '-expandEnv');
      const ca = () => sh('kubectl -n sigil get secret sigil-webhook -o jsonpath={.data}');
      const kept = await ca();
      assert.match(await check(), /ok +an answer of the webhook/);
      const warnings = await sh(
        'kubectl -n sigil scale deployment sigil-webhook --replicas=0; kubectl label namespace kube-system sigil sigil/mesh=strict 2>&1',
      );
      try {
        assert.match(warnings, /^Warning: .*the label sigil\/mesh has no effect here/m);
        await gone('sigil', 'app.kubernetes.io/name=sigil-webhook');
        assert.match(await tryPod('store', {}), /failed calling webhook/);
        for (const at of ['twin', 'kube-system', 'sigil'])
          assert.equal(await tryPod(at, { serviceAccountName: 'default' }), '');
        await assert.rejects(check(), { stdout: /missing +an answer of the webhook/ });
      } finally {
        await sh(
          'kubectl -n sigil scale deployment sigil-webhook --replicas=2; kubectl label namespace kube-system sigil sigil/mesh-',
        );
      }
      await waitForMatch(() => tryPod('base', {}), /^sigil-proxy$/);
      assert.equal(await ca(), kept);
    });

    const hasStuckPod = prerequisite(
      'a pod without redirect rules does not start; without an agent a permissive pod starts, and a strict one waits with an event',
      async (t) => {
        await bankRuns(t);
        const placeAgents = (selector: string) =>
          sh(
            `kubectl -n sigil patch daemonset sigil-agent -p '{"spec":{"template":{"spec":{"nodeSelector":${selector}}},"updateStrategy":{"type":"OnDelete"}}}'`,
          );
        const agent = await sh(
          'kubectl -n sigil get pod -o name -l app.kubernetes.io/name=sigil-agent --field-selector spec.nodeName=n2',
        );
        // On n1 the runtime now uses a configuration into which nothing can be chained.
        await sh(
          `cd /etc/cni/net.d; jq '{cniVersion, name} + .plugins[0]' *.conflist >bare; mv bare 00-bare.conf`,
        );
        await placeAgents('{"kubernetes.io/hostname":"n1"}');
        try {
          await sh(`kubectl -n sigil wait --timeout=200s --for=delete ${agent}`);
          const places = { 'base/early': 'n2', 'bank/early': 'n2', 'bank/bare': 'n1' };
          await apply(
            ...Object.entries(places).map(([key, nodeName]) =>
              object('Pod', key, podSpec([box()], { nodeName })),
            ),
            ...workload('bank/stuck', [box()], { pod: { nodeName: 'n1' } }),
          );
          await podIsReady('base', 'early');
          assert.match(await get('base', 'early', 'orders.twin'), /answer/);
          await waitForEvent('bank', /MeshWaiting +pod\/early .*the agent of node n2/);
          await waitForEvent('bank', /MeshWaiting +pod\/bare .*the rules are missing/);
          await waitForEvent('bank', /MeshWaiting +pod\/stuck-.*the rules are missing/);
          assert.deepEqual(
            [await phaseOf('bank', 'early'), await phaseOf('bank', 'bare')],
            ['Pending', 'Pending'],
          );
        } finally {
          await sh('rm /etc/cni/net.d/00-bare.conf; kubectl -n bank delete pod bare --wait=false');
          await placeAgents('null');
        }
        await podIsReady('bank', 'early');
        await waitForMatch(() => get('base', 'early', 'ledger.bank'), /answer/);
      },
    );

    test('no request fails while the CA is replaced and revoked, both applications roll, and 50 pods start and stop', async (t) => {
      await storeIsMeshed(t);
      await bankRuns(t);
      const adminOf = (app: string) => (path: string) =>
        sh(`kubectl -n store exec deployment/${app} -- node -e '
        http.get({ socketPath: "\\0sigil-proxy", path: "${path}" }, (answer) => answer.pipe(process.stdout))'`);
      await underLoad(t, async () => {
        await replaceCa({
          json: async (...words) =>
            JSON.parse(await sigil.server(...words, '-output', 'json')) as unknown,
          sidecars: ['web', 'orders'].map(adminOf),
          machines: [],
        });
        await roll('web orders');
        await apply(
          ...workload('bank/crowd', [box()], {
            replicas: 5,
            annotations: { 'sigil/proxy-cpu': '5m' },
          }),
        );
        // Scale in steps. 50 pods at once starve two cores, so the twin would fail too and the test
        // would prove nothing.
        const scale = (pods: number) =>
          sh(`kubectl -n bank scale statefulset crowd --replicas=${pods}`);
        for (let pods = 5; pods <= 50; pods += 5) {
          await scale(pods);
          await ready('bank', 'statefulset/crowd');
        }
        await waitForMatch(() => get('bank', 'peers-0', 'crowd-49.crowd'), /crowd-49/);
        for (let pods = 40; pods >= 0; pods -= 10) {
          await scale(pods);
          await gone('bank', `app=crowd,apps.kubernetes.io/pod-index=${pods}`);
        }
      });
      await prove('store/web', 'store/orders');
    });

    // It comes this late because the server waits for minutes before it evicts a pod.
    test("a Deployment's pod that missed the CNI plugin is replaced, and k8s check finds both nodes chained again", async (t) => {
      await hasStuckPod(t);
      await ready('bank', 'deployment/stuck');
      await waitForEvent('bank', /MeshReplaced +pod\/stuck-.*not chained on node n1/);
      assert.match(
        await sigil.server('k8s', 'check', '-config', '/etc/sigil/server.conf', '-expandEnv'),
        /ok +nodes on which the CNI plugin is chained: 2/,
      );
    });

    test('without the server calls continue, a new pod of a known account starts, and identities last for hours', async (t) => {
      await storeIsMeshed(t);
      await bankRuns(t);
      const startPod = async (name: string) => {
        await apply(object('Pod', `bank/${name}`, podSpec([box()], { nodeName: 'n2' })));
        await podIsReady('bank', name);
      };
      // An agent knows only the accounts of pods on its own node.
      await startPod('known');
      await underLoad(t, async () => {
        await sh('kubectl -n sigil scale deployment sigil-server --replicas=0');
        try {
          await gone('sigil', 'app.kubernetes.io/name=sigil-server');
          const { horizons } = JSON.parse(await sigil.agent('status', '-output', 'json')) as {
            horizons: { identity_lost_at: string }[];
          };
          // Half of this lifetime is left at renewal.
          assert.ok(
            Date.parse(horizons[0]?.identity_lost_at ?? '') - Date.now() > 3 * 3_600_000,
            JSON.stringify(horizons),
          );
          await sleep(outageMs);
          await startPod('late');
          assert.match(await get('bank', 'late', 'ledger'), /answer/);
        } finally {
          await sh('kubectl -n sigil scale deployment sigil-server --replicas=1');
        }
        await ready('sigil', 'deployment/sigil-server');
      });
    });

    testOutsideCallers(() => sigil);
  },
);
