/**
 * Describes sets of addresses by text prefixes of Envoy's form, `10.0.0.1:80` or `[fd00::1]:80`, because the
 * expressions of a sidecar compare text.
 */
import { hostAndPort } from '../../common/text/host-port.ts';

/** A sidecar tests each prefix for each connection. */
export const maxPrefixes = 64;

/** Returns the prefix that matches all ports of this address. */
export function addressPrefix(address: string): string {
  return hostAndPort(address, 0).slice(0, -1);
}

/** Returns the prefix of the address's /24, or of at most its /64. */
export function networkPrefix(address: string): string {
  return (
    /^(\d+\.){3}|^\[([\da-f]*:){1,4}/.exec(addressPrefix(address))?.[0] ?? addressPrefix(address)
  );
}

/** Returns sorted prefixes that cover the given ones. They are widened while there are too many, but not beyond a /16 or /48. */
export function coveringPrefixes(prefixes: Iterable<string>): string[] {
  for (let current = new Set(prefixes); ;) {
    if (current.size <= maxPrefixes) return [...current].sort();
    const wider = new Set(current.values().map(widen));
    if (wider.isSubsetOf(current)) return [...wider].sort();
    current = wider;
  }
}

/** Drops the last group of digits. Keeps two groups of an IPv4 address, and three of an IPv6 address or all before `::`. */
function widen(prefix: string): string {
  const wider = prefix.replace(/[\da-f]+\]?[.:]$/, '');
  const groups = wider.split(/[.:]/).length - 1;
  return wider.includes('::') || groups >= (prefix.startsWith('[') ? 3 : 2) ? wider : prefix;
}
