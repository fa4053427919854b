import { isInMemory } from '../backup/places.ts';
import type { ServerContext } from '../context.ts';
import { findReasonToWait, lastExpiryMs } from '../publication/published-root.ts';
import type { ServerCache } from './cache.ts';

/** Waits while the server would replace a published root that agents trust, as it would after the loss of its data. */
export async function guardPublishedRoot(
  context: ServerContext,
  { bundles }: ServerCache,
): Promise<void> {
  const { clock, config, env, log, pluginHost, plugins } = context;
  const { trustDomain } = config;
  const missing = context.metrics.gauge(
    'root_missing',
    'Whether the server waits because it lacks the root that is published',
  );
  missing.set(0);
  const hasRoot = () => lastExpiryMs(bundles.get(trustDomain)?.x509Authorities ?? []) > clock.now();
  const hasUpstream = config.plugins.some((one) => one.enabled && one.type === 'UpstreamAuthority');
  if (hasRoot() || hasUpstream || config.replacePublishedRoot || isInMemory(config.plugins)) return;
  const copies = await plugins.findPublishedCopies({ ...pluginHost, env, log });
  const signal = context.ending ?? context.lifecycle.signal;
  const unreadable = (error: unknown) =>
    log.warn('Failed to read a published bundle; a new root will replace it', { error });
  let logged;
  // Another server of the same database may be the one that has just published.
  while (!hasRoot()) {
    const at = { trustDomain, nowMs: clock.now(), signal };
    const reason = await findReasonToWait(copies, at, unreadable);
    if (reason === undefined || hasRoot()) break;
    missing.set(1);
    context.waitingFor?.(`${reason}. ${remedy}`);
    if (reason !== logged) log.error(`Refusing to create a new root. ${remedy}`, { reason });
    logged = reason;
    await clock.sleep(retryMs, signal);
  }
  missing.set(0);
}

const remedy =
  'Restore a backup, or accept a new root with replace_published_root (in the chart: server.persistence.acceptLoss); see docs/outages.md';
const retryMs = 3_000;
