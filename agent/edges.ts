import { dialServer } from './client/dial.ts';
import { bindUnix } from './endpoints/bind-unix.ts';
import type { AgentData } from './storage/agent-data.ts';
import { lockDirectory } from './storage/lock.ts';
import { Storage } from './storage/storage.ts';

/** Where the agent touches the world outside of its process; a simulation puts its own world there. */
export interface AgentEdges {
  readonly bindUnix: typeof bindUnix;
  readonly dialServer: typeof dialServer;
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
  dialServer,
  lockDirectory,
  openStorage: (directory) => Storage.open(directory),
};
