import type { Method } from '../../common/rpc/contract.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { localAuthorityService as authorities } from '../../common/rpc/services/local-authority.ts';
import { svidService } from '../../common/rpc/services/svid.ts';
import { trustDomain } from '../database.ts';
import type { Grant } from '../operator.ts';
import { minuteMs } from '../time.ts';
import type { Workload } from '../workload.ts';
import type { World } from '../world.ts';
import type { Disturbance } from './disturbance.ts';

/** Disturbances caused by operator commands on entries, agents and authorities. */
export const commandDisturbances: Record<string, Disturbance> = {
  /** The new owner of a SPIFFE ID must not get a token that was signed for the former owner. */
  async nameMoves(world) {
    const owner = world.pick(world.workloads);
    const newOwner = world.pick(
      world.workloads.filter((one) => one !== owner && one.node === owner.node),
    );
    const grant = world.operator.grantOf(owner);
    if (grant === undefined) return undefined;
    await change(world, owner, { path: `/name-${world.random(1e6)}` });
    await world.scheduler.until(owner.fetchToken());
    await change(world, newOwner, { path: grant.path });
    await world.scheduler.advance(10_000);
    await world.scheduler.until(newOwner.fetchToken());
    return undefined;
  },

  async entryChangesWhileSigned(world) {
    const workload = world.pick(world.workloads);
    const changes = {
      dnsNames: [`second-${world.random(1e6)}.test`],
      federates: world.random(2) === 0,
    };
    await whileSigned(world, workload, () => change(world, workload, changes));
    return undefined;
  },

  /** Deletes the entry, or changes it so that it no longer matches the workload. */
  async entryIsDeleted(world) {
    const workload = world.pick(world.workloads);
    const how = world.pick(['deletion', 'selector', 'parent']);
    await whileSigned(world, workload, () => {
      world.timeline.record(`the entry of ${workload.name} is withdrawn by ${how}`);
      return world.operator.withdraw(workload, how);
    });
    const create = () => change(world, workload, {});
    if (world.random(2) === 0) return { afterRecovery: create };
    await create();
    return undefined;
  },

  async agentIsRemoved(world) {
    const agent = world.pick(world.agents);
    const how = world.pick(['banned', 'evicted']);
    world.timeline.record(`${agent.name} is ${how}`);
    await world.operator.remove(agent, how);
    return { blocksRenewal: true };
  },

  async x509AuthorityIsReplaced(world) {
    const { timeline, scheduler, upstream } = world;
    if (upstream === undefined) return replaceAuthority(world, 'X509');
    timeline.record('the upstream CA has a new root');
    await upstream.addRoot();
    await scheduler.advance(10 * minuteMs);
    timeline.record('the upstream CA taints its old root');
    upstream.taintOldRoots();
    return { afterRecovery: () => upstream.revokeTaintedRoots() };
  },

  jwtAuthorityIsReplaced: (world) => replaceAuthority(world, 'JWT'),

  /** The check has a deadline, so it waits until nothing else is wrong. */
  entryIsCreatedAgain: (world) => ({ afterRecovery: () => createAgainAtOnce(world) }),
};

/**
 * Creates an entry again under its ID, with another SPIFFE ID, in the second in which it was first created. Its revision
 * is then lower than the one that the agent may have, and nothing else marks it as new.
 */
async function createAgainAtOnce(world: World): Promise<void> {
  const { operator, scheduler, timeline } = world;
  const workload = world.pick(world.workloads);
  const createAgain = async () => {
    await operator.withdraw(workload, 'deletion');
    await change(world, workload, {});
  };
  if (operator.grantOf(workload) === undefined) return;
  await scheduler.advance(1000 - (scheduler.date % 1000));
  await createAgain();
  await change(world, workload, { dnsNames: ['revised.test'] });
  const deletedId = `spiffe://${trustDomain}${operator.grantOf(workload)?.path ?? ''}`;
  await scheduler.advance(800);
  await createAgain();
  // More than two intervals of the agents' polls.
  await scheduler.advance(50_000);
  if (workload.credentials?.spiffeId === deletedId)
    timeline.violate(`${workload.name} keeps the identity of a deleted entry`);
}

function change(
  { operator, random, timeline }: World,
  workload: Workload,
  changes: Partial<Grant>,
) {
  const fresh = { path: `/name-${random(1e6)}`, dnsNames: [], federates: false };
  const grant = { ...(operator.grantOf(workload) ?? fresh), ...changes };
  timeline.record(`the entry of ${workload.name} becomes ${JSON.stringify(grant)}`);
  return operator.grant(workload, grant);
}

/**
 * Triggers the signing of a new X509-SVID, and runs the command while the response is in flight.
 */
async function whileSigned(world: World, workload: Workload, command: () => Promise<unknown>) {
  const { responseHooks } = workload.node.nic;
  const { path } = svidService.BatchNewX509SVID;
  await change(world, workload, { dnsNames: [`first-${world.random(1e6)}.test`] });
  responseHooks.set(path, () => world.scheduler.wait(20_000));
  await world.scheduler.advance(5_000);
  responseHooks.delete(path);
  await command();
}

/** The response shape that the X.509 and JWT authority methods share. */
type AuthorityAnswer = Partial<
  Record<
    'active' | `${'prepared' | 'activated' | 'tainted' | 'revoked'}_authority`,
    { readonly authority_id: string } | null
  >
>;

/**
 * Replaces a distrusted key as an operator does: prepare, activate, taint, and later revoke. One time in three, the
 * operator does not wait for the agents before activating.
 */
async function replaceAuthority(world: World, kind: 'X509' | 'JWT') {
  const { operator, timeline, scheduler } = world;
  const server = world.pick(world.servers);
  const ask = (method: Method<object, AuthorityAnswer>, request: object) =>
    operator.call(method, request, server);
  const workload = world.pick(world.workloads);
  const isHasty = world.random(3) === 0;
  if (isHasty) await delayBundles(world, workload);
  timeline.record(`${server.name} prepares a new ${kind} authority`);
  const prepared = await ask(authorities[`Prepare${kind}Authority`], {});
  if (!isHasty) await scheduler.advance(10 * minuteMs);
  const { active } = await ask(authorities[`Get${kind}AuthorityState`], {});
  const next = { authority_id: prepared.prepared_authority?.authority_id ?? '' };
  const old = { authority_id: active?.authority_id ?? '' };
  const activate = async () => {
    timeline.record(`${server.name} activates it and taints the old one`);
    await ask(authorities[`Activate${kind}Authority`], next);
    await ask(authorities[`Taint${kind}Authority`], old);
  };
  await (isHasty ? activate() : whileSigned(world, workload, activate));
  return {
    // An agent that lacks the new root cannot verify the server's next X509-SVID.
    blocksRenewal: isHasty && kind === 'X509',
    afterRecovery: () => ask(authorities[`Revoke${kind}Authority`], old),
  };
}

/** Changes an entry while its agent's bundles arrive ten seconds late, so the agent has it signed with an old bundle. */
async function delayBundles(world: World, workload: Workload): Promise<void> {
  const { responseHooks } = workload.node.nic;
  const { path } = bundleService.GetBundle;
  responseHooks.set(path, () => world.scheduler.wait(10_000));
  world.scheduler.after(15_000, () => responseHooks.delete(path));
  await change(world, workload, { dnsNames: [`first-${world.random(1e6)}.test`] });
  await world.scheduler.advance(2_000);
}
