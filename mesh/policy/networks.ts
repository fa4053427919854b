import { BlockList, isIP } from 'node:net';

/** Returns true for a network such as `10.0.0.0/24` or `fd00::/8`. */
export function isCidr(text: string): boolean {
  const [, address = '', bits] = /^([\da-f.:]+)\/(0|[1-9]\d{0,2})$/i.exec(text) ?? [];
  const version = isIP(address);
  return version !== 0 && Number(bits) <= (version === 4 ? 32 : 128);
}

/** Returns true if a network contains `inner`, which is an address or a network of the same family. */
export function networkContains(cidr: string, inner: string): boolean {
  const [network = '', bits] = cidr.split('/');
  const [address = '', innerBits = 128] = inner.split('/');
  if (!isCidr(cidr) || isIP(address) !== isIP(network) || Number(innerBits) < Number(bits))
    return false;
  const family = isIP(network) === 4 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(address, family);
}
