import { setImmediate as nextTurn } from 'node:timers/promises';
import type { dialServer } from './client/dial.ts';
import { bindUnix } from './endpoints/bind-unix.ts';
import type { AgentData } from './storage/agent-data.ts';
import { lockDirectory } from './storage/lock.ts';
import { Storage } from './storage/storage.ts';

/** Where the agent touches the world outside of its process; a simulation puts its own world there. */
export interface AgentEdges {
  readonly bindUnix: typeof bindUnix;
  /** Resolves with what dials the server. Callers that wait at a served socket are answered first. */
  readonly loadDialer: () => Promise<typeof dialServer>;
  readonly lockDirectory: (directory: string) => Promise<{ release(): Promise<void> }>;
  /** What an earlier run left, and where changes of it are kept. */
  readonly openStorage: (directory: string) => AgentStorage;
}

export interface AgentStorage {
  readonly data: AgentData;
  /** Throws STORAGE_FAILED; what was stored before is still there then. */
  update(changes: Partial<AgentData>): void;
}

export const realEdges: AgentEdges = {
  bindUnix,
  loadDialer,
  lockDirectory,
  openStorage: (directory) => Storage.open(directory),
};

/** Turns of the event loop in which a connection is accepted, greeted and answered. */
const turnsOfACall = 3;

/** gRPC's client and TLS are a third of the start, and loading them stops everything else. */
async function loadDialer(): Promise<typeof dialServer> {
  for (let turn = 0; turn < turnsOfACall; turn++) await nextTurn();
  return (await import('./client/dial.ts')).dialServer;
}
