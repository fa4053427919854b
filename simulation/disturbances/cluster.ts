import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { meshPoliciesPath } from '../../mesh/policy/resource.ts';
import { collections } from '../../server/cluster/kinds.ts';
import { findPolicyViolation } from '../checks/policies.ts';
import type { Cluster, Pod } from '../cluster.ts';
import { namespaces, plaintext, outsider } from '../names.ts';
import { minuteMs } from '../time.ts';
import type { World } from '../world.ts';
import { degradation, type Disturbance } from './disturbance.ts';

type ClusterDisturbance = (world: World, cluster: Cluster) => ReturnType<Disturbance>;

const kinds: Record<string, ClusterDisturbance> = {
  podsChange: changePods,

  /** The second half has a deadline, so it waits until nothing else is wrong. */
  async policiesChange(world, cluster) {
    await changePolicies(world, cluster);
    return { afterRecovery: () => requirePromptEnforcement(world, cluster) };
  },

  async serviceMoves(world, cluster) {
    for (let left = 1 + world.random(2); left > 0; left--) {
      const namespace = world.pick(namespaces);
      world.timeline.record(`the Service of ${namespace} is created again at another address`);
      cluster.moveService(namespace);
      await world.scheduler.advance(world.pick([0, 5_000]));
    }
    return undefined;
  },

  namespaceOptsOut(world, cluster) {
    const namespace = world.pick(namespaces);
    const { end = () => undefined } = degradation(
      world,
      `${namespace} has the label sigil/register=false`,
      (isOn) => cluster.setRegistered(namespace, !isOn),
    );
    return world.random(2) === 0 ? { end } : { afterRecovery: end };
  },

  /** Servers miss changes of the cluster. Its history is then compacted, so they must list it again. */
  async watchesFail(world, cluster) {
    const servers = world.pick([world.servers, [world.pick(world.servers)]]);
    const names = servers.map(({ name }) => name);
    const { Namespace, Pod, Service } = collections;
    const path = world.pick(['/', Namespace.path, Pod.path, Service.path, meshPoliciesPath('')]);
    const fault = {
      mode: world.pick(['refuses', 'hangs']),
      affects: (server: string, url: string) => names.includes(server) && url.startsWith(path),
    };
    const text = `the API server ${fault.mode} at ${path} for ${names.join(', ')}`;
    const incident = degradation(world, text, (isOn) => cluster.api.setFault(fault, isOn));
    await changePods(world, cluster);
    await changePolicies(world, cluster);
    cluster.api.objects.compact();
    if (world.random(2) === 0) return incident;
    // A restarted server has seen nothing of what it cannot list, and a restarted agent has no table.
    for (const machine of [...servers, world.pick(world.agents)]) {
      world.timeline.record(`${machine.name} restarts`);
      machine.kill();
      machine.start();
    }
    await world.scheduler.advance(minuteMs);
    return { ...incident, blocksRenewal: true };
  },

  /** Servers keep this destination in memory only, so the check waits until nothing else is wrong. */
  serviceLosesItsPods: (world, cluster) => ({
    afterRecovery: () => removeBackends(world, cluster),
  }),
};

/** Changes and failures of the cluster. They do nothing in a world without one. */
export const clusterDisturbances = Object.fromEntries(
  Object.entries(kinds).map(([name, kind]): [string, Disturbance] => [
    name,
    (world) => world.cluster && kind(world, world.cluster),
  ]),
);

async function changePods(world: World, cluster: Cluster): Promise<undefined> {
  for (let left = 1 + world.random(4); left > 0; left--) {
    const workload = world.pick(cluster.workloads);
    const { address = '' } = cluster.podOf(workload) ?? {};
    cluster.startPod(workload, world.pick([{}, { address }]));
    await world.scheduler.advance(world.pick([0, 1_000, 20_000]));
  }
}

async function changePolicies(world: World, cluster: Cluster): Promise<void> {
  for (let left = 1 + world.random(4); left > 0; left--) {
    changeAccess(world, cluster);
    await world.scheduler.advance(world.pick([0, 1_000, 20_000]));
  }
}

/** Changes a policy, or the label by which policies select a sidecar's pod. */
function changeAccess(world: World, cluster: Cluster): void {
  if (world.random(4) > 0) {
    cluster.policies.change();
    return;
  }
  const sidecar = world.pick(world.sidecars);
  const app = sidecar.target.app === 'web' ? 'job' : 'web';
  world.timeline.record(`${sidecar.pod.name} gets the label app=${app}`);
  sidecar.relabel(app);
}

/** New calls and open connections must follow each change within the two seconds of docs/mesh-policy.md. */
async function requirePromptEnforcement(world: World, cluster: Cluster): Promise<void> {
  const checkAfter = async (seconds: number, event: string) => {
    await world.scheduler.advance(seconds * 1_000);
    for (const sidecar of world.sidecars) {
      const violation = findPolicyViolation(cluster, sidecar);
      if (violation !== undefined)
        world.timeline.violate(`${seconds} s after ${event}, ${violation}`);
    }
  };
  for (const isBlocked of [true, false]) {
    world.timeline.record(`${outsider} is ${isBlocked ? 'blocked' : 'unblocked'}`);
    const method = isBlocked ? meshService.BlockIdentity : meshService.UnblockIdentity;
    await world.operator.call(method, { spiffe_id: outsider }, world.servers[0]);
    cluster.policies.blocked[isBlocked ? 'add' : 'delete'](outsider);
    // The other servers read it from the database, which the command waits for.
    await checkAfter(10, 'a change of the blocks');
    for (let left = 2; left > 0; left--) {
      changeAccess(world, cluster);
      await checkAfter(2, 'a change');
    }
  }
}

/**
 * A Service whose pods are all gone for a minute must not become plaintext, because their successors take mTLS. If it
 * then takes the address of another Service, it must not inherit that Service's peers.
 */
async function removeBackends(world: World, cluster: Cluster): Promise<void> {
  const { scheduler, sidecars, timeline } = world;
  const namespace = world.pick(namespaces);
  const backends = cluster.workloads.filter((one) => cluster.podOf(one)?.namespace === namespace);
  const address = cluster.addressOfService(namespace);
  const become = async (app: Pod['app']) => {
    for (const one of backends)
      cluster.startPod(one, { namespace, app, mode: 'permissive' }, 'deleted');
    await scheduler.advance(minuteMs);
  };
  await become('web');
  if (cluster.peersAt(address).includes(plaintext)) return;
  await become('job');
  for (const { peers, pod } of sidecars) {
    if (peers.get(address)?.includes(plaintext) === true)
      timeline.violate(`${pod.name} calls a Service in plaintext a minute after its last pod went`);
  }
  const other = namespaces.find((one) => one !== namespace) ?? '';
  const inherited = cluster.addressOfService(other);
  timeline.record(`the Service of ${namespace} takes the address of that of ${other}`);
  for (const one of [other, namespace]) cluster.moveService(one);
  await scheduler.advance(minuteMs);
  for (const { peers, pod } of sidecars) {
    if (peers.get(inherited)?.includes(plaintext) === false)
      timeline.violate(`${pod.name} accepts the peers of a Service at its former address`);
  }
}
