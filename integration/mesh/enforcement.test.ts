// Installs the chart with its default values on two nodes, and follows a policy through edits and outages.
// It also runs `sigil` against that cluster.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { holdUnknownMs } from '../../mesh/xds/outbound-session.ts';
import { helmPath } from '../../scripts/chart/render.ts';
import { runCliOrFail, sigilFunctionWithoutDocker } from '../harness/programs.ts';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { followTutorial } from '../harness/tutorial.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { box, enforcingPolicy, namespace, object, podSpec, workload } from './objects.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const onNode = (node: string) => ({ nodeSelector: { 'kubernetes.io/hostname': node } });

suite('an enforced policy on a kubeadm-like cluster', { skip, timeout: 1_200_000 }, () => {
  let sigil: Deployment;
  const sh = (commands: string) =>
    sigil.follow(`PATH='${dirname(helmPath())}':$PATH\n${sigilFunctionWithoutDocker}\n${commands}`);
  const call = (from: string, host = 'orders', path = '') =>
    sh(
      `kubectl -n shop exec deployment/${from} -- timeout 30 wget -qO- http://${host}:8080/${path} || echo failed`,
    );
  const conditionIs = (reason: string) =>
    sh(`kubectl -n shop wait meshpolicy/orders --timeout=300s \
      --for='jsonpath={.status.conditions[?(@.type=="Enforced")].reason}=${reason}'`);

  const placeAgents = (selector: string) =>
    sh(
      `kubectl -n sigil patch daemonset sigil-agent -p '{"spec":{"template":{"spec":{"nodeSelector":${selector}}},"updateStrategy":{"type":"OnDelete"}}}'`,
    );

  /** Captures port 8080 between the nodes. The returned function ends that, and fails unless the packets include mTLS. */
  async function startCapture(name: string) {
    const file = `${sigil.cluster.folder}/${name}.pcap`;
    const tcpdump =
      await sh(`tcpdump -Z root -U --immediate-mode -i nodebr -w ${file} port 8080 >/dev/null 2>${file}.log &
      until grep -q listening ${file}.log; do sleep 0.1; done; echo $!`);
    return async () => {
      await sh(`kill ${tcpdump.trim()}`);
      const packets = readFileSync(file);
      assert.ok(packets.includes('\x05sigil'));
      return packets;
    };
  }

  /** Runs commands on the server's node, with its process ID in `$server`. */
  async function besideServer(commands: string): Promise<void> {
    const script = `server=$(pgrep -f '^node .*sigil-server run') || exit 0\n${commands}`;
    for (const { nsexec } of sigil.cluster.nodes)
      await runCliOrFail([nsexec, 'bash', '-euc', script]);
  }

  /** Applies a policy, and waits for it with the manual's command. */
  async function allowOnly(serviceAccount: string): Promise<void> {
    await sigil.cluster.apply(enforcingPolicy('shop/orders', { serviceAccount }));
    const commands = readPage('docs/mesh-policy.md').commandsOf('The resource').join('');
    await sh(/^kubectl .* wait .*/m.exec(commands)?.[0] ?? assert.fail(commands));
  }

  before(async () => {
    sigil = await Deployment.startLikeKubeadm([]);
    const [, install = ''] = readPage('docs/tutorials/kubernetes.md').commandsOf('Install Sigil');
    await sh(`${install.trim()} --timeout 10m`);
    await sigil.cluster.apply(
      ...namespace('shop', 'restricted', 'strict'),
      ...workload('shop/orders', [box()], { pod: onNode('n2') }),
      ...['web', 'report'].flatMap((name) =>
        workload(`shop/${name}`, [box()], { pod: onNode('n1') }),
      ),
    );
    await sh('kubectl -n shop rollout status deployments --timeout=400s');
    for (const from of ['web', 'report'])
      await eventually(`${from} reaches orders`, async () =>
        when(/^orders-/.test(await call(from))),
      );
  });
  after(() => sigil.stop());

  const isEnforced = prerequisite(
    'as soon as kubectl wait returns after an edit, only the allowed caller is answered',
    async () => {
      for (const [allowed, denied] of [
        ['web', 'report'],
        ['report', 'web'],
        ['web', 'report'],
      ] as const) {
        await allowOnly(allowed);
        const answers = await Promise.all([call(allowed), call(denied)]);
        assert.match(answers.join(''), /^orders-\S+\nfailed\n$/);
      }
      const status = await sigil.server('mesh', 'status', '-namespace', 'shop');
      assert.equal(status.match(/: InMesh: .* \(Envoy 1\.\d+\.\d+\)$/gm)?.length, 3, status);
    },
  );

  /** Runs commands with a kubeconfig that also has the contexts `shop` and `nobody`, whose user has no rights. */
  const withContexts = (commands: string) =>
    sh(`file=${sigil.cluster.folder}/contexts.kubeconfig
      if [ ! -e $file ]; then
        kubectl config view --raw --flatten --minify >$file
        field() { kubectl config view -o "jsonpath={.contexts[0].context.$1}" --minify; }
        edit() { kubectl --kubeconfig $file config "$@" >/dev/null; }
        edit set-context shop --cluster "$(field cluster)" --user "$(field user)" --namespace shop
        edit set-credentials nobody --token "$(kubectl -n shop create token web)"
        edit set-context nobody --cluster "$(field cluster)" --user nobody
      fi
      export KUBECONFIG=$file\n${commands}`);

  test('sigil takes the namespace from -n, -A or the context, and passes on files, JSON and exit codes', async (t) => {
    await isEnforced(t);
    const podsOf = async (words: string) =>
      (JSON.parse(await withContexts(`sigil ${words}`)) as { pods: unknown[] }).pods.length;
    assert.equal(await podsOf('status -o json'), 0);
    assert.equal(await podsOf('-n shop status -ojson'), 3);
    assert.equal(await podsOf('status -A -o json'), 3);
    assert.match(await withContexts('sigil --context shop explain web orders'), /shop\/orders/);
    const file = `${sigil.cluster.folder}/nobody.json`;
    writeFileSync(file, JSON.stringify(enforcingPolicy('shop/orders', { serviceAccount: 'x' })));
    assert.match(
      await withContexts(`sigil policy check -n shop -f ${file} 2>&1 || echo "code $?"`),
      /^Using sigil\/sigil-server-\S+ in context [^]*would be denied: [1-9][^]*code 1\n$/,
    );
    assert.match(await sh('sigil k8s check || true'), /\d+ missing, \d+ to look at, \d+ fine/);
  });

  test('sigil names the right that its user lacks', async () => {
    const attempt = () => withContexts('sigil status -A --context nobody 2>&1 || true');
    const lacks = (right: string) =>
      `Error: the user of context nobody needs the right to ${right} in namespace sigil\n`;
    assert.equal(await attempt(), lacks('list pods'));
    await sh(`kubectl -n sigil create role pods --verb list --resource pods
      kubectl -n sigil create rolebinding pods --role pods --serviceaccount shop:web`);
    await eventually('the role applies', async () =>
      when((await attempt()) === lacks('get and create pods/exec')),
    );
  });

  test("sigil sidecar reads a pod with the user's rights on it, and needs the server only for the versions", async (t) => {
    await isEnforced(t);
    const pod = await sigil.podOf('shop', 'app=orders', '.metadata.name');
    assert.match(
      await sh(`sigil sidecar shop/${pod}`),
      /^Policies +current: acknowledged (\S{16}), expected \1\nRejected +nothing\n/m,
    );
    assert.match(await sh('sigil sidecar shop/none 2>&1 || true'), /has no pod shop\/none/);
    const attempt = () =>
      withContexts(`set +e; sigil sidecar -n shop ${pod} --context nobody 2>&1; echo "code $?"`);
    assert.match(await attempt(), /needs the right to get pods in namespace shop\ncode 1/);
    for (const [role, resource, shown] of [
      ['read', 'pods', /^Envoy .* pods\/portforward in namespace shop$[^]*code 1/m],
      [
        'forward',
        'pods/portforward',
        /^Grants .*sa\/web on all ports$[^]*^Policies +unknown[^]*code 0/m,
      ],
    ] as const) {
      await sh(`kubectl -n shop create role ${role} --verb get,create --resource ${resource} --resource-name ${pod}
        kubectl -n shop create rolebinding ${role} --role ${role} --serviceaccount shop:web`);
      await eventually('the role applies', async () => when(shown.test(await attempt())));
    }
    const [rules] = readPage('docs/debug-a-sidecar.md').commandsOf(
      'See the redirect rules and the packets',
    );
    const { nsexec } = sigil.cluster.nodes[1]!;
    await runCliOrFail([nsexec, 'bash', '-euc', `POD=${pod}\n${rules}`]);
  });

  test('a strict pod that starts during a restart of the server gets no plaintext from a strict caller', async (t) => {
    await isEnforced(t);
    const endCapture = await startCapture('restart');
    const metrics = `http://${await sigil.podOf('shop', 'app=web', '.status.podIP')}:15021/metrics`;
    const asked = () => sh(`curl -sf ${metrics} | grep on_demand_cluster_attempt || true`);
    const askedBefore = await asked();

    // A pod can take longer to start than a server to restart. So it starts first, while the server's own network
    // namespace hides the API server.
    await besideServer(`nsenter -t $server -n nft 'table inet blind {
      chain input { type filter hook input priority 0; tcp sport 443 drop; }; }'`);
    const spec = podSpec([box()], { serviceAccountName: 'orders', nodeName: 'n2' });
    await sigil.cluster.apply(object('Pod', 'shop/late', spec, { labels: { late: 'true' } }));
    await eventually('the new pod listens', () =>
      sh('kubectl -n shop exec late -- wget -qO- http://127.0.0.1:8080'),
    );
    const address = await sigil.podOf('shop', 'late=true', '.status.podIP');

    const lostAtMs = performance.now();
    await besideServer(`exec 9</proc/$server/ns/net; kill -9 $server
      nsenter --net=/proc/self/fd/9 nft delete table inet blind`);
    const first = await call('web', address, 'index.html?secret');
    const heldMs = Math.round(performance.now() - lostAtMs);
    t.diagnostic(`the first call ended after ${heldMs} ms: ${first.trim()}`);
    assert.notEqual(await asked(), askedBefore);
    await eventually('web reaches the new pod', async () =>
      when((await call('web', address, 'index.html?later')) === 'late\n'),
    );

    assert.ok(!(await endCapture()).includes('secret'));
    // On a machine so slow that the restart outlasts the hold, the call must have been held to the end.
    if (first !== 'late\n')
      assert.ok(heldMs >= holdUnknownMs, `the call failed after ${heldMs} ms`);
  });

  test("without the pod's agent the status says so, the policy holds, and an edit is enforced when the agent returns", async (t) => {
    await isEnforced(t);
    await placeAgents('{"kubernetes.io/hostname":"n1"}');
    await conditionIs('AgentDisconnected');
    assert.match(
      (await Promise.all([call('web'), call('report')])).join(''),
      /^orders-\S+\nfailed\n$/,
    );
    await sigil.cluster.apply(enforcingPolicy('shop/orders', { serviceAccount: 'report' }));
    await followTutorial('../debug-a-sidecar', 'From a failed call to its cause', sh);
    await placeAgents('null');
    await allowOnly('report');
    assert.match(await call('report'), /^orders-/);
  });

  test('no application byte reaches a strict port during a burst of new pods, or an outage of the server or the agent', async () => {
    const endCapture = await startCapture('outages');
    // An init container sets the rules of these pods, and the CNI plugin those of their caller.
    const pod = onNode('n2');
    const withheld = async () => {
      const script = `for envoy in $(pgrep -f '^envoy .*service-node shop/web-'); do
        nsenter -t $envoy -n nft list chain inet sigil_guard withhold; done`;
      return Number(/packets (\d+)/.exec(await sh(script))?.[1]);
    };
    const isWithheld = async (host: string) => {
      const before = await withheld();
      await eventually(`a call to ${host} is withheld`, async () => {
        await call('web', host, 'index.html?secret');
        return when((await withheld()) > before);
      });
    };
    const gone = (name: string, fields = '') =>
      sh(
        `kubectl -n sigil wait --for=delete pod -l app.kubernetes.io/name=${name} ${fields} --timeout=200s`,
      );

    await sigil.cluster.apply(
      ...namespace('yard', 'privileged', 'strict'),
      ...workload('yard/burst', [box()], {
        pod,
        replicas: 5,
        annotations: { 'sigil/proxy-cpu': '5m' },
      }),
    );
    await eventually('all new pods answer', async () => {
      const answers =
        await sh(`addresses=$(kubectl -n yard get pods -o 'jsonpath={.items[*].status.podIP}')
        kubectl -n shop exec deployment/web -- sh -c 'for address; do
          timeout 5 wget -qO- "http://$address:8080/index.html?secret" & done; wait' sh $addresses`);
      return when(answers.match(/burst-/g)?.length === 5);
    });

    await sh('kubectl -n sigil scale deployment sigil-server --replicas=0');
    await gone('sigil-server');
    const labels = { app: 'unseen' };
    await sigil.cluster.apply(
      object('Pod', 'yard/unseen', podSpec([box()], { ...pod, serviceAccountName: 'burst' }), {
        labels,
      }),
      object('Service', 'yard/unseen', { selector: labels, ports: [{ port: 8080 }] }),
    );
    await sh('kubectl -n yard wait --for=condition=Ready pod/unseen --timeout=300s');
    const hosts = ['unseen.yard', await sigil.podOf('yard', 'app=unseen', '.status.podIP')];
    for (const host of hosts) await isWithheld(host);

    await placeAgents('{"kubernetes.io/hostname":"n2"}');
    await gone('sigil-agent', '--field-selector spec.nodeName=n1');
    await sh('kubectl -n sigil scale deployment sigil-server --replicas=1');
    await sigil.rolledOut('sigil', 'deployment/sigil-server');
    for (const host of hosts) await isWithheld(host);
    await placeAgents('null');
    await eventually('web reaches the pod', async () =>
      when((await call('web', hosts[0], 'index.html?secret')) === 'unseen\n'),
    );

    await sigil.server('mesh', 'block', '-spiffeID', 'spiffe://example.org/ns/yard/sa/burst');
    await eventually('web refuses the blocked pod', async () =>
      when((await call('web', hosts[0], 'index.html?secret')) === 'failed\n'),
    );
    // A client without a sidecar shows that the capture can read a request.
    await sh(
      `curl -sm 5 'http://${hosts[1]}:8080/?control' || true; kubectl delete namespace yard --wait=false`,
    );
    const packets = await endCapture();
    assert.deepEqual([packets.includes('secret'), packets.includes('control')], [false, true]);
  });

  test('a team follows the three steps with the rights of its namespace, and is refused for another', async (t) => {
    await isEnforced(t);
    await sigil.cluster.apply(...namespace('billing', 'restricted', 'strict'));
    await sh(`cd ${sigil.cluster.folder}; kubectl -n shop delete meshpolicies --all
      for role in view edit; do
        kubectl -n shop create serviceaccount $role
        kubectl -n shop create rolebinding $role --clusterrole $role --serviceaccount shop:$role
        kubectl config view --raw --flatten --minify >$role.kubeconfig
        kubectl --kubeconfig $role.kubeconfig config set-credentials team --token "$(kubectl -n shop create token $role)"
        kubectl --kubeconfig $role.kubeconfig config set-context --current --user team
      done`);
    const as = (role: string, commands: string) =>
      sh(`cd ${sigil.cluster.folder}; export KUBECONFIG=$PWD/${role}.kubeconfig\n${commands}`);
    await eventually('the server has seen the deletion', () =>
      as('view', 'sigil policy status -n shop -o json | grep \'"policies":..[,}]\''),
    );
    assert.match(
      await as('edit', readPage('docs/mesh-policy.md').commandsOf('Three steps').join('')),
      /No observed call would be denied[^]*condition met/,
    );
    assert.match(await call('web'), /^orders-/);
    assert.equal(await call('orders', 'web'), 'failed\n');

    await as('view', "sed '/^metadata/s/, namespace: shop//' policies.yaml >anywhere.yaml");
    for (const [words, shown] of [
      ['status', /shop\/web-\S+.*InMesh/],
      ['connections', /shop\/web-\S+ -> shop\/orders/],
      ['explain orders web', /denied: port 8080: no rule of policy shop\/web/],
      ['policy suggest', /mode: Enforce/],
      ['policy check -f anywhere.yaml', /Namespace shop was watched/],
      ['policy status', /shop\/orders/],
      [
        `sidecar ${await sigil.podOf('shop', 'app=web', '.metadata.name')}`,
        /what the server knows\nPolicies +current/,
      ],
    ] as const) {
      assert.match(await as('view', `sigil ${words} -n shop`), shown);
      assert.match(
        await as('edit', `! sigil ${words} -n billing 2>&1`),
        /needs the right to (create meshqueries.sigil.dev|get pods) in namespace billing\n$/,
      );
    }
    assert.match(
      await as('edit', '! sigil block spiffe://example.org/a 2>&1'),
      /in namespace sigil\n$/,
    );

    const create = (metadata: object) =>
      as(
        'view',
        `echo '${JSON.stringify({ apiVersion: 'sigil.dev/v1alpha1', kind: 'MeshQuery', metadata, spec: { method: 'ListPods' } })}' | kubectl -n shop create -f -`,
      );
    await assert.rejects(create({ name: 'slot-8' }), /Unsupported value/);
    await assert.rejects(create({ generateName: 'slot-' }), /Unsupported value/);
    await assert.rejects(
      create({ name: 'slot-7', finalizers: ['example.org/keep'] }),
      /no finalizers/,
    );
    await eventually('a slot is free', () => create({ name: 'slot-7' }));
    await eventually('the queries have expired', async () =>
      when((await sh('kubectl get meshqueries -A -o name')) === ''),
    );
  });

  test('sigil console forwards a link that signs in, and leaves no process in the pod', async () => {
    assert.match(await sh('sigil console 2>&1 || true'), /console\.enabled=true/);
    await sh(`helm upgrade sigil manifests/chart -n sigil --reuse-values --set console.enabled=true --force-conflicts
      kubectl -n sigil rollout status deployment/sigil-server --timeout=300s`);
    const page = await sh(`cd ${sigil.cluster.folder}; : >console.out
      sigil console >console.out & trap 'pkill -P $!' EXIT
      until link=$(grep -o 'http:.*' console.out); do kill -0 $!; sleep 0.1; done
      curl -sSfL -b /dev/null "$link"`);
    assert.match(page, /<title>[^<]*Sigil[^]*\/traffic/);
    const linked = `kubectl -n sigil exec service/sigil-server -c console -- sh -c 'grep -la "por[t]=0" /proc/*/cmdline || true'`;
    await eventually('the second console has ended', async () => when((await sh(linked)) === ''));
  });
});
