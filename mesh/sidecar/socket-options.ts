/** The options that a sidecar sets on its sockets. The rules of `mesh/cni/sigil-redirect` recognise connections by them. */
import type { SocketOption, TcpKeepalive } from '../../proto/gen/envoy-config.js';
import { sidecar } from './sidecar.ts';

/** Envoy takes the arguments of setsockopt(2) as numbers. These are those of Linux on x86-64 and arm64. */
const [IPPROTO_IP, SOL_SOCKET, IPPROTO_IPV6] = [0, 1, 41];
const [IP_TTL, SO_PRIORITY, IPV6_UNICAST_HOPS, SO_BINDTODEVICE] = [2, 12, 16, 25];
const [SO_SNDBUF, SO_BUF_LOCK] = [7, 72];

/** Tells the sidecar's outbound connections from the application's. */
export const priorityOption: SocketOption = {
  level: SOL_SOCKET,
  name: SO_PRIORITY,
  int_value: sidecar.priority,
};

/** Tells the called pod that a connection will start with a sidecar's TLS hello. */
export function hopLimitOption(isIpv6: boolean, hops: number): SocketOption {
  return isIpv6
    ? { level: IPPROTO_IPV6, name: IPV6_UNICAST_HOPS, int_value: hops }
    : { level: IPPROTO_IP, name: IP_TTL, int_value: hops };
}

/**
 * Envoy drops TLS's closing message if the send buffer is full of unacknowledged data, as Linux's small first buffer often is.
 * This is the most that Linux grants by default, and it doubles the number. The option also stops the buffer from growing.
 */
export const largeSendBuffer: SocketOption = {
  level: SOL_SOCKET,
  name: SO_SNDBUF,
  int_value: 212_992,
};

/** Returns the options for a large send buffer, which still grows on Linux 5.14 or later. An unknown option would fail each call. */
export function sendBufferOptions(kernelRelease: string): SocketOption[] {
  const [major = 0, minor = 0] = kernelRelease.split(/\D/, 2).map(Number);
  const unlock = { level: SOL_SOCKET, name: SO_BUF_LOCK, int_value: 0 };
  return major * 1000 + minor >= 5014 ? [largeSendBuffer, unlock] : [largeSendBuffer];
}

/** Keeps a connection to the application inside the pod, although it is dialled to the client's address. */
export const loopbackOnlyOption: SocketOption = {
  level: SOL_SOCKET,
  name: SO_BINDTODEVICE,
  buf_value: btoa('lo'),
};

/**
 * Replaces an application's own keepalives, which reach only its sidecar. The probes keep conntrack from forgetting a half-closed
 * connection, which it does after 60 s. The rules reset a connection whose probes go unanswered, before the kernel gives up.
 */
export const networkKeepalive: TcpKeepalive = {
  keepalive_time: 15,
  keepalive_interval: 5,
  keepalive_probes: 30,
};

/** Keeps the conntrack entry alive, and triggers another reset if the rules dropped the first. */
export const loopbackKeepalive: TcpKeepalive = {
  keepalive_time: 2,
  keepalive_interval: 2,
  keepalive_probes: 30,
};
