import { setTimeout as sleep } from 'node:timers/promises';
import { residentMib } from '../process-use.ts';
import type { LimitedServer, startRealAgent } from './programs.ts';
import type { Fleet } from './scenarios.ts';

export type RealAgent = Awaited<ReturnType<typeof startRealAgent>>;

type Measured = Pick<Fleet, 'api' | 'progress'> & {
  readonly servers: readonly LimitedServer[];
  readonly realAgents: readonly RealAgent[];
};

/** Returns `Fleet.measure`. It prints its row and then rejects if the server dies, or if the work does not end. */
export function createMeter({ api, servers, progress, realAgents }: Measured): Fleet['measure'] {
  let isFirst = true;
  return async (name, work) => {
    const writes = await api.countWrites();
    for (const server of servers) {
      server.sample();
      Object.assign(server.use, { cpuMs: 0, starvedMs: 0, peakMib: 0 });
    }
    for (const counter of [progress, ...realAgents.map((one) => one.received)]) counter.bytes = 0;
    const startMs = performance.now();
    let delays: readonly number[] | undefined;
    let agentMib = 0;
    try {
      for (const working = work(); delays === undefined;) {
        delays = await Promise.race([working, sleep(100, undefined)]);
        for (const server of servers) server.sample();
        agentMib = Math.max(agentMib, ...realAgents.map(({ process }) => residentMib(process.pid)));
        if (performance.now() - startMs > maxMs) throw new Error(`${name} did not end`);
      }
    } finally {
      const wallMs = performance.now() - startMs;
      const most = (field: keyof LimitedServer['use']) =>
        Math.max(...servers.map(({ use }) => use[field]));
      const [cpuMs, starvedMs, peakMib] = [most('cpuMs'), most('starvedMs'), most('peakMib')];
      const row = {
        '   scenario': name,
        'wall s': (wallMs / 1000).toFixed(1),
        'starved s': (starvedMs / 1000).toFixed(1),
        'CPU s': (cpuMs / 1000).toFixed(1),
        cores: (cpuMs / wallMs).toFixed(2),
        'peak MiB': peakMib,
        'table MB': (progress.bytes / 1e6).toFixed(2),
        'API writes': (await api.countWrites()) - writes,
        'last agent s': delays?.map((ms) => (ms / 1000).toFixed(2)).join(', ') ?? 'FAILED',
        'real agent kB': realAgents.map(({ received }) => Math.round(received.bytes / 1000)).join(),
        'its MiB': agentMib,
      };
      if (isFirst) console.log(Object.keys(row).join('  '));
      isFirst = false;
      console.log(
        Object.entries(row)
          .map(([head, cell]) => String(cell).padStart(head.length))
          .join('  '),
      );
    }
  };
}

const maxMs = 300_000;
