import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { PublishedCopy } from './published-root.ts';

/** Publishes the server's bundle. Implemented by the BundlePublisher and Notifier plugins. */
export interface BundlePublisher {
  readonly name: string;
  /** The destinations that can be read back. */
  readonly copies?: readonly PublishedCopy[];
  /** Writes the bundle to its destination. Must be idempotent. */
  publish(bundle: Bundle, signal: AbortSignal): Promise<void>;
}
