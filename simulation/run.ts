// Runs the real server, agent and SDS code in one process, on a simulated clock, network and disk,
// while several things fail at once (docs/simulation.md). A seed must always give the same run, so
// nothing may depend on real time, on key values or on the thread pool. Changing the order of
// random draws changes the run of every seed.
import { messageOf, SpiffeError } from '../common/errors/spiffe-error.ts';
import { findGrowth } from './checks/growth.ts';
import { findLoss, inspect } from './checks/inspection.ts';
import { whyStranded } from './checks/stranded.ts';
import { seed as seedRandomness } from './determinism.ts';
import { clusterDisturbances } from './disturbances/cluster.ts';
import { commandDisturbances } from './disturbances/commands.ts';
import { connectionDisturbances } from './disturbances/connections.ts';
import type { Disturbance, Incident } from './disturbances/disturbance.ts';
import { machineDisturbances } from './disturbances/machines.ts';
import { serverDisturbances } from './disturbances/servers.ts';
import { hourMs, minuteMs, recoveryMs } from './time.ts';
import { audiences } from './workload.ts';
import { World } from './world.ts';

interface RunOptions {
  readonly seed: number;
  readonly lengthMs: number;
  /** Adds a cluster with Kubernetes registration and a mesh. */
  readonly hasCluster?: boolean;
  /** All kinds by default. */
  readonly kinds?: readonly Disturbance[] | undefined;
  /** Fires every timer on time, which costs many times more CPU. */
  readonly isExact?: boolean;
  /** Ends with a leak check, whose length the seed does not determine. True by default. */
  readonly checksLeaks?: boolean;
  /** Receives the whole timeline and the programs' logs. */
  readonly print?: ((line: string) => void) | undefined;
}

interface Outcome {
  readonly simulatedMs: number;
  readonly events: number;
  /** Why agents needed an operator. */
  readonly rescues: readonly string[];
  /** Undefined if every invariant held. */
  readonly violation: string | undefined;
  /** The timeline since the last passed recovery check. */
  readonly timeline: readonly string[];
}

const general = {
  ...machineDisturbances,
  ...connectionDisturbances,
  ...commandDisturbances,
  ...serverDisturbances,
};

/** Every kind of disturbance by its name. */
export const disturbances = { ...general, ...clusterDisturbances };

/** In a world with a cluster, about half of the draws concern the cluster, and nothing lasts for days. */
const withCluster = [general, ...Array.from({ length: 4 }, () => clusterDisturbances)]
  .flatMap((some) => Object.values(some))
  .filter(
    (kind) => kind !== disturbances['nodeSleeps'] && kind !== disturbances['allAreSuspended'],
  );

/**
 * Runs one simulation in episodes: several incidents overlap, all of them end, and the world must
 * recover.
 */
export async function simulate({
  isExact = false,
  hasCluster = false,
  kinds = hasCluster ? withCluster : Object.values(general),
  lengthMs,
  print,
  seed,
  checksLeaks = true,
}: RunOptions): Promise<Outcome> {
  seedRandomness(seed);
  const world = new World(seed, hasCluster, print);
  const { operator, timeline, scheduler } = world;
  const rescues: string[] = [];
  scheduler.isExact = isExact;
  await world.begin();
  await requireRecovered(world);
  while (timeline.violation === undefined && scheduler.now < lengthMs) {
    const incidents = await disturb(world, kinds);
    await scheduler.advance(recoveryMs);
    if (incidents.some(({ blocksRenewal }) => blocksRenewal))
      rescues.push(...(await rescue(world)));
    await requireRecovered(world);
    if (operator.barred.size > 0) rescues.push(...(await readmit(world)));
    for (const { afterRecovery } of incidents) {
      if (afterRecovery === undefined) continue;
      timeline.record('the operator finishes what was begun');
      await attempt(world, afterRecovery);
    }
    const calmMs = hasCluster ? minuteMs : hourMs + world.random(48 * hourMs);
    await advanceAndCheck(world, calmMs, []);
  }
  // The real heap determines how long the leak check takes, so its time and events are not
  // reported.
  const { now: simulatedMs, eventsRun: events } = scheduler;
  const growth =
    checksLeaks && timeline.violation === undefined ? await findGrowth(world) : undefined;
  if (growth !== undefined) timeline.violate(growth);
  for (const machine of world.machines) machine.kill();
  // Let the killed programs finish, so that they draw no random numbers from the next run.
  await scheduler.advance(0);
  await world.database.store.close();
  const { lines, violation } = timeline;
  return { simulatedMs, events, rescues, violation, timeline: lines };
}

/** Draws from a small subset of kinds, so that the same kinds coincide more often. */
async function disturb(world: World, all: readonly Disturbance[]): Promise<readonly Incident[]> {
  const kinds = Array.from({ length: 2 + world.random(6) }, () => world.pick(all));
  // Nothing in a cluster depends on hours passing, and its idle loops are costly.
  const scalesMs = [1_000, minuteMs, ...(world.cluster ? [hourMs / 2] : [hourMs, 16 * hourMs])];
  const incidents: Incident[] = [];
  const lasting: Incident[] = [];
  for (let left = 2 + world.random(6); left > 0; left--) {
    const incident = (await attempt(world, () => world.pick(kinds)(world))) ?? {};
    incidents.push(incident);
    lasting.splice(world.random(lasting.length + 1), 0, incident);
    const pauseMs = Math.max(incident.lastsMs ?? 0, world.random(world.pick(scalesMs)));
    await advanceAndCheck(world, pauseMs, incidents);
    void world.pick(world.workloads).fetchToken(world.pick(audiences));
    if (world.random(4) === 0) lasting.pop()?.end?.();
  }
  for (const { end } of lasting) end?.();
  world.timeline.record('all is put right');
  return incidents;
}

/** Advances time. No workload may lose its identity unless one of the incidents blocks renewals. */
async function advanceAndCheck(
  world: World,
  ms: number,
  incidents: readonly Incident[],
): Promise<void> {
  const { timeline, scheduler } = world;
  for (let leftMs = ms; leftMs > 0 && timeline.violation === undefined; leftMs -= hourMs) {
    await scheduler.advance(Math.min(leftMs, hourMs));
    const isExcused = incidents.some(({ blocksRenewal }) => blocksRenewal);
    const loss = isExcused ? undefined : findLoss(world);
    if (loss !== undefined) timeline.violate(loss);
  }
}

async function rescue(world: World): Promise<readonly string[]> {
  const reasons = [];
  for (const agent of world.agents) {
    const reason = whyStranded(world, agent);
    if (reason === undefined) continue;
    reasons.push(reason);
    world.timeline.record(`${agent.name} is set up anew: ${reason}`);
    await attempt(world, () => world.operator.admit(agent));
    await world.scheduler.advance(5 * minuteMs);
  }
  return reasons;
}

/** Bans and evictions last through one recovery check. Their agents must then recover too. */
async function readmit(world: World): Promise<readonly string[]> {
  for (const agent of world.operator.barred) {
    world.timeline.record(`${agent.name} is admitted again`);
    await world.operator.readmit(agent);
  }
  await world.scheduler.advance(recoveryMs);
  const reasons = await rescue(world);
  await requireRecovered(world);
  return reasons;
}

async function requireRecovered(world: World): Promise<void> {
  const { operator, timeline } = world;
  const violation = await inspect(world);
  if (violation !== undefined) timeline.violate(violation);
  // A barred agent still has to catch up with what happened.
  if (timeline.violation !== undefined || operator.barred.size > 0) return;
  timeline.lines = [];
  operator.forgetOldGrants();
  world.cluster?.forgetOldStates();
  for (const sidecar of world.sidecars) sidecar.recentTargets = [sidecar.target];
}

/**
 * Runs a command that may fail for lack of a server, database or key, or because an authority has
 * rotated meanwhile.
 */
async function attempt<T>(
  { timeline }: World,
  command: () => T | Promise<T>,
): Promise<T | undefined> {
  try {
    return await command();
  } catch (error) {
    if (!(error instanceof SpiffeError)) throw error;
    timeline.record(`that failed: ${messageOf(error)}`);
    return undefined;
  }
}
