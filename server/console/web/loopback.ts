import { isIPv4 } from 'node:net';

/** By the text alone: what any other name resolves to is up to its owner. */
export function isLoopback(host: string): boolean {
  return ['localhost', '::1', '[::1]'].includes(host) || (isIPv4(host) && host.startsWith('127.'));
}
