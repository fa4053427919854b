import { isIP } from 'node:net';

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
  // A check of policies makes millions of these comparisons, and a BlockList for each would take minutes.
  const given = wordsOf(address);
  return wordsOf(network).every((word, at) => {
    const freeBits = Math.max(0, 16 * (at + 1) - Number(bits));
    return freeBits >= 16 || (word ^ (given[at] ?? 0)) >> freeBits === 0;
  });
}

/** Returns the 16-bit words of a valid address. */
function wordsOf(address: string): number[] {
  const [head = [], tail] = address.split('::').map((half) =>
    (half.match(/[^:]+/g) ?? []).flatMap((part) => {
      if (!part.includes('.')) return Number.parseInt(part, 16);
      const [a = 0, b = 0, c = 0, d = 0] = part.split('.').map(Number);
      return [a * 256 + b, c * 256 + d];
    }),
  );
  return tail === undefined
    ? head
    : [...head, ...Array<number>(8 - head.length - tail.length).fill(0), ...tail];
}
