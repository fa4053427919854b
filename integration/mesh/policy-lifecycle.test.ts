// Follows suggested policies into their second week on a cluster: restarts, releases, a second suggestion, a block, and
// leaving the mesh. The called program is an unmodified RabbitMQ, whose members use some of their ports only rarely.
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { after, afterEach, before, suite, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import {
  annotationsWith,
  apisAtLimit,
  grpcProbeContainers,
} from '../../testkit/mesh/pod-limits.ts';
import { readPage } from '../harness/page.ts';
import { sigilFunctionWithoutDocker } from '../harness/programs.ts';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { assertNoFailedRequests, startTraffic } from '../kubernetes/traffic.ts';
import {
  application,
  box,
  lenientProbe,
  namespace,
  object,
  pair,
  podSpec,
  workload,
} from './objects.ts';

/** Publishes through the first address, and consumes through each of the others, so that members must talk. */
const roundTrips = `
import pika, sys
first, *others = [pika.BlockingConnection(pika.ConnectionParameters(one)).channel() for one in sys.argv[1:]]
queue = first.queue_declare('').method.queue
first.confirm_delivery()
for other in others:
    first.basic_publish('', queue, 'hello')
    print(other.basic_get(queue, auto_ack=True)[2].decode())`;

const apis = JSON.stringify(apisAtLimit('spiffe://example.org/ns/limits/sa/large'));
/** Answers the gRPC probes of the ports 9001 to 9017 by the application's port 9000. */
const moreGrpcPorts = `for (let port = 9001; port < 9018; port++)
  net.createServer((one) => stream.pipeline(one, net.connect(9000), one, () => {})).listen(port)`;

const skip = reasonToSkip({ like: 'kubeadm' });

suite(
  'suggested policies through their lifetime',
  { skip, timeout: 1_500_000, concurrency: true },
  () => {
    let sigil: Deployment;
    const sh = (commands: string) =>
      sigil.follow(
        `PATH='${dirname(helmPath())}':$PATH\n${sigilFunctionWithoutDocker}\n${commands}`,
      );
    const suggest = (at: string) => `sigil policy suggest -n ${at}`;
    const waitForPolicies = (at: string) =>
      sh(`kubectl -n ${at} wait --for=condition=Enforced meshpolicies --all --timeout=200s`);
    const rolledOut = () => sh('kubectl -n queue rollout status statefulset/rabbit --timeout=400s');

    async function sendFrom(pod: string): Promise<string> {
      const addresses = await sh(
        "kubectl -n queue get pod -l service=rabbit -o 'jsonpath={.items[*].status.podIP}'",
      );
      const command = [
        'timeout',
        '60',
        'python3',
        '-c',
        roundTrips,
        ...addresses.trim().split(' '),
      ];
      return (await sigil.kubectl('-n', 'queue', 'exec', pod, '--', ...command)).trim();
    }

    /** Asserts that messages pass between all members, and that a stranger of the same namespace is denied. */
    async function assertHealthy(members: number): Promise<void> {
      assert.equal(await sendFrom('sender'), 'hello\n'.repeat(members - 1).trim());
      await assert.rejects(sendFrom('stranger'), /IncompatibleProtocolError|StreamLostError/);
    }

    async function enforceSuggestion(at: string): Promise<void> {
      await eventually(`the calls of ${at} are stored`, () =>
        sh(`${suggest(at)} | grep -E '^ +ports: '`),
      );
      await sh(`${suggest(at)} | sed 's/mode: Audit/mode: Enforce/' | kubectl apply -f -`);
      await waitForPolicies(at);
    }

    before(async () => {
      sigil = await Deployment.startLikeKubeadm(['apps']);
      await sh(
        `helm install sigil manifests/chart -n sigil --create-namespace --set console.enabled=true --set-json 'mesh.apis=${apis}' --wait --timeout 10m`,
      );
      const client = { ...box('exec sleep inf'), image: 'localhost/apps:1' };
      await sigil.cluster.apply(
        ...namespace('queue', 'privileged', 'strict'),
        ...['sender', 'stranger'].flatMap((name) => [
          object('ServiceAccount', `queue/${name}`),
          object(
            'Pod',
            `queue/${name}`,
            podSpec([client], { serviceAccountName: name, nodeName: 'n1' }),
            { labels: { app: name } },
          ),
        ]),
        ...namespace('shop', 'restricted', 'strict'),
        ...pair('shop', { 'sigil/exclude-inbound-ports': '8080' }),
      );
      await sh(
        `sed 's|DATA_FOLDER|${sigil.cluster.folder}/rabbit|' integration/mesh/rabbitmq.yaml | kubectl -n queue apply -f -`,
      );
    });
    after(() => sigil.stop());
    afterEach(async (t) => {
      if (!(t as { passed?: boolean }).passed)
        console.log(
          await sh(
            'kubectl get pods -A; kubectl -n queue logs --prefix --tail 20 -l service=rabbit || true',
          ),
        );
    });

    const hasSurvived = prerequisite(
      'the policies from a quiet period let RabbitMQ restart, roll out, scale up and be suggested again',
      async () => {
        await rolledOut();
        await sh('kubectl -n queue wait --for=condition=Ready pod --all --timeout=200s');
        assert.equal(await sendFrom('sender'), 'hello');
        await enforceSuggestion('queue');
        await assertHealthy(2);
        // The other member calls this command back, on a port that nobody has used yet.
        await sh(
          'kubectl -n queue exec rabbit-1 -c rabbit -- rabbitmqctl --timeout 60 list_queues',
        );

        await sh(
          'kubectl -n queue delete pod rabbit-1; kubectl -n queue wait --for=create pod/rabbit-1; kubectl -n queue wait --for=condition=Ready pod/rabbit-1 --timeout=300s',
        );
        await assertHealthy(2);
        await sh(
          `kubectl -n queue patch statefulset rabbit -p '{"spec":{"template":{"metadata":{"labels":{"train":"two"}}}}}'`,
        );
        await rolledOut();
        await assertHealthy(2);
        await sh('kubectl -n queue scale statefulset rabbit --replicas 3');
        await rolledOut();

        const specs = () => sh("kubectl -n queue get meshpolicies -o 'jsonpath={.items[*].spec}'");
        const first = await specs();
        await sh(`${suggest('queue')} | kubectl apply -f -`);
        assert.equal(await specs(), first);
        await assertHealthy(3);
        const connections = await sigil.server(
          'mesh',
          'connections',
          '-namespace',
          'queue',
          '-workloads',
        );
        assert.deepEqual(
          [...new Set(connections.match(/^\S+(?= -> \S+: denied)/gm))],
          ['queue/Pod/stranger'],
        );
      },
    );

    test('mesh block cuts off an allowed client once it returns, and mesh unblock lets it back', async (t) => {
      await hasSurvived(t);
      const id = /spiffe:\S+\/sa\/sender/.exec(await sigil.server('mesh', 'status'))?.[0] ?? '';
      const output = await sigil.server('mesh', 'block', '-spiffeID', id, '-wait', '20s');
      t.diagnostic(output);
      assert.match(output, /queue\/sender: /);
      assert.doesNotMatch(output, /queue\/rabbit/);
      await assert.rejects(sendFrom('sender'), /pika/);
      assert.match(await sigil.server('show', 'history'), /Blocked/);
      await sigil.server('mesh', 'unblock', '-spiffeID', id);
      await eventually('the client sends again', () => sendFrom('sender'));
    });

    test("a namespace with enforced policies leaves the mesh by the manual's steps without a failed request", async () => {
      await sh('kubectl -n shop rollout status deployments --timeout=400s');
      const url = `http://${await sh('kubectl -n shop get service web -o jsonpath={.spec.clusterIP}')}:8080/call`;
      await eventually('web reaches orders', () => sh(`curl -sSfm 9 ${url}`));
      await enforceSuggestion('shop');
      const load = await startTraffic(sigil, url, 5);
      try {
        for (const commands of readPage('docs/mesh-policy.md').commandsOf('Leave the mesh'))
          await sh(commands);
      } finally {
        assertNoFailedRequests(await load.stop());
      }
      await eventually('no sidecar is left', async () =>
        when(!(await sh('kubectl -n shop get pods -o yaml')).includes('sigil-proxy')),
      );
      await sh('kubectl delete namespace shop --wait=false');
    });

    test('a pod at every limit passes its probes and serves, and sigil sidecar shows none of its tokens', async () => {
      const relay = { ...application, name: 'relay', command: ['node', '-e', moreGrpcPorts] };
      const probed = grpcProbeContainers(undefined, lenientProbe).map((one) => ({
        ...box('exec sleep 9999'),
        ...one,
      }));
      await sigil.cluster.apply(
        ...namespace('limits', 'restricted', 'strict'),
        ...workload('limits/large', [application, relay, ...probed], {
          annotations: annotationsWith(),
        }),
        ...workload('limits/web', [box()]),
      );
      await sh('kubectl -n limits rollout status deployments --timeout=400s');
      const call =
        'kubectl -n limits exec deployment/web -- timeout 30 wget -qO- http://large:8080';
      assert.equal(await eventually('web reaches the pod', () => sh(call)), 'answer to /\n');
      const pod = await sigil.podOf('limits', 'app=large', '.metadata.name');
      await eventually('the sidecar holds 32 tokens', async () => {
        const report = await sh(`sigil sidecar limits/${pod} -o json`);
        // The start of a JWT, also in base64.
        assert.doesNotMatch(report, /eyJhbGci|ZXlKaGJH/);
        const { live } = JSON.parse(report) as { live: { secret_names: string[] } };
        return when(live.secret_names.filter((name) => name.startsWith('token:')).length === 32);
      });
      await sh('kubectl delete namespace limits --wait=false');
    });

    test('a ClusterMeshPolicy closes a namespace that is created later, and opens it to the callers of its rules', async () => {
      const policy = (rules: readonly object[]) => ({
        ...object('ClusterMeshPolicy', 'teams', {
          namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'later' } },
          ...{ podSelector: {}, mode: 'Enforce', rules },
        }),
        apiVersion: 'sigil.dev/v1alpha1',
      });
      const callAfterWait = () =>
        sh(`kubectl wait --for=condition=Enforced clustermeshpolicy/teams --timeout=300s >/dev/null
        kubectl -n queue exec stranger -- curl -sm 30 site.later.svc.cluster.local:8080 || echo failed $?`);
      await sigil.cluster.apply(policy([]));
      await sigil.cluster.apply(
        ...namespace('later', 'restricted', 'strict'),
        ...workload('later/site', [box()]),
      );
      await sh(
        'kubectl -n later rollout status deployments --timeout=400s; kubectl -n queue wait --for=condition=Ready pod/stranger --timeout=400s',
      );
      await eventually('the call is denied', async () => {
        assert.match(await callAfterWait(), /^failed/);
        return when(
          /-> later\S+: denied/.test(
            await sigil.server('mesh', 'connections', '-namespace', 'later'),
          ),
        );
      });
      const from = [
        { namespaceSelector: { matchLabels: { 'sigil/mesh': 'strict' } } },
        { plaintext: true, cidrs: ['192.0.2.0/24'] },
      ];
      await sigil.cluster.apply(policy([{ from, ports: [1, '8000-8100'] }]));
      assert.match(await callAfterWait(), /^site-/);
      for (const rule of [
        { from, ports: ['http'] },
        { from, ports: [0] },
        { from: [{ plaintext: true, cidrs: ['10.0.0.1'] }] },
      ])
        await assert.rejects(sigil.cluster.apply(policy([rule])), /is invalid/);
    });
  },
);
