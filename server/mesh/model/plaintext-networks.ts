import { BlockList, isIP } from 'node:net';
import { isPrivate } from '../../../mesh/connections/private-address.ts';
import { sshPort } from '../../../mesh/workload/workload.ts';
import type { Pod } from './facts.ts';

/**
 * Returns true if the caller's `sigil/plaintext-networks` resets plaintext to an address. Must match
 * `mesh/cni/sigil-redirect`. The empty address stands for a public one, which is not reported.
 */
export function resetsPlaintext(from: Pod, address: string, port: number): boolean {
  const networks = from.sidecar?.plaintextNetworks;
  const isExempt =
    port === 53 ||
    (from.networks !== undefined && port === sshPort) ||
    from.addresses.includes(address);
  if (networks === undefined || isExempt) return false;
  if (address === '') return networks.every((network) => isPrivate(network.split('/')[0] ?? ''));
  return isIP(address) !== 0 && !isInNetworks(address, networks);
}

export function isInNetworks(address: string, networks: readonly string[]): boolean {
  const familyOf = (text: string) => (text.includes(':') ? 'ipv6' : 'ipv4');
  const list = new BlockList();
  for (const [network = '', bits] of networks.map((one) => one.split('/')))
    list.addSubnet(network, Number(bits), familyOf(network));
  return list.check(address, familyOf(address));
}
