import { failNextKeys } from '../determinism.ts';
import { dayMs, hourMs, minuteMs } from '../time.ts';
import { degradation, outage, type Disturbance } from './disturbance.ts';

/** Disturbances of clocks, programs and disks. */
export const machineDisturbances: Record<string, Disturbance> = {
  clockJumps(world) {
    const machine = world.pick(world.machines);
    const ms = world.pick([5 * minuteMs, hourMs, 26 * hourMs, 400 * hourMs]) * world.pick([1, -1]);
    const text = `the clock of ${machine.name} is off by ${ms / minuteMs} min`;
    return outage(world, text, (isOn) => machine.setClock(isOn ? ms : 0));
  },

  clockDrifts(world) {
    const machine = world.pick(world.machines);
    const drift = world.pick([0.001, 0.05]) * world.pick([1, -1]);
    const text = `the clock of ${machine.name} drifts by ${drift * 3600} s an hour`;
    return outage(world, text, (isOn) => machine.setClock(0, isOn ? drift : 0));
  },

  programIsDown(world) {
    const machine = world.pick(world.machines);
    return outage(world, `${machine.name} is down`, (isOn) =>
      isOn ? machine.kill() : machine.start(),
    );
  },

  /**
   * Sometimes for longer than a CA's lifetime. All other ongoing incidents then last that long too.
   */
  async nodeSleeps(world) {
    const agent = world.pick(world.agents);
    const days = world.pick([1, 1, 8]);
    world.timeline.record(`${agent.name} sleeps for ${days * 24} h`);
    agent.kill();
    await world.scheduler.advance(days * dayMs);
    world.timeline.record(`${agent.name} wakes`);
    agent.start();
    return { blocksRenewal: true };
  },

  /** As on a laptop: the programs continue where they were. */
  allAreSuspended(world) {
    const hours = world.pick([1, 10, 60]);
    world.timeline.record(`all machines are suspended for ${hours} h`);
    world.scheduler.suspendedMs += hours * hourMs;
    for (const machine of world.machines) machine.resume();
    return { blocksRenewal: true };
  },

  programsRestart(world) {
    for (const machine of world.pick<typeof world.machines>([world.servers, world.agents])) {
      world.timeline.record(`${machine.name} restarts`);
      machine.kill();
      machine.start();
    }
    // Workloads must be attested again, which another incident may prevent.
    return { blocksRenewal: true };
  },

  programDiesAtWrite(world) {
    const machine = world.pick(world.machines);
    let left = 1 + world.random(5);
    const countDown = () => {
      if (--left !== 0) return;
      world.timeline.record(`${machine.name} dies at a write, and restarts`);
      machine.kill();
      world.scheduler.after(minuteMs, () => machine.start());
    };
    return outage(world, `${machine.name} may die at a write`, (isOn) => {
      machine.disk.onWrite = isOn ? countDown : () => undefined;
    });
  },

  diskFails(world) {
    const { disk, name } = world.pick(world.machines);
    const fault = world.pick(['read-only', 'nearly full']);
    return outage(
      world,
      `the disk of ${name} is ${fault}`,
      (isOn) => (disk.fault = isOn ? fault : undefined),
    );
  },

  diskIsEmptied(world) {
    const agent = world.pick(world.agents.filter(({ isReattestable }) => isReattestable));
    agent.kill();
    agent.disk.wipe();
    return outage(world, `${agent.name} starts with an empty disk`, () => agent.start());
  },

  keysCannotBeMade(world) {
    const count = 1 + world.random(3);
    return degradation(world, `the next ${count} keys cannot be made`, (isOn) =>
      failNextKeys(isOn ? count : 0),
    );
  },

  attestorFails(world) {
    const { failing, name } = world.pick(world.agents);
    const attestor = world.pick(['unix', 'k8s']);
    const text = `attestor ${attestor} of ${name} fails`;
    const incident = degradation(world, text, (isOn) => failing[isOn ? 'add' : 'delete'](attestor));
    return { ...incident, blocksRenewal: failing.size > 1 };
  },

  podIsReplaced(world) {
    const workload = world.pick(world.workloads);
    world.timeline.record(`the pod of ${workload.name} is replaced`);
    workload.replacePod();
    return undefined;
  },
};
