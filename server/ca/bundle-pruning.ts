import type { Clock } from '../../common/clock/clock.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { withoutExpired, type BundleRows } from './bundle-store.ts';
import { bundleGraceMs } from './schedule.ts';

interface BundlePruningOptions {
  readonly trustDomain: TrustDomain;
  readonly caTtlMs: number;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Returns a function that drops expired authorities from the bundle, unless it has done so recently. */
export function createBundlePruning(
  bundles: BundleRows,
  { trustDomain, caTtlMs, clock, log }: BundlePruningOptions,
): () => Promise<void> {
  const graceMs = bundleGraceMs(caTtlMs);
  let dueAtMs = 0;
  return async () => {
    const nowMs = clock.now();
    if (nowMs < dueAtMs) return;
    let before = 0;
    const prune = (bundle: Bundle) => {
      before = sizeOf(bundle);
      return withoutExpired(bundle, nowMs - graceMs);
    };
    const after = sizeOf(await bundles.change(trustDomain, prune, nowMs));
    dueAtMs = nowMs + graceMs / 4;
    const count = before - after;
    if (count > 0) log.info('Pruned expired authorities from the bundle', { count });
  };
}

function sizeOf({ x509Authorities, jwtAuthorities }: Bundle): number {
  return x509Authorities.length + jwtAuthorities.length;
}
