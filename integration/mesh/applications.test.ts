// Runs real programs on two nodes: without the mesh, in permissive mode and in strict mode. Each
// scenario must give the same result in all three namespaces. Then the reports are compared with a
// packet capture, and policies are generated from the traffic. Two servers share a PostgreSQL.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { dirname } from 'node:path';
import { after, afterEach, before, suite, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { claimsOf } from '../harness/outside-api.ts';
import { eventually, PermanentFailure, when } from '../harness/poll.ts';
import { projectRoot } from '../harness/project.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { lenientProbe, object } from './objects.ts';
import { failuresIn, trafficProgram, type Counts } from './traffic.ts';

const namespaces = ['outside', 'permissive', 'strict'];
const dashboardFile = 'observability/grafana/dashboards/sigil-mesh.json';
const vendor = 'vendor.outside.svc.cluster.local';
const balancesInPods = process.env['SIGIL_CILIUM'] === 'socketLB.hostNamespaceOnly=false';
const psql = 'PGPASSWORD=pw psql -U app -d postgres -qAt';

/**
 * Each script runs in the pod `client`, where `$member0`, `$web` and so on are pod addresses, and `$mark` is a text that
 * names the namespace. Addresses in the output are replaced by pod names.
 */
const scenarios: readonly (readonly [name: string, script: string, expected: string])[] = [
  [
    'Redis Sentinel knows both replicas and its peers by their addresses',
    `redis-cli -h $member1 -p 26379 sentinel master main | grep -A1 -xE 'num-slaves|num-other-sentinels' | grep -x '[0-9]*'
    for m in $member0 $member1 $member2; do redis-cli -h $m role | grep -F .; done | sort -u`,
    '2 2 member-0 member-1 member-2',
  ],
  [
    'Redis Cluster forms, and serves a key through any member',
    `redis-cli -h $member0 -p 7000 cluster info | grep -q known_nodes:3 ||
      redis-cli --cluster create $member0:7000 $member1:7000 $member2:7000 --cluster-yes >/dev/null
    redis-cli -c -h $member0 -p 7000 set key $mark; redis-cli -c -h $member2 -p 7000 get key
    redis-cli -h $member1 -p 7000 cluster nodes | grep -oE '[0-9.]+:7000' | sort`,
    'OK MARK member-0:7000 member-1:7000 member-2:7000',
  ],
  [
    "PostgreSQL sees the client's address, and does not trust it as its own host",
    `${psql} -h db -c "select inet_client_addr(), '$mark'"; psql -w -h db -U postgres -c '' 2>&1 | grep -o 'no pg_hba.conf entry for host "[^"]*"'`,
    'client|MARK no pg_hba.conf entry for host "client"',
  ],
  [
    'libpq tries its second host when nothing listens on the first',
    `${psql} -h $web,db -c "select '$mark'"`,
    'MARK',
  ],
  [
    "a wait loop's connect() is refused by a closed port of a pod, and accepted by a Service",
    `for to in $web/5432 db/5432; do (: >/dev/tcp/$to) 2>/dev/null && echo open || echo closed; done`,
    'closed open',
  ],
  [
    'a PostgreSQL replica streams from the primary',
    `${psql} -h db -c "create table if not exists t as select '$mark' as mark" -c 'select client_addr, state from pg_stat_replication' 2>/dev/null
    ${psql} -h $replica -c 'table t'`,
    'replica|streaming MARK',
  ],
  [
    'etcd elects a leader, and replicates a write',
    `etcdctl --endpoints $member0:2379 put key $mark; etcdctl --endpoints $member2:2379 get key --print-value-only`,
    'OK MARK',
  ],
  [
    'NATS, a server-first protocol, routes a message between two servers',
    `exec 3<>/dev/tcp/$member1/4222 4<>/dev/tcp/$member2/4222
    read -t 20 -r greeting <&3; echo "$greeting" | grep -oP 'client_ip":"\\K[^"]+'; read -t 20 <&4
    printf 'CONNECT {"verbose":false}\\r\\nSUB news 1\\r\\n' >&3
    while printf 'PUB news %s\\r\\n%s\\r\\n' \${#mark} $mark >&4; do
      if read -t 1 -r line <&3 && [[ $line = *mark* ]]; then echo $line; break; fi
    done`,
    'client MARK',
  ],
  [
    'nginx as an ingress calls a pod address',
    'curl -sS -H "x-pod: $web" $edge:8080/?$mark',
    'edge MARK',
  ],
  ["nginx sees the client's address through a Service", 'curl -sS web/?$mark', 'client MARK'],
  [
    'Prometheus discovers and scrapes a pod',
    `curl -sSG $edge:9090/api/v1/query --data-urlencode 'query=scraped and on (instance) up == 1' | grep -oP '"(by|instance)":"\\K[^"]+'`,
    'edge web:8080',
  ],
];

suite(
  'real applications in the mesh',
  { skip: reasonToSkip({ like: 'kubeadm' }), timeout: 1_500_000 },
  () => {
    let sigil: Deployment;
    const addresses = new Map<string, [pod: string, address: string][]>();
    const sh = (commands: string) =>
      sigil.follow(
        `PATH='${dirname(helmPath())}':$PATH; work='${sigil.cluster.folder}'\n${commands}`,
      );
    const mesh = (words: string) => sigil.server('mesh', ...words.split(' '));
    const meshWithInput = (words: string, file: string) =>
      sh(`kubectl -n sigil exec -i sigil-server-0 -- sigil-server mesh ${words} <${file}`);

    /** Runs a script with the addresses of `at`, in a pod of `from`. */
    async function runScript(at: string, script: string, from = `${at}/client`): Promise<string> {
      const pods = addresses.get(at) ?? [];
      const [namespace = '', pod = ''] = from.split('/');
      const variables = pods.map(([name, address]) => `${name.replace('-', '')}=${address}`);
      const mark = `mark-${at}-from-${namespace}`;
      const output = await sigil.kubectl(
        '-n',
        namespace,
        'exec',
        pod,
        '--',
        'env',
        ...variables,
        `mark=${mark}`,
        'timeout',
        '60',
        'bash',
        '-ec',
        script,
      );
      const names = new Map(pods.map(([name, address]) => [address, name]));
      const lines = output
        .replaceAll(/\d+\.\d+\.\d+\.\d+/g, (address) => names.get(address) ?? address)
        .replaceAll(mark, 'MARK')
        .trim()
        .split(/\s*\n/);
      // Addresses sort differently in each namespace.
      const members = lines.filter((line) => line.startsWith('member-')).sort();
      return [...lines.filter((line) => !members.includes(line)), ...members].join(' ');
    }

    const converges = (what: string, ask: () => Promise<string>, expected: string | RegExp) =>
      eventually(
        what,
        async () => {
          const output = await ask();
          if (typeof expected === 'string') assert.equal(output, expected);
          else assert.match(output, expected);
          return output;
        },
        { everyMs: 1_000 },
      );
    const everywhere = (script: string, expected: string) =>
      Promise.all(
        namespaces.map((at) =>
          converges(`in ${at}: ${expected}`, () => runScript(at, script), expected),
        ),
      );
    const isReadable = async (text: string) =>
      (await sh(`grep -ac '${text}' $work/capture || true`)).trim() !== '0';
    const review = (at: string) =>
      sh(
        `kubectl -n ${at} create --dry-run=server -o name -f - 2>&1 <<<'{"apiVersion":"v1","kind":"PodTemplate","metadata":{"name":"a"},"template":{"spec":{"containers":[{"name":"a","image":"a"}]}}}'`,
      );

    before(async () => {
      sigil = await Deployment.startLikeKubeadm(['apps', 'postgres']);
      await sh(`kubectl apply -f integration/kubernetes/overlay/ha/postgres.yaml
        kubectl create namespace sigil
        kubectl -n sigil create secret generic sigil-database \
          --from-literal=connection_string='host=postgres.database.svc dbname=sigil user=sigil password=sigil sslmode=disable'
        kubectl -n database rollout status deployment/postgres --timeout=400s
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=vendor -addext subjectAltName=DNS:${vendor} -keyout $work/vendor.key -out $work/vendor.crt 2>/dev/null
        helm install sigil manifests/chart -n sigil -f manifests/chart/values/ha.yaml -f integration/mesh/vendor-values.yaml \
          --set-file mesh.apis.billing.ca=$work/vendor.crt --set-file mesh.apis.mail.ca=$work/vendor.crt --wait --timeout 10m`);
      // tcpdump stops with the node.
      await sh(
        'tcpdump -Z root -i any -U -w $work/capture tcp and not host 127.0.0.1 and not port 6443 </dev/null >/dev/null 2>&1 &',
      );
      for (const at of namespaces) {
        const labels = at === 'outside' ? {} : { 'sigil/mesh': at };
        await sigil.cluster.apply(
          object('Namespace', at, undefined, { labels, annotations: { 'sigil/proxy-cpu': '50m' } }),
          ...['member', 'db', 'replica', 'web', 'edge', 'hook', 'client', 'newcomer'].map((name) =>
            object('ServiceAccount', `${at}/${name}`),
          ),
        );
        await sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -subj /CN=hook -addext subjectAltName=DNS:hook.${at}.svc -keyout $work/key -out $work/crt 2>/dev/null
        kubectl -n ${at} create secret tls hook --cert $work/crt --key $work/key
        sed "s/NAMESPACE/${at}/g; s|CA_BUNDLE|$(base64 -w0 $work/crt)|" integration/mesh/applications.yaml | kubectl -n ${at} apply -f -
        kubectl -n ${at} rollout status statefulset/member --timeout=400s
        kubectl -n ${at} wait --for=condition=Ready pod --all --timeout=400s`);
        const pods = await sh(
          `kubectl -n ${at} get pod --no-headers -o custom-columns=:metadata.name,:status.podIP`,
        );
        addresses.set(
          at,
          pods
            .trim()
            .split('\n')
            .map((line) => line.split(/ +/) as [string, string]),
        );
      }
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

    for (const [name, script, expected] of scenarios)
      test(name, async () => {
        await everywhere(script, expected);
      });

    test('Redis Sentinel fails over, and the old master follows the new one', async () => {
      const master =
        'master=$(redis-cli -h $member1 -p 26379 sentinel get-master-addr-by-name main | head -n 1)';
      await everywhere(
        `${master}; [ $master != $member0 ] || redis-cli -h $member1 -p 26379 sentinel failover main >/dev/null
      [ $master != $member0 ]; redis-cli -h $master set after $mark; redis-cli -h $member0 role | head -n 1; redis-cli -h $member0 get after`,
        'OK slave MARK',
      );
    });

    test("the API server calls an application's admission webhook, also on a strict pod's permissive port", async () => {
      for (const at of namespaces)
        await converges(`the webhook of ${at} answers`, () => review(at), /reviewed/);
    });

    test('the capture shows plaintext only outside the mesh, and the reports agree', async () => {
      assert.deepEqual(
        await Promise.all(namespaces.map((at) => isReadable(`mark-${at}-from-${at}`))),
        [true, false, false],
      );
      for (const at of ['permissive', 'strict']) {
        for (const [from, to] of [
          ['client', 'db'],
          ['replica', 'db'],
          ['edge', 'web'],
          ['member', 'member'],
        ] as const)
          await mesh(`prove -from ${at}/${from} -to ${at}/${to} -since 20m`);
        const { connections } = JSON.parse(
          await mesh(`connections -namespace ${at} -output json`),
        ) as {
          connections: { outcome: string; from: { name: string }; to: { name: string } }[];
        };
        const inside = connections.filter(
          ({ from, to }) => from.name.startsWith(`${at}/`) && to.name.startsWith(`${at}/`),
        );
        // Members call each other before all of them listen.
        assert.deepEqual(
          inside.filter(({ outcome }) => outcome !== 'mtls' && outcome !== 'unreachable'),
          [],
        );
        assert.doesNotMatch(
          await mesh(`explain -from ${at}/edge -to ${at}/web`),
          /^ {2}(plain|refused|reset)/m,
        );
      }
    });

    test('a plaintext client loses no message to a permissive pod, is not trusted by PostgreSQL, and is refused by a strict pod', async () => {
      const send = `for n in $(seq 200); do printf 'PUBLISH $mark x\\r\\n' >/dev/tcp/$member0/7000; done`;
      const count = `redis-cli -h $member0 -p 7000 info commandstats | grep -oP 'publish:calls=\\d+'`;
      for (const at of ['outside', 'permissive']) {
        await runScript(at, send, 'outside/client');
        await converges(`${at} has all messages`, () => runScript(at, count), 'publish:calls=200');
        assert.match(
          await runScript(at, "psql -w -h $db -U postgres -c '' 2>&1 || true", 'outside/client'),
          /no pg_hba.conf entry/,
        );
      }
      await assert.rejects(runScript('strict', 'curl -sS $web:8080', 'outside/client'));
    });

    test('mesh status names exactly the pods that answer plaintext, and mesh connections the calls that the capture can read', async () => {
      const acceptsPlaintext = async (at: string) => {
        const { pods } = JSON.parse(await mesh(`status -namespace ${at} -output json`)) as {
          pods: { pod: string; accepts_plain: string }[];
        };
        return pods
          .filter((one) => one.accepts_plain !== '')
          .map(({ pod }) => pod)
          .sort();
      };
      const all = addresses
        .get('permissive')
        ?.map(([name]) => `permissive/${name}`)
        .sort();
      assert.deepEqual(await acceptsPlaintext('permissive'), all);
      assert.deepEqual(await acceptsPlaintext('strict'), ['strict/hook']);
      // Prometheus repeats the query in its answer.
      const query = `curl -sSG $edge:9090/api/v1/query --data-urlencode "query=\\"$mark\\""`;
      await runScript('permissive', query, 'outside/client');
      await assert.rejects(runScript('strict', query, 'outside/client'));
      for (const [at, outcome] of [
        ['permissive', 'plain'],
        ['strict', 'refused'],
      ]) {
        const line = new RegExp(`outside/client -> ${at}/edge:9090: ${outcome}`);
        await converges(`the call is ${outcome}`, () => mesh(`connections -namespace ${at}`), line);
      }
      await converges(
        'the answer is captured',
        async () => String(await isReadable('"mark-permissive-from-outside"')),
        'true',
      );
      assert.equal(await isReadable('"mark-strict-from-outside"'), false);
    });

    test('mesh prove agrees with the capture on a call through a NodePort', async () => {
      const [node, port] = [
        await sigil.podOf('permissive', 'app=web', '.status.hostIP'),
        await sh('kubectl -n permissive get service web -o jsonpath={.spec.ports[0].nodePort}'),
      ];
      await runScript('permissive', `curl -sS web/; curl -sS ${node}:${port}/?by-node-port`);
      const prove = () =>
        mesh('prove -from permissive/client -to permissive/web -wait 0s -since 20m').catch(
          (error: unknown) => (error as { stdout: string }).stdout,
        );
      const isCaptured = async (text: string) => String(await isReadable(text));
      if (balancesInPods) {
        // The balancer turns the node's address into the pod's. A later plaintext call shows that the capture is up to date.
        await runScript('outside', 'curl -sS web/?after-node-port');
        await converges('the later call is captured', () => isCaptured('after-node-port'), 'true');
        assert.equal(await isReadable('by-node-port'), false);
        await converges('the proof holds', prove, /^Proved/m);
      } else {
        await converges('the call is captured', () => isCaptured('by-node-port'), 'true');
        await converges('the proof fails', prove, /Not proved: .*plain/);
      }
    });

    test('suggested policies are enforced without a failed call or a closed connection, and deny a new caller', async () => {
      // At least one server lacks the reports of a node, and knows them only from the database.
      await eventually('both servers suggest the same', async () => {
        const [first, second] = await Promise.all(
          ['sigil-server-0', 'sigil-server-1'].map((pod) =>
            sh(
              `kubectl -n sigil exec ${pod} -- sigil-server mesh policy suggest -namespace strict | grep -v '^# Namespace'`,
            ),
          ),
        );
        assert.equal(first, second);
        return true;
      });
      await sh(`kubectl -n sigil exec sigil-server-0 -- sigil-server mesh policy suggest -namespace strict >$work/policies.yaml
      sed -i 's/mode: Audit/mode: Enforce/' $work/policies.yaml`);
      const check = () => meshWithInput('policy check -f -', '$work/policies.yaml');
      await assert.rejects(check(), { stdout: /strict\/\S*hook:9443: plain/ });
      const hook = {
        ...object('MeshPolicy', 'strict/api-server', {
          podSelector: { matchLabels: { app: 'hook' } },
          mode: 'Enforce',
          rules: [{ from: [{ plaintext: true }], ports: [9443] }],
        }),
        apiVersion: 'sigil.dev/v1alpha1',
      };
      // It comes first, because kubectl creates one policy after another, and the suggested one alone would deny the hook's probe.
      await sh(`suggested=$(cat $work/policies.yaml)
      printf -- '---\\n%s\\n%s\\n' '${JSON.stringify(hook)}' "$suggested" >$work/policies.yaml`);
      assert.match(await check(), /No observed call would be denied/);

      const replication = () =>
        runScript('strict', `${psql} -h db -c 'select pid from pg_stat_replication'`);
      const before = await replication();
      await sh(`kubectl apply -f $work/policies.yaml
      kubectl -n strict run newcomer --image localhost/apps:1 --overrides '{"spec":{"serviceAccountName":"newcomer"}}' --command -- sleep inf
      kubectl -n strict wait --for=condition=Ready pod/newcomer --timeout=300s
      kubectl -n strict wait --for=condition=Enforced meshpolicies --all --timeout=100s`);
      for (const [name, script, expected] of scenarios)
        assert.equal(await runScript('strict', script), expected, name);
      assert.match(await review('strict'), /reviewed/);
      assert.equal(await replication(), before);

      await assert.rejects(runScript('strict', 'curl -sS web/', 'strict/newcomer'));
      const output = await converges(
        'the denial is reported',
        () => mesh('connections -namespace strict'),
        /strict\/newcomer -> strict\/web:8080: denied/,
      );
      assert.equal(output.match(/-> \S+: denied/g)?.length, 1, output);
      assert.match(
        await mesh('explain -from strict/newcomer -to strict/web'),
        /serviceAccount: newcomer/,
      );
    });

    test('the kubelet judges the redirects of nginx and Prometheus alike with and without the mesh', async () => {
      // nginx redirects to an absolute URL, and Prometheus to the path without the last slash.
      const locations = `access_log /dev/stdout; location /to-up { return 301 /up; } location /up { return 200; }
        location /to-down { return 302 /down; } location /down { return 503; }`;
      const container = (name: string, port: number, path: string, script: string) => ({
        name,
        image: 'localhost/apps:1',
        workingDir: '/tmp',
        command: ['bash', '-ec', script],
        readinessProbe: { ...lenientProbe, httpGet: { port, path } },
      });
      const nginx = `echo 'daemon off; events {} http { server { listen 8080; ${locations} } }' >nginx.conf
        exec nginx -c /tmp/nginx.conf`;
      const containers = [
        container('nginx', 8080, '/to-up', nginx),
        container('prometheus', 9090, '/-/ready/', 'touch prometheus.yml; exec prometheus'),
        container('down', 8080, '/to-down', 'exec sleep inf'),
      ];
      const spec = { containers, serviceAccountName: 'newcomer', terminationGracePeriodSeconds: 1 };
      await sigil.cluster.apply(...namespaces.map((at) => object('Pod', `${at}/judged`, spec)));
      for (const at of namespaces) {
        // A later probe shows that the first has been judged. Events would not do: the kubelet drops some in a burst.
        const log = () => sh(`kubectl -n ${at} logs judged -c nginx`);
        await converges(`${at}: three probes fail`, log, /(GET \/down [^\n]* 503 .*){3}/s);
        const ready = `kubectl -n ${at} get pod judged -o 'jsonpath={.status.containerStatuses[?(@.ready==true)].name}'`;
        await converges(`${at}: the others pass`, () => sh(ready), 'nginx prometheus');
      }
    });

    test('a rolling update of nginx and etcd on HTTP ports fails no request, with and without a pool, and the dashboard shows it', async () => {
      const program = stripTypeScriptTypes(readFileSync(trafficProgram, 'utf8'));
      const callers = ['rolling', 'rolling-pooled'];
      const containers = callers.map((name) => ({
        name,
        image: 'localhost/sigil-agent:test',
        imagePullPolicy: 'Never',
        // The image has grpc-js only inside its bundle.
        workingDir: '/client',
        volumeMounts: [{ name: 'modules', mountPath: '/client/node_modules', readOnly: true }],
        command: ['node', '--input-type=module', '-e', program],
        args: ['call', name, '/etcdserverpb.Maintenance/Status'],
      }));
      const kubectl = 'kubectl -n permissive';
      await sh(`${kubectl} apply -f integration/mesh/rolling.yaml
        ${kubectl} rollout status deployment/rolling --timeout=300s`);
      await converges(
        'both Services answer over mTLS',
        () =>
          runScript(
            'permissive',
            'for to in rolling rolling-pooled; do curl -sS $to:8080/caller; done',
          ),
        /^(spiffe:\S+){2}$/,
      );
      const volumes = [{ name: 'modules', hostPath: { path: `${projectRoot}/node_modules` } }];
      const spec = {
        containers,
        volumes,
        serviceAccountName: 'client',
        terminationGracePeriodSeconds: 1,
      };
      await sigil.cluster.apply(object('Pod', 'permissive/load', spec));
      const countsOf = async (name: string) =>
        JSON.parse(await sh(`${kubectl} logs load -c ${name} --tail 1`)) as Counts;
      const untilEachClientHasMet = async (servers: number) => {
        for (const name of callers)
          await eventually(
            `each client of ${name} has met ${servers} pods`,
            async () => {
              const counts = await countsOf(name);
              if (failuresIn(counts).length > 0) throw new PermanentFailure(JSON.stringify(counts));
              return when(Object.values(counts).every((one) => Object.keys(one).length >= servers));
            },
            { everyMs: 1_000 },
          );
      };
      await untilEachClientHasMet(1);
      for (const servers of [2, 3]) {
        await sh(`old=$(${kubectl} get pod -l app=rolling -o name)
          ${kubectl} rollout restart deployment/rolling
          ${kubectl} wait --for=delete $old --timeout=300s`);
        await untilEachClientHasMet(servers);
      }

      const { panels } = JSON.parse(readFileSync(dashboardFile, 'utf8')) as {
        panels: { targets: { expr: string }[] }[];
      };
      for (const [at, { targets }] of panels.entries()) {
        const query = targets[0]!.expr.replaceAll(/\$(namespace|pod)/g, '.*');
        await converges(
          `Prometheus answers ${query}`,
          () =>
            runScript(
              'permissive',
              `curl -sSG $edge:9090/api/v1/query --data-urlencode 'query=${query}'`,
            ),
          // The first panel is the success rate.
          new RegExp(`sa/client"},"value":\\[[\\d.]+,"${at === 0 ? '1"' : '\\d'}`),
        );
      }
      await untilEachClientHasMet(3);
      await sh(`${kubectl} delete pod/load deployment/rolling --wait=false`);
    });

    test("a pod calls an outside API with a JWT-SVID whose key the chart publishes, and with a Secret's key that rotates", async () => {
      const setKey = (key: string) =>
        `kubectl -n permissive create secret generic mail --from-literal key=${key} --dry-run=client -o yaml | kubectl apply -f -`;
      await sh(`kubectl -n outside create secret tls vendor --cert $work/vendor.crt --key $work/vendor.key
        ${setKey('first')}
        kubectl apply -f integration/mesh/vendor.yaml`);
      const asCustomer = (script: string) => () =>
        runScript('outside', script, 'permissive/customer');
      const jwt = await converges(
        'the API gets a token',
        asCustomer('curl -sS localhost:9001'),
        /^Bearer /,
      );
      assert.partialDeepStrictEqual(claimsOf(jwt), {
        iss: 'https://sigil.example.org',
        sub: 'spiffe://example.org/ns/permissive/sa/client',
      });
      const { kid } = claimsOf(`.${jwt.slice('Bearer '.length)}`);
      assert.ok(
        (await asCustomer('curl -sS sigil-oidc.sigil/keys')()).includes(`"${String(kid)}"`),
      );

      const askMail = asCustomer('[ ! -e /run/sigil-keys ]; curl -sS localhost:9002');
      await converges('the API gets the key', askMail, 'Bearer first');
      // A change of the pod makes the kubelet update its volumes at once.
      await converges(
        'the API gets the new key',
        async () => {
          await sh(
            `${setKey('second')}; kubectl -n permissive annotate --overwrite pod customer nudge=$RANDOM`,
          );
          return askMail();
        },
        'Bearer second',
      );
      const id = 'spiffe://example.org/ns/permissive/sa/client';
      await sigil.server('mesh', 'block', '-spiffeID', id);
      await converges('a block withdraws the key', askMail, /no token for the API/);
      await sigil.server('mesh', 'unblock', '-spiffeID', id);
      await converges('the key returns', askMail, 'Bearer second');

      const stranger = object(
        'Pod',
        'permissive/stranger',
        { serviceAccountName: 'web', containers: [{ name: 'a', image: 'a' }] },
        { annotations: { 'sigil/apis': 'billing=9001' } },
      );
      await assert.rejects(sigil.cluster.apply(stranger), /sa\/web may not use/);
    });

    test('the API server refuses a malformed policy', async () => {
      for (const rule of [
        '{ from: [] }',
        '{ from: [{ plaintext: true, namespace: a }] }',
        '{ from: [{ spiffeID: web }] }',
        '{ from: [{ namespace: a }], ports: [0] }',
      ]) {
        const policy = `{ apiVersion: sigil.dev/v1alpha1, kind: MeshPolicy, metadata: { name: a }, spec: { podSelector: {}, mode: Audit, rules: [${rule}] } }`;
        await assert.rejects(
          sh(`kubectl -n strict create --dry-run=server -f - <<<'---\n${policy}'`),
          /is invalid/,
          rule,
        );
      }
    });

    test('pods are admitted under a LimitRange, a quota on limits and pod-level resources', async () => {
      const limits = [
        { type: 'Container', min: { memory: '90Mi' }, maxLimitRequestRatio: { memory: '2' } },
      ];
      await sigil.cluster.apply(
        object('Namespace', 'limited', undefined, { labels: { 'sigil/mesh': 'strict' } }),
        object('ServiceAccount', 'limited/client'),
        object('LimitRange', 'limited/floor', { limits }),
        object('ResourceQuota', 'limited/all', { hard: { 'limits.cpu': '10' } }),
      );
      const admitted = (at: string, resources: object, more: object = {}) =>
        sh(
          `kubectl create --dry-run=server -o jsonpath={.spec.initContainers[*].name} -f - <<<'${JSON.stringify(object('Pod', `${at}/a`, { serviceAccountName: 'client', containers: [{ name: 'a', image: 'a', resources }], ...more }))}'`,
        );
      await converges(
        'the pod is admitted',
        () => admitted('limited', { limits: { cpu: '1', memory: '128Mi' } }),
        /sigil-proxy/,
      );
      assert.match(
        await admitted(
          'strict',
          { requests: { memory: '256Mi' } },
          { resources: { limits: { memory: '1Gi' } } },
        ),
        /sigil-proxy/,
      );
    });
  },
);
