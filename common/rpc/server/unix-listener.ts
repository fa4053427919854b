import { chmodSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { SpiffeError } from '../../errors/spiffe-error.ts';
import { makeFolder } from '../../files/make-folder.ts';
import { withFileMode } from '../../process/umask.ts';
import type { PeerTracker } from '../../peertracker/peer-tracker.ts';
import type { LocalPeer } from '../contract.ts';
import type { Connections, Serve } from './connections.ts';
import { freeSocketPath } from './socket-file.ts';

export interface SocketFile {
  readonly path: string;
  /** The mode of the socket file, such as 0o777. */
  readonly mode: number;
  /** The mode of the folder, if it has to be created. Default 0o755. */
  readonly folderMode?: number;
}

export interface UnixListenOptions extends SocketFile {
  readonly trackPeers: PeerTracker;
}

/** Linux drops connects silently when a burst overflows the default of 511. */
const backlog = 4096;
/**
 * `sun_path` holds 108 bytes including the terminating NUL. Node silently truncates longer paths.
 */
const maxPathBytes = 107;

/**
 * Listens on a Unix socket and passes connections with an identified process to `serve`. Removes a
 * stale socket file. Throws SOCKET_IN_USE, FAILED_PRECONDITION or STORAGE_FAILED.
 */
export async function listenOnUnixSocket(
  options: UnixListenOptions,
  connections: Connections,
  serve: Serve,
): Promise<Server> {
  const server = createServer((socket) => {
    let peer: LocalPeer;
    try {
      peer = accept(socket, options.trackPeers, connections);
    } catch (error) {
      connections.refuse(socket, 'unix', error);
      return;
    }
    serve(socket, peer);
  });
  return bindSocketFile(server, options);
}

/** Binds a server to the socket file. Throws as `listenOnUnixSocket` does. */
export async function bindSocketFile(server: Server, options: SocketFile): Promise<Server> {
  await claim(options);
  await listening(server, options);
  // Must follow listen, or other users get EACCES.
  chmodSync(options.path, options.mode);
  return server;
}

function accept(socket: Socket, tracker: PeerTracker, connections: Connections): LocalPeer {
  const { id, closed } = connections.add(socket);
  const peer = { kind: 'local', connectionId: id, ...tracker.track(socket), closed } as const;
  connections.countCaller(peer);
  return peer;
}

async function claim({ path, folderMode = 0o755 }: SocketFile): Promise<void> {
  if (Buffer.byteLength(path) > maxPathBytes) {
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `socket path ${JSON.stringify(path)} is too long: at most ${maxPathBytes} bytes`,
    );
  }
  try {
    // Users of the socket must be able to reach it, regardless of the inherited umask.
    withFileMode(folderMode, () => makeFolder(dirname(path), folderMode));
  } catch (cause) {
    throw new SpiffeError(
      'STORAGE_FAILED',
      `unable to make the folder of ${JSON.stringify(path)}`,
      { cause },
    );
  }
  await freeSocketPath(path);
}

function listening(server: Server, { path, mode }: SocketFile): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const code = cause.code === 'EADDRINUSE' ? 'SOCKET_IN_USE' : 'STORAGE_FAILED';
      reject(new SpiffeError(code, `unable to listen on ${JSON.stringify(path)}`, { cause }));
    });
    // The file is created during this call, so its permissions never exceed `mode`.
    withFileMode(mode, () => server.listen({ path, backlog }, resolve));
  });
}
