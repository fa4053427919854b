import { bundleService } from '../../common/rpc/services/bundle.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { readToken } from '../independent-verifier.ts';
import { documentKinds } from '../federated-domain.ts';
import { degradation, outage, type Disturbance } from './disturbance.ts';

/** Disturbances of the network and of remote services. */
export const connectionDisturbances: Record<string, Disturbance> = {
  connectionsHang({ agents, timeline }) {
    timeline.record('all connections hang, new ones work');
    for (const { nic } of agents) nic.hang();
    return undefined;
  },

  connectionsBreak({ agents, timeline }) {
    timeline.record('all connections break');
    for (const { nic } of agents) nic.reset();
    return undefined;
  },

  agentIsCutOff(world) {
    const { nic, name } = world.pick(world.agents);
    nic.hang();
    return outage(world, `${name} is cut off`, (isOn) => (nic.isUp = !isOn));
  },

  /**
   * A cached token in the third quarter of its lifetime must be returned as fast as a new one,
   * whatever the server does.
   */
  async tokenAgesInOutage(world) {
    const { timeline, scheduler } = world;
    const workload = world.pick(world.workloads);
    const { nic, name } = workload.node;
    const timeFetch = async () => {
      timeline.record(`${workload.name} asks for a token`);
      const fromMs = scheduler.now;
      const { token } = await scheduler.until(workload.fetchToken());
      return { token, ms: scheduler.now - fromMs };
    };
    await timeFetch();
    nic.hang();
    const incident = outage(world, `${name} is cut off`, (isOn) => (nic.isUp = !isOn));
    const young = await timeFetch();
    if (young.token === undefined) return incident;
    const { notAfterMs, notBeforeMs } = readToken(young.token);
    const agingMs =
      notBeforeMs + 0.6 * (notAfterMs - notBeforeMs) - scheduler.date - workload.node.offsetMs;
    // In the last quarter of the lifetime, callers are expected to wait for a new token.
    if (agingMs < 0) return incident;
    await scheduler.advance(Math.floor(agingMs));
    const old = await timeFetch();
    if (old.token === young.token && old.ms > young.ms + 5_000)
      timeline.violate(`${workload.name} waited ${old.ms} ms for a token that its agent had`);
    return incident;
  },

  networkIsSlow(world) {
    const { nic, name } = world.pick(world.agents);
    const ms = world.pick([500, 5_000, 20_000]);
    const kind = ms > 500 ? outage : degradation;
    return kind(
      world,
      `each message of ${name} takes ${ms} ms`,
      (isOn) => (nic.delayMs = isOn ? ms : 5),
    );
  },

  async bundlesAreWrong(world) {
    const { nic, name } = world.pick(world.agents);
    const clock = { now: () => world.scheduler.date };
    const { rootDer: asn1 } = await createTestCa({ trustDomain: 'other.test', clock });
    const foreign = { trust_domain: 'other.test', x509_authorities: [{ asn1, tainted: false }] };
    const [what, { path }, fields] = world.pick([
      ['an empty bundle', bundleService.GetBundle, { x509_authorities: [] }],
      ["a stranger's bundle for its own", bundleService.GetBundle, foreign],
      ["a stranger's bundle for the partner's", bundleService.GetFederatedBundle, foreign],
    ]);
    return outage(world, `${name} is sent ${what}`, (isOn) =>
      isOn
        ? nic.responseHooks.set(path, (answer) => Object.assign(answer, fields))
        : nic.responseHooks.delete(path),
    );
  },

  kubernetesIsAway(world) {
    const { kubelet, name } = world.pick(world.agents);
    const [api, node] = world.pick([
      [true, false],
      [false, true],
      [true, true],
    ]);
    const who = [...(api ? ['the API server'] : []), ...(node ? [`the kubelet of ${name}`] : [])];
    return (api ? outage : degradation)(world, `no answer from ${who.join(' and ')}`, (isOn) => {
      if (api) world.apiServer.setDown(isOn);
      if (node) kubelet.isDown = isOn;
    });
  },

  upstreamFails(world) {
    const { upstream } = world;
    const mode = world.pick(['refuses', 'hangs']);
    return (
      upstream &&
      degradation(
        world,
        `the upstream CA ${mode}`,
        (isOn) => (upstream.mode = isOn ? mode : 'signs'),
      )
    );
  },

  partnerFails(world) {
    const mode = world.pick(['is away', 'sends HTML']);
    return degradation(
      world,
      `the partner ${mode}`,
      (isOn) => (world.federatedDomain.mode = isOn ? mode : 'answers'),
    );
  },

  async partnerChangesKeys(world) {
    const kind = world.pick(documentKinds);
    world.timeline.record(`the partner publishes ${kind}`);
    await world.federatedDomain.publish(kind, world.scheduler.date);
    return undefined;
  },
};
