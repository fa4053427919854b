import { inspect } from '../checks/inspection.ts';
import { databaseFaults } from '../database.ts';
import { hourMs, minuteMs, outageLimitMs, recoveryMs } from '../time.ts';
import type { World } from '../world.ts';
import { degradation, type Disturbance } from './disturbance.ts';

/** Disturbances of the servers and of what they store. */
export const serverDisturbances: Record<string, Disturbance> = {
  /** Within `datastore_outage_limit`, this excuses nothing. A server that alone has lost the database serves stale data. */
  databaseFails(world) {
    const { database, scheduler } = world;
    const servers = world.pick([world.servers, [world.pick(world.servers)]]);
    const fault = world.pick(databaseFaults);
    const fromMs = scheduler.now;
    const stopAging = ageConnections(world);
    const text = `the database is ${fault} for ${servers.map(({ name }) => name).join(', ')}`;
    return {
      ...degradation(world, text, (isOn) => {
        for (const server of servers) server.databaseFault = isOn ? fault : undefined;
        if (isOn) return;
        database.repairedAtMs = scheduler.now;
        stopAging();
      }),
      lastsMs: world.cluster ? 0 : world.pick([0, 0, 40 * hourMs]),
      // Faults that overlap are one outage.
      get blocksRenewal() {
        const isOver = world.servers.every(({ databaseFault }) => databaseFault === undefined);
        return (isOver ? database.repairedAtMs : scheduler.now) - fromMs > outageLimitMs;
      },
    };
  },

  async serverRestartsGracefully(world) {
    const { scheduler, timeline } = world;
    const server = world.pick(world.servers);
    timeline.record(`${server.name} stops gracefully, and starts again`);
    const ends = [server.stop().then(() => true), scheduler.wait(8_000).then(() => false)];
    if (!(await scheduler.until(Promise.race(ends))))
      timeline.violate(`${server.name} does not stop`);
    server.kill();
    server.start();
    // It cannot start without its database.
    return { blocksRenewal: server.databaseFault !== undefined };
  },

  serverLosesKeys(world) {
    const server = world.pick(world.servers);
    world.timeline.record(`${server.name} restarts without its keys`);
    server.kill();
    server.disk.wipe();
    server.start();
    return { blocksRenewal: true };
  },

  /** A restore undoes commands, so it waits until the operator has none in progress. */
  volumesAreRestored: (world) => ({ afterRecovery: () => loseAndRestore(world) }),
};

/** Real connections end after three minutes, and their agents pass the load balancer again. Returns a function that stops this. */
function ageConnections({ agents, scheduler }: World): () => void {
  const reset = () => {
    for (const { nic } of agents) nic.reset();
    cancel = scheduler.afterAtLeast(3 * minuteMs, reset);
  };
  let cancel = scheduler.afterAtLeast(3 * minuteMs, reset);
  return () => cancel();
}

/** Replaces the database and all keys with a backup of some hours ago. */
async function loseAndRestore(world: World): Promise<void> {
  const { agents, database, operator, scheduler, servers, timeline } = world;
  await scheduler.advance(minuteMs);
  timeline.record('the operator makes a backup');
  const backup = await database.backUp();
  const keys = new Map(servers.map((server) => [server, [...server.disk.keys]]));
  const svids = new Map(agents.map((agent) => [agent, agent.disk.data.svidDer]));
  await scheduler.advance(world.random(world.cluster ? minuteMs : 16 * hourMs));
  timeline.record('all volumes are lost, and restored from the backup');
  for (const server of servers) server.kill();
  await database.restore(backup, scheduler.date);
  for (const server of servers) {
    server.disk.keys = new Map(keys.get(server));
    server.start();
  }
  for (const agent of agents) {
    const isUnknown = !agent.isReattestable && agent.disk.data.svidDer !== svids.get(agent);
    if (!isUnknown) continue;
    timeline.record(`${agent.name} gets a new token, because it has renewed since the backup`);
    await scheduler.advance(minuteMs);
    await operator.admit(agent);
  }
  await scheduler.advance(recoveryMs);
  const violation = await inspect(world);
  if (violation !== undefined) timeline.violate(`after a restore, ${violation}`);
}
