// The names in a simulated cluster.
import { trustDomain } from './database.ts';

export const namespaces = ['shop', 'bank'] as const;
/** Each namespace has both, so only the namespace tells two identities apart. */
export const accounts = ['blue', 'green'] as const;
/** There are few addresses, so that each has many owners in turn. */
export const podAddresses = [1, 2, 3, 4, 5, 6].map((host) => `10.1.0.${host}`);
export const serviceAddresses = [1, 2, 3].map((host) => `10.96.0.${host}`);
/** Stands for the peers of an address that takes no mTLS, and for a caller without mTLS. */
export const plaintext = 'plaintext';
/** A caller without a pod, which no policy names. The operator blocks it at times. */
export const outsider = `spiffe://${trustDomain}/outsider`;

export function idOf({ account, namespace }: Record<'account' | 'namespace', string>): string {
  return `spiffe://${trustDomain}/ns/${namespace}/sa/${account}`;
}
