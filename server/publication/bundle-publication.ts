// server/publication pushes the server's own bundle to the BundlePublisher and Notifier plugins,
// and holds the ConfigMap helpers that those plugins share. Each publisher has its own loop, so one
// that fails or hangs blocks neither the others nor the server.

import { Alarm } from '../../common/clock/alarm.ts';
import { Backoff } from '../../common/clock/backoff.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { runLoop } from '../../common/lifecycle/lifecycle.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { BundlePublisher } from './bundle-publisher.ts';

interface PublicationOptions {
  readonly publishers: readonly BundlePublisher[];
  /** Returns the current bundle. */
  readonly bundle: () => Bundle | undefined;
  /** Called after the bundle may have changed. */
  readonly listeners: Set<() => void>;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Publishes the bundle at startup, after each change, and regularly, so that a deleted or emptied
 * copy is restored. A failed publisher is retried.
 */
export function startPublication(options: PublicationOptions, signal: AbortSignal): void {
  const { listeners, log, publishers } = options;
  for (const publisher of publishers) {
    const alarm = new Alarm(options.clock);
    const ring = () => alarm.ring();
    listeners.add(ring);
    signal.addEventListener('abort', () => listeners.delete(ring), { once: true });
    const failed = (error: unknown) => log.error('Publication of the bundle ended', { error });
    runLoop(signal, failed, () => publishLoop(publisher, options, alarm, signal));
  }
}

async function publishLoop(
  publisher: BundlePublisher,
  { bundle, log }: PublicationOptions,
  alarm: Alarm,
  signal: AbortSignal,
): Promise<void> {
  // New agents need the ConfigMap, which a forced sync of the chart empties.
  const repeatMs = publisher.copies === undefined ? otherRepeatMs : configMapRepeatMs;
  const retry = new Backoff({ initialMs: firstRetryMs, maxMs: repeatMs });
  const about = { plugin_name: publisher.name };
  let published: Bundle | undefined;
  let waitMs = 0;
  for (;;) {
    if (waitMs > 0) await alarm.wait(waitMs, signal);
    const current = bundle();
    waitMs = repeatMs;
    if (current === undefined) continue;
    try {
      await publisher.publish(current, signal);
      if (published !== current) log.info('Bundle published', about);
      published = current;
      retry.reset();
    } catch (error) {
      signal.throwIfAborted();
      log.error('Failed to publish the bundle', { ...about, error });
      waitMs = retry.next();
    }
  }
}

const firstRetryMs = 1_000;
const configMapRepeatMs = 10_000;
const otherRepeatMs = 300_000;
