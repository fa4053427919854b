import { fstatSync, statfsSync } from 'node:fs';
import { SpiffeError } from '../errors/spiffe-error.ts';
import { requireKoffi, type Koffi } from './koffi.ts';

interface Credentials {
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
}

/** A descriptor, or the errno of the failed call. */
type DescriptorResult = { readonly fd: number } | { readonly errno: number };

/** The system calls that the peer tracker needs. */
export interface NativePeerCalls {
  /** Reads SO_PEERCRED. Throws if the call fails. */
  credentials(socketFd: number): Credentials;
  /** SO_PEERPIDFD, Linux 6.5 and newer. The caller closes the descriptor. */
  peerPidfd(socketFd: number): DescriptorResult;
  /** pidfd_open, Linux 5.3 and newer. The caller closes the descriptor. */
  openPidfd(pid: number): DescriptorResult;
  /** Returns false if the pidfd's process has exited. */
  isRunning(pidfd: number): boolean;
  /**
   * Returns a unique key for a pidfd's process: its pidfs inode, which Linux 6.9 and newer never
   * reuses until reboot. Returns undefined on older kernels, where all pidfds share an inode.
   */
  processKey(pidfd: number): string | undefined;
  close(fd: number): void;
}

const solSocket = 1;
const soPeerCred = 17;
const soPeerPidfd = 77;
const pidfdOpen = 434;
const pollIn = 1;
const eintr = 4;
/** PID_FS_MAGIC, `PIDF`. */
const pidFs = 0x50494446;

/** Loads the native calls. Throws FAILED_PRECONDITION, with the reason, if they are unavailable. */
export function loadNativePeerCalls(load: () => unknown = requireKoffi): NativePeerCalls {
  try {
    return bind(load() as Koffi);
  } catch (cause) {
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      'callers cannot be identified: the native module koffi cannot be loaded on this machine ' +
        '(it is built for Linux with glibc or musl, x64 and arm64); install without --omit=optional',
      { cause },
    );
  }
}

function bind(koffi: Koffi): NativePeerCalls {
  // Load symbols from the process itself. Node is linked to libc, so this works with glibc and
  // musl.
  const libc = koffi.load(null);
  const getsockopt = libc.func(
    'int getsockopt(int, int, int, _Out_ int32_t *, _Inout_ uint32_t *)',
  );
  const poll = libc.func('int poll(_Inout_ uint8_t *, unsigned long, int)');
  const close = libc.func('int close(int)');
  const syscall = libc.func('long syscall(long, int, unsigned int)');
  // Calls are synchronous, so they can share their buffers.
  const found = new Int32Array(3);
  const size = new Uint32Array(1);
  const readOption = (socketFd: number, option: number, integers: number) => {
    size[0] = integers * found.BYTES_PER_ELEMENT;
    return getsockopt(socketFd, solSocket, option, found, size) === 0;
  };
  const request = Buffer.alloc(8);
  request.writeInt16LE(pollIn, 4);
  let hasPidFs: boolean | undefined;
  const failed = () => ({ errno: koffi.errno() });
  return {
    credentials(socketFd) {
      if (!readOption(socketFd, soPeerCred, 3)) {
        throw new SpiffeError('UNAUTHENTICATED', `SO_PEERCRED failed with errno ${koffi.errno()}`);
      }
      const [pid = 0, uid = 0, gid = 0] = found;
      // uid_t and gid_t are unsigned.
      return { pid, uid: uid >>> 0, gid: gid >>> 0 };
    },
    peerPidfd: (socketFd) =>
      readOption(socketFd, soPeerPidfd, 1) ? { fd: found[0] ?? -1 } : failed(),
    openPidfd(pid) {
      const fd = syscall(pidfdOpen, pid, 0);
      return fd >= 0 ? { fd } : failed();
    },
    isRunning(pidfd) {
      request.writeInt32LE(pidfd, 0);
      request.writeInt16LE(0, 6);
      let ready = poll(request, 1, 0);
      while (ready < 0 && koffi.errno() === eintr) ready = poll(request, 1, 0);
      // A pidfd becomes readable when its process exits; an error counts as exited.
      return ready === 0;
    },
    processKey(pidfd) {
      hasPidFs ??= statfsSync(`/proc/self/fd/${pidfd}`).type === pidFs;
      return hasPidFs ? String(fstatSync(pidfd, { bigint: true }).ino) : undefined;
    },
    close: (fd) => void close(fd),
  };
}
