import { findingsAbout, type Finding } from '../../../common/catalog/finding.ts';
import { formatRfc3339 } from '../../../common/cli/go-time.ts';
import type { RpcClient } from '../../../common/cli/rpc-client.ts';
import { formatDuration } from '../../../common/config/duration.ts';
import { trustService, type TrustHealth } from '../../../common/rpc/services/server-trust.ts';
import type { ServerConfig } from '../../config.ts';

const { ok, warning } = findingsAbout('Lifetimes and clocks');

/** Asks the running server for what would break trust later. All findings are warnings at most. */
export async function checkTrust(config: ServerConfig, client: RpcClient): Promise<Finding[]> {
  const health = await client.call(trustService.GetTrustHealth, {});
  return [
    ...federationLifetimeFindings(config, health),
    ...machineLifetimeFindings(config, health),
    ...fetchFindings(health),
    ...clockFindings(health),
    ...mismatchFindings(health),
  ];
}

function federationLifetimeFindings({ ca, federation }: ServerConfig, health: TrustHealth) {
  const isFederated = federation.bundleEndpoint !== undefined || health.federations.length > 0;
  // Below an upstream authority, the others trust its root.
  if (!isFederated || health.has_upstream) return [];
  const what = 'a root that outlasts an outage of a federated trust domain';
  if (ca.ttlMs >= minCaTtlMs) return [ok(what)];
  const detail = `ca_ttl is ${formatDuration(ca.ttlMs)}: a trust domain that misses the bundle for ${formatDuration(ca.ttlMs / 3)} may need a new one by hand`;
  return [warning(what, detail, `${setLong}, or raise ca_ttl; ${seeManual}`)];
}

function machineLifetimeFindings(config: ServerConfig, health: TrustHealth) {
  const { ca, singleUseAgentTtlMs: ttlMs } = config;
  if (health.single_use_agents === 0) return [];
  const what = 'lifetimes that let machines be off for a weekend';
  if (ttlMs >= minAgentTtlMs && ca.ttlMs >= minCaTtlMs) return [ok(what)];
  // An SVID is renewed with at least 45 % left, and a CA signs until a sixth of its lifetime is.
  const offlineMs = Math.round((0.45 * Math.min(ttlMs, ca.ttlMs / 6)) / 1000) * 1000;
  const detail = `agents that cannot attest again: ${health.single_use_agents}. Each may have to join again after ${formatDuration(offlineMs)} offline`;
  const fix = health.has_upstream
    ? `raise ca_ttl, and ${setLong} or raise single_use_agent_ttl`
    : `${setLong}, or raise ca_ttl and single_use_agent_ttl`;
  return [warning(what, detail, `${fix}; ${seeManual}`)];
}

function fetchFindings({ federations }: TrustHealth) {
  return federations.map(({ trust_domain: name, fetch_error: error }) => {
    const what = `the federation with ${name}`;
    const fix =
      'bring its bundle endpoint back. After "unknown authority", store its current bundle with "sigil-server bundle set"; see docs/federation.md';
    return error === '' ? ok(what) : warning(what, `the last fetch failed: ${error}`, fix);
  });
}

function clockFindings({ clock_offsets: offsets }: TrustHealth) {
  if (offsets.length === 0) return [];
  const what = "clocks that agree with the server's";
  const wrong = offsets
    .filter(({ offset_ms: offsetMs }) => Math.abs(offsetMs) > maxOffsetMs)
    .toSorted((a, b) => Math.abs(b.offset_ms) - Math.abs(a.offset_ms))
    .map(({ name, offset_ms: offsetMs }) => {
      const distance = formatDuration(Math.round(Math.abs(offsetMs) / 1000) * 1000);
      return `${name} is ${distance} ${offsetMs > 0 ? 'ahead' : 'behind'}`;
    });
  if (wrong.length === 0) return [ok(what)];
  const more = wrong.length > maxNames ? ` and ${wrong.length - maxNames} more` : '';
  const fix = "synchronize the clocks of these nodes; if all are named, that of the server's node";
  return [warning(what, `Node ${wrong.slice(0, maxNames).join(', ')}${more}`, fix)];
}

function mismatchFindings(health: TrustHealth) {
  const what = 'a CA that matches the configuration';
  if (health.ca_mismatches.length === 0) return [ok(what)];
  const fix = `wait for the next rotation, at ${formatRfc3339(health.next_activation_at_ms)}, or rotate earlier; see docs/ca-rotation.md`;
  return [warning(what, health.ca_mismatches.join('; '), fix)];
}

const setLong = 'set the chart value server.lifetimes=long';
const seeManual = 'see docs/ca-rotation.md#lifetimes';
const dayMs = 86_400_000;
/** With less than these, a long weekend can be too long. */
const minCaTtlMs = 42 * dayMs;
const minAgentTtlMs = 7 * dayMs;
/** A report that a busy server reads late looks like a clock that is behind. */
const maxOffsetMs = 30_000;
const maxNames = 10;
