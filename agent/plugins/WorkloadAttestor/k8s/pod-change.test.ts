// Checks the times that docs/plugins/agent_workloadattestor_k8s.md promises, from a pod's source to an SDS stream.
import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { test, type TestContext } from 'node:test';
import type { Clock } from '../../../../common/clock/clock.ts';
import { silentLogger as log } from '../../../../common/log/logger.ts';
import type { Channel } from '../../../../common/rpc/contract.ts';
import { noMetrics } from '../../../../common/telemetry/metrics.ts';
import { k8s, v1alpha1 } from '../../../../proto/gen/kubernetes-pods.js';
import { FakePeer, openSotw, summaries } from '../../../../testkit/envoy/envoy-client.ts';
import { sdsFixture } from '../../../../testkit/envoy/envoy-service.ts';
import { anIdentity, aView } from '../../../../testkit/envoy/envoy-views.ts';
import { FakeProc } from '../../../../testkit/kubernetes/kube-proc.ts';
import { Caller } from '../../../callers/caller.ts';
import { ApiWatchSource } from '../../../pods/api-watch-source.ts';
import { KubeletPoll } from '../../../pods/kubelet-poll.ts';
import { PodDirectory } from '../../../pods/pod-directory.ts';
import { PodIndex } from '../../../pods/pod-index.ts';
import type { PushSource } from '../../../pods/pod-source.ts';
import { PodsApiSource } from '../../../pods/pods-api-source.ts';
import { K8sAttestor } from './attestor.ts';
import { watchIntervalMs } from './k8s.ts';

const uid = '7b1f0c2a-94d3-4e58-a6b7-1d2c3e4f5a60';
const containerId = 'a1'.repeat(32);

/** One pod whose label `tier` changes. */
class Node extends EventEmitter {
  tier = 0;
  lists = 0;

  get pod() {
    return {
      metadata: { uid, name: 'web', namespace: 'apps', labels: { tier: String(this.tier) } },
      status: { containerStatuses: [{ name: 'main', containerID: `containerd://${containerId}` }] },
    };
  }

  /** Answers a request for a list, which takes the kubelet 100 ms. */
  async answer<T>(clock: Clock, list: T): Promise<T> {
    this.lists++;
    await clock.sleep(100);
    return list;
  }

  relabel(): void {
    this.tier++;
    this.emit('change', this.pod);
  }
}

/** As in Kubernetes 1.37, its watch reports no change of labels. */
function podsApi(node: Node, clock: Clock): PushSource {
  const encoded = () => k8s.io.api.core.v1.Pod.encode(node.pod).finish();
  async function* events() {
    yield { type: v1alpha1.EventType.ADDED, pod: encoded() };
    yield { type: v1alpha1.EventType.INITIAL_SYNC_COMPLETE };
    await new Promise(() => undefined);
  }
  const channel = {
    open: () => ({ send: () => undefined, end: () => undefined, messages: events() }),
    unary: () => node.answer(clock, { pods: [encoded()] }),
  } as unknown as Channel;
  const source = new PodsApiSource({ socketPath: '', dial: () => channel, clock, log });
  return Object.assign(source, { isAvailable: () => true });
}

function apiWatch(node: Node): PushSource {
  const reader = {
    get: async () => ({ items: [node.pod] }),
    async *watch() {
      for await (const [object] of on(node, 'change')) yield { type: 'MODIFIED', object };
    },
  };
  return new ApiWatchSource({ reader, nodeName: 'n1', ownPodUid: undefined, log });
}

for (const [name, sourceOf, promisedMs] of [
  ["the kubelet's Pods API", podsApi, 2_000],
  ['a watch at the API server', apiWatch, 2_000],
  ["the kubelet's /pods", undefined, 5_000],
] as const) {
  test(`an SDS stream follows a pod's label within ${promisedMs / 1000} s with ${name}`, async (t) => {
    const node = new Node();
    const { clock, stream } = openStream(t, node, sourceOf);
    /** Returns the time until the stream gets the certificate of the current label. */
    const follow = async () => {
      const startMs = clock.monotonic();
      while ((await stream.unread()) === 0 && clock.monotonic() - startMs <= promisedMs)
        await clock.advance(20);
      const tookMs = clock.monotonic() - startMs;
      assert.ok(tookMs <= promisedMs, `no response after ${tookMs} ms`);
      const response = await stream.next();
      const leaf = btoa(`leaf spiffe://domain.test/tier/${node.tier} 1`);
      assert.ok(summaries(response)[0]?.pem.includes(leaf));
      const { nonce, version_info } = response;
      stream.send({ resource_names: ['default'], response_nonce: nonce, version_info });
    };
    stream.send({ resource_names: ['default'] });
    await follow();
    for (let round = 0; round < 3; round++) {
      // The worst moment for a change is just after the kubelet has made a list.
      const { lists } = node;
      for (let step = 0; step < 300 && node.lists === lists; step++) await clock.advance(20);
      node.relabel();
      await follow();
    }
  });
}

/** Connects the real attestor, caller and SDS. Each value of the label has an identity of its own. */
function openStream(
  t: TestContext,
  node: Node,
  sourceOf: ((node: Node, clock: Clock) => PushSource) | undefined,
) {
  const { peer } = new FakePeer();
  const { clock, served } = sdsFixture(undefined, {}, { sourceFor: () => caller.attested });
  const proc = new FakeProc();
  proc.put(peer.pid, { cgroup: `0::/kubepods/pod${uid}/${containerId}\n` });
  const kubelet = {
    fetchPods: () => node.answer(clock, Buffer.from(JSON.stringify({ items: [node.pod] }))),
    close: () => undefined,
  };
  const requests = noMetrics.counter('requests', '', ['result']);
  const directory = new PodDirectory({
    index: new PodIndex(),
    push: sourceOf ? [sourceOf(node, clock)] : [],
    poll: (sink) => new KubeletPoll({ kubelet, sink, clock, log, requests, intervalMs: 500 }),
    active: noMetrics.gauge('source', '', ['source']),
    watchIntervalMs,
    clock,
    log,
  });
  directory.start();
  const attestor = new K8sAttestor({
    directory,
    procPath: proc.path,
    rules: { podsRoots: [], disableContainerSelectors: false, attestEphemeralContainers: false },
    maxPollAttempts: 60,
    pollIntervalMs: 500,
    knownProcessStaleMs: watchIntervalMs,
    findNamespaceLabels: undefined,
    imageDigests: false,
    logLocation: false,
    clock,
    log,
  });
  const caller: Caller = new Caller(
    peer,
    {
      attest: async (pid, signal) => ({
        selectors: await attestor.attest(pid, signal),
        failed: [],
      }),
      watch: (pid, onChange) => attestor.watch(pid, onChange),
      manager: {
        watch(selectors) {
          const tier = selectors.find(({ value }) => value.startsWith('pod-label:tier:'));
          const id = `spiffe://domain.test/tier/${tier?.value.split(':').at(-1)}`;
          return { current: aView({ identities: [anIdentity(id)] }), close: () => undefined };
        },
        requestSync: () => Promise.resolve(),
      },
      clock,
      log,
    },
    () => undefined,
  );
  t.after(() => {
    attestor.close();
    proc.remove();
  });
  return { clock, stream: openSotw(served, peer) };
}
